// What the page shows without a session, and the invitation.

import { query } from '../cluster/query.js';
import { browserSecret, keepSession, logIn, LoginError, loginStep, session } from '../cluster/session.js';
import { href, parameter } from '../ui/address.js';
import { redraw, retain } from '../ui/draw.js';
import { h } from '../ui/element.js';
import { button, command, link, loaded } from '../ui/parts.js';
import { field, form, loginCard, once, problemNotice, randomBytes } from './form.js';

/** The secret of a login at the provider, and the address to return to. Each tab has its own. */
const PROVIDER_KEY = 'martlet.provider';

export function loginView() {
  /** @type {Query<{Login: 'link' | 'token'}>} */
  const site = query('session', { load: async (target) => (await fetch(target)).json() });
  return loginCard('Log in', problemNotice(session.problem),
    loaded(site, ({ Login }) => (Login === 'token' ? methods()
      : [h('p', 'Run this command, and open the link that it prints.'), command('clusterctl dashboard')])));
}

function methods() {
  /** @type {Query<{Passwords: boolean, Provider?: string}>} */
  const offered = query('methods', { load: (step) => loginStep(step) });
  const state = retain('login', () => ({ usesToken: false, needsCode: false }));
  const toggle = () => {
    state.usesToken = !state.usesToken;
    redraw();
  };
  return loaded(offered, ({ Passwords, Provider }) => {
    if (!Passwords && !Provider) return tokenForm();
    if (state.usesToken) return [tokenForm(), button('Back', toggle)];
    return [
      Provider && form(`Log in with ${Provider}`, beginProvider),
      Passwords && passwordForm(state),
      button('Use an access token', toggle),
    ];
  });
}

const tokenForm = () =>
  form('Log in', ({ token }) => logIn({ Token: token.trim() }), field('Access token', 'token', { type: 'password' }));

/** @param {{needsCode: boolean}} state */
function passwordForm(state) {
  const submit = async (/** @type {Labels} */ { name, password, code }) => {
    try {
      const proof = { Name: name, Password: password, Code: code, Browser: browserSecret(name) };
      keepSession(await loginStep('password', proof));
    } catch (error) {
      state.needsCode = error instanceof LoginError && error.reason === 'code-required' || state.needsCode;
      throw error;
    }
  };
  return form('Log in', submit,
    field('Name', 'name', { autocomplete: 'username', autocapitalize: 'none' }),
    field('Password', 'password', { type: 'password', autocomplete: 'current-password' }),
    state.needsCode && field('Code', 'code', { autocomplete: 'one-time-code', inputmode: 'numeric', required: false }));
}

async function beginProvider() {
  const Secret = btoa(String.fromCharCode(...randomBytes(32)));
  const { URL } = await loginStep('begin-provider', { Secret });
  sessionStorage.setItem(PROVIDER_KEY, JSON.stringify({ Secret, address: location.hash }));
  location.assign(URL);
}

/** The page to which the provider sends the browser back. */
export function providerView() {
  const { Secret, address } = JSON.parse(sessionStorage.getItem(PROVIDER_KEY) ?? '{}');
  const step = once(async () => {
    if (parameter('error')) {
      const reason = Secret ? parameter('error_description') || parameter('error') : 'no login was started';
      throw new Error(`the provider has refused the login: ${reason}`);
    }
    const result = await loginStep('end-provider', { Secret, Code: parameter('code'), State: parameter('state') });
    sessionStorage.removeItem(PROVIDER_KEY);
    history.replaceState(null, '', address || href());
    keepSession(result);
  });
  return loginCard('Log in', loaded(step, () => null), step.error && link(address || href(), 'Try again'));
}

/** @param {string} Invitation */
export function invitationView(Invitation) {
  const submit = async (/** @type {Labels} */ { password, repeated }) => {
    if (password !== repeated) throw new Error('the two passwords differ');
    const result = await loginStep('accept', { Invitation, Password: password });
    history.replaceState(null, '', href('account'));
    keepSession(result);
  };
  const attributes = { type: 'password', autocomplete: 'new-password', minlength: 10 };
  const invited = once(() => loginStep('invitation', { Invitation }));
  return loginCard('Set your password', invited.error && link(href(), 'Go to the login'), loaded(invited, ({ Name }) =>
    form('Set password', submit,
      field('Name', 'name', { autocomplete: 'username', readonly: true, value: Name }),
      field('Password, of at least 10 characters', 'password', attributes),
      field('Password again', 'repeated', attributes))));
}
