// Changing one's own password and second factor.

import { browserSecret, loginStep } from '../cluster/session.js';
import { randomBytes } from '../login/form.js';
import { h } from '../ui/element.js';

const KEY_BYTES = 20;
const BASE32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

/** @param {string} name @param {string} label */
const passwordField = (name, label) => ({ name, label, input: { type: 'password' } });
const presentPassword = passwordField('Password', 'Current password');

/**
 * @param {Child} view
 * @param {object} form
 * @returns {import('./dialog.js').Plan}
 */
const change = (view, form) => ({
  view: [view, h('p', 'Your other sessions end, also those of clusterctl.')],
  async apply() {
    await loginStep('change-account', form);
    return () => ({ tone: 'good', text: 'done: your account is changed' });
  },
});

/** @param {Api.User} user @returns {import('./dialog.js').Action} */
export const changePassword = (user) => ({
  title: 'Change your password',
  verb: 'Change',
  fields: [presentPassword, passwordField('NewPassword', 'New password'), passwordField('repeated', 'Repeat it')],
  plan: async ({ Password, NewPassword, repeated }) => (NewPassword && NewPassword === repeated
    ? change(null, { Password, NewPassword, Browser: browserSecret(user.Name) })
    : { view: h('p', 'Enter the new password twice.') }),
});

/** @returns {import('./dialog.js').Action} */
export const removeSecondFactor = () => ({
  title: 'Remove your second factor',
  verb: 'Remove',
  isDestructive: true,
  fields: [presentPassword],
  plan: async ({ Password }) => change(h('p', 'The password alone is enough from then on.'), { Password, Key: '' }),
});

/** @param {Api.User} user @returns {import('./dialog.js').Action} */
export function addSecondFactor(user) {
  const key = randomBytes(KEY_BYTES);
  const bits = key.map((byte) => byte.toString(2).padStart(8, '0')).join('');
  const text = (bits.match(/.{5}/g) ?? []).map((digits) => BASE32[parseInt(digits, 2)]).join('');
  const picture = qrCode(`otpauth://totp/${location.hostname}:${user.Name}?secret=${text}&issuer=${location.hostname}`);
  return {
    title: 'Add a second factor',
    verb: 'Add',
    fields: [presentPassword, { name: 'Code', label: 'Code from the app', input: { inputmode: 'numeric' } }],
    async plan({ Password, Code }) {
      const src = await picture;
      return change([
        h('p', 'Add this key to an authenticator app, and enter the code that the app shows.'),
        src && h('img', { src, alt: 'The key as a QR code' }),
        h('p', h('code', text)),
      ], { Password, Code, Key: btoa(String.fromCharCode(...key)) });
    },
  };
}

/**
 * The address of a picture of the text; empty if the program was built without the library.
 * @param {string} text
 * @returns {Promise<string>}
 */
function qrCode(text) {
  return new Promise((resolve) => {
    const onload = () => {
      const code = qrcode(0, 'M');
      code.addData(text);
      code.make();
      resolve(code.createDataURL(4));
    };
    const script = { src: 'vendor/qrcode.js', onload, onerror: () => resolve('') };
    document.head.append(Object.assign(document.createElement('script'), script));
  });
}
