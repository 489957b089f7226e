// What the page shows without a session.

import { query } from '../cluster/query.js';
import { logIn, session } from '../cluster/session.js';
import { h } from '../ui/element.js';
import { capitalized } from '../ui/format.js';
import { command, loaded, notice } from '../ui/parts.js';

export function loginView() {
  /** @type {Query<{Login: 'link' | 'token'}>} */
  const site = query('session', { load: async (target) => (await fetch(target)).json() });
  return h('main.login', h('div.card',
    h('img', { src: 'icon.svg', alt: '' }),
    h('h1', 'Log in'),
    h('div', { role: 'alert' }, session.problem && notice('warning', capitalized(session.problem))),
    loaded(site, ({ Login }) => (Login === 'token' ? tokenForm()
      : [h('p', 'Run this command, and open the link that it prints.'), command('clusterctl dashboard')]))));
}

function tokenForm() {
  const onsubmit = (/** @type {Event & {target: HTMLFormElement}} */ event) => {
    event.preventDefault();
    logIn({ Token: event.target.token.value.trim() });
  };
  return h('form', { onsubmit },
    h('label.field', h('span', 'Access token'), h('input', { name: 'token', type: 'password', required: true })),
    h('button.primary', 'Log in'));
}
