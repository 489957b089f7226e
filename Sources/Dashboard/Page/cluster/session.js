// Logging in and out. The secret is kept for the site's origin, so that an address also opens in a new tab.

import { redraw } from '../ui/draw.js';
import { errorText } from '../ui/format.js';

const STORAGE_KEY = 'martlet.session';

export const session = {
  secret: localStorage.getItem(STORAGE_KEY),
  /** Why the user has to log in. */
  problem: '',
};

/** Exchanges the code in the link of `clusterctl dashboard`, if the address has one. */
export async function startSession() {
  const code = new URLSearchParams(location.hash.slice(1)).get('code');
  if (!code) return;
  history.replaceState(null, '', '#/');
  await logIn({ Code: code });
}

/** @param {{Code: string} | {Token: string}} proof */
export async function logIn(proof) {
  try {
    const headers = { 'Content-Type': 'application/json' };
    const response = await fetch('session', { method: 'POST', headers, body: JSON.stringify(proof) });
    const answer = await response.json();
    if (!response.ok) throw new Error(answer.message);
    session.secret = answer.Secret;
    localStorage.setItem(STORAGE_KEY, answer.Secret);
  } catch (error) {
    session.problem = errorText(error);
  }
  redraw();
}

/** @throws {Error} if the session may still be open. The page then keeps it, so that the user can try again. */
export async function logOut() {
  const response = await fetch('session', { method: 'DELETE', headers: authorization() });
  if (!response.ok && response.status !== 401) throw new Error(`the cluster answered with status ${response.status}`);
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
