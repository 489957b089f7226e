// Passes the login on to an application or to clusterctl.

import { loginStep } from '../cluster/session.js';
import { parameter } from '../ui/address.js';
import { redraw, retain } from '../ui/draw.js';
import { h } from '../ui/element.js';
import { command, loaded } from '../ui/parts.js';
import { form, loginCard, once } from './form.js';

export function hostView() {
  const step = once(async () => {
    const request = { Host: parameter('host'), Challenge: parameter('challenge'), Target: parameter('to') };
    location.replace((await loginStep('code', request)).URL);
  });
  return loginCard('Opening the application', loaded(step, () => null));
}

export function terminalView() {
  const state = retain(`terminal ${location.hash}`, () => ({ code: '' }));
  const port = Number(parameter('port'));
  const submit = async () => {
    const { Code } = await loginStep('code', { Challenge: parameter('challenge') });
    if (port) location.assign(`http://127.0.0.1:${port}/?code=${Code}`);
    else state.code = Code;
    redraw();
  };
  return loginCard('Log in to clusterctl', state.code
    ? [h('p', 'Paste this code into your terminal. Whoever gets it has your permissions.'), command(state.code)]
    : [h('p', 'Continue only if you have just run “clusterctl user login” yourself.'), form('Continue', submit)]);
}
