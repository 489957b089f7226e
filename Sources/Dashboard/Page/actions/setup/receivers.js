// Adding, testing and removing the receivers of alerts.

import { path, post, send } from '../../cluster/client.js';
import { h } from '../../ui/element.js';
import { clusterctl, errorText } from '../../ui/format.js';
import { notice } from '../../ui/parts.js';
import { filled, PASSWORD, simplePlan } from '../dialog.js';

/** @typedef {import('../dialog.js').Action} Action */

/** @type {Labels} The form of the URL, by the type of a receiver. */
const URLS = {
  webhook: 'https://HOST/PATH', mail: 'smtp://HOST:587 or smtps://HOST:465',
  slack: 'https://hooks.slack.com/services/…', discord: 'https://discord.com/api/webhooks/…',
  teams: 'https://HOST/workflows/…', telegram: 'https://api.telegram.org/botTOKEN/sendMessage',
  ntfy: 'https://ntfy.sh/TOPIC', alertmanager: 'http://HOST:9093/api/v2/alerts', ping: 'https://HOST/PATH',
};

/** @param {string[]} types */
const isOf = (...types) => (/** @type {Labels} */ { type }) => types.includes(type);
const hasLogin = isOf('webhook', 'mail', 'ntfy', 'alertmanager', 'ping');
/** @param {Labels} values */
const recipients = ({ to, chat }) => (to || chat).match(/[^\s,]+/g) ?? undefined;
/** @param {string} name */
const sendTest = (name) => post(path`/cluster/alerts/receivers/${name}/test`);

/** @param {Api.Receiver[]} present @returns {Action} */
export const addReceiver = (present) => ({
  title: 'Add an alert receiver',
  verb: 'Add and test',
  fields: [
    { name: 'name', label: 'Name', isHalf: true, input: { placeholder: 'ops', required: true } },
    { name: 'type', label: 'Type', isHalf: true, options: Object.keys(URLS).map((type) => [type, type]) },
    ...Object.entries(URLS).map(([type, placeholder]) =>
      ({ name: 'url', label: 'URL', when: isOf(type), input: { placeholder, required: true, spellcheck: 'false' } })),
    { name: 'from', label: 'Sender', when: isOf('mail'), isHalf: true },
    { name: 'to', label: 'Recipients, comma-separated', when: isOf('mail'), isHalf: true },
    { name: 'chat', label: 'Chat ID', when: isOf('telegram') },
    { name: 'user', label: 'User (optional)', when: hasLogin, isHalf: true },
    { name: 'password', label: 'Password or token (optional)', when: hasLogin, isHalf: true, input: PASSWORD },
    {
      name: 'severity', label: 'Alerts to send', when: ({ type }) => type !== 'ping',
      options: [['', 'All alerts'], ['critical', 'Only critical alerts']],
    },
  ],
  command: (values) => clusterctl('alert', 'receiver', 'add', values.name || 'NAME', ...Object.entries(filled({
    '--type': values.type, '--url-file': '-', '--user': values.user, '--password-file': values.password && 'password',
    '--from': values.from, '--severity': values.severity,
  })).flat(), ...recipients(values)?.flatMap((one) => ['--to', one]) ?? []),
  async plan(values) {
    const { name, type, url, user, password, from, severity } = values;
    const receiver =
      filled({ Name: name, Type: type, URL: url, User: user, Password: password, From: from, Severity: severity });
    return {
      hazards: present.some(({ Name }) => Name === receiver.Name) ? [`the receiver ${name} is replaced`] : [],
      view: h('p', type === 'ping' && 'A ping gets no alerts, but a request every minute. ',
        'The leader sends a test. The password and the path of the URL are never shown again.'),
      async apply() {
        await post('/cluster/alerts/receivers', { ...receiver, To: recipients(values) });
        const failure = await sendTest(receiver.Name).then(() => '', errorText);
        return () => (failure ? { tone: 'bad', text: 'added, but the test has failed', view: notice('bad', failure) }
          : { tone: 'good', text: `done: ${name} has accepted the test` });
      },
    };
  },
});

/** @param {string} name @returns {Action} */
export const testReceiver = (name) => ({
  title: `Test the receiver ${name}`,
  verb: 'Test',
  command: () => clusterctl('alert', 'test', name),
  plan: simplePlan('The leader sends a test.', () => sendTest(name), `${name} has accepted the test`),
});

/** @param {string} name @returns {Action} */
export const removeReceiver = (name) => ({
  title: `Remove the receiver ${name}`,
  verb: 'Remove',
  isDestructive: true,
  command: () => clusterctl('alert', 'receiver', 'rm', name),
  plan: simplePlan('It gets no more alerts.', () => send('DELETE', path`/cluster/alerts/receivers/${name}`),
    'the receiver is removed'),
});
