// Logging in and out. The secret is kept for the site's origin, so that an address also opens in a new tab.

import { redraw } from '../ui/draw.js';
import { errorText } from '../ui/format.js';

const STORAGE_KEY = 'martlet.session';
/** Followed by a user's name. Its secret shows that this browser has logged in before. */
const BROWSER_KEY = 'martlet.browser.';

export const session = {
  secret: localStorage.getItem(STORAGE_KEY),
  /** Why the user has to log in. */
  problem: '',
};

/** A refusal of the site. */
export class LoginError extends Error {
  /** @param {number} status @param {{message?: string, reason?: string}} answer */
  constructor(status, { message, reason }) {
    super(message ?? `the cluster responded with status ${status}`);
    this.status = status;
    this.reason = reason;
  }
}

/** Exchanges the code in the link of `clusterctl dashboard`, if the address has one. */
export async function startSession() {
  const code = location.hash.startsWith('#code=') && location.hash.slice('#code='.length);
  if (!code) return;
  history.replaceState(null, '', '#/');
  await logIn({ Code: code });
}

/** @param {{Code: string} | {Token: string}} proof */
export async function logIn(proof) {
  try {
    keepSession(await postToSite('session', proof));
  } catch (error) {
    session.problem = errorText(error);
    redraw();
  }
}

/**
 * Sends one step of a login (docs/design/logins.md).
 * @param {string} step
 * @param {object} [form]
 * @throws {LoginError}
 */
export const loginStep = (step, form = {}) => postToSite(`login/${step}`, form);

/** @param {string} target @param {object} body @returns {Promise<any>} */
async function postToSite(target, body) {
  const { secret } = session;
  const headers = { 'Content-Type': 'application/json', ...(secret ? authorization() : {}) };
  const response = await fetch(target, { method: 'POST', headers, body: JSON.stringify(body) });
  const answer = await response.json().catch(() => ({}));
  if (response.ok) return answer;
  if (response.status === 401 && secret && secret === session.secret) forgetSession('Your session has ended.');
  throw new LoginError(response.status, answer);
}

/** @param {{Secret: string, Name?: string, Browser?: string}} result The answer to a login. */
export function keepSession({ Secret, Name, Browser }) {
  Object.assign(session, { secret: Secret, problem: '' });
  localStorage.setItem(STORAGE_KEY, Secret);
  if (Browser) localStorage.setItem(BROWSER_KEY + Name, Browser);
  redraw();
}

/** @param {string} name */
export const browserSecret = (name) => localStorage.getItem(BROWSER_KEY + name.trim().toLowerCase());

/** @throws {Error} if the session may still be open. The page then keeps it, so that the user can try again. */
export async function logOut() {
  const response = await fetch('session', { method: 'DELETE', headers: authorization() });
  if (!response.ok && response.status !== 401) throw new Error(`the cluster responded with status ${response.status}`);
  forgetSession('');
}

/** @param {string} problem */
export function forgetSession(problem) {
  // Another tab may have logged in again.
  if (localStorage.getItem(STORAGE_KEY) === session.secret) localStorage.removeItem(STORAGE_KEY);
  Object.assign(session, { secret: null, problem });
  redraw();
}

export const authorization = () => ({ Authorization: `Bearer ${session.secret}` });
