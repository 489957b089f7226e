// What a cluster needs for production: backups, receivers of alerts, certificates, registry logins and more nodes.

import { actionButton } from '../actions/dialog.js';
import { configureBackups } from '../actions/setup/backups.js';
import { configureCertificates, LETS_ENCRYPT, orderProgress } from '../actions/setup/certificates.js';
import { addNode } from '../actions/setup/join.js';
import { addLogin } from '../actions/setup/logins.js';
import { addReceiver, removeReceiver, testReceiver } from '../actions/setup/receivers.js';
import { backups, routes } from '../cluster/lists.js';
import { query, REFRESH_MS } from '../cluster/query.js';
import { may } from '../cluster/rights.js';
import { cluster } from '../cluster/state.js';
import { h } from '../ui/element.js';
import { count } from '../ui/format.js';
import { empty, facts, header, loaded, section, status, toolSection } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { backupFacts, backupTools } from './backups.js';

/** @returns {Query<Api.Receiver[]>} */
const receivers = () => query('/cluster/alerts/receivers');
/** @returns {Query<{Settings: Api.ProxySettings}>} */
const proxy = () => query('/cluster/proxy');
const managers = () => cluster.node.all().filter((node) => node.ManagerStatus).length;

/** @param {Api.Receiver[]} present */
const receiverButton = (present) => actionButton('Add a receiver', () => addReceiver(present));
/** @param {Api.ProxySettings} present */
const certificateButton = (present) =>
  actionButton(present.AcceptTerms ? 'Change CA' : 'Set up Let’s Encrypt', () => configureCertificates(present));

export function setupView() {
  if (!may('admin', 'cluster')) return [header('Setup'), empty('This needs an administrator.')];
  return [
    header('Setup'),
    loaded(backups(), (listing) => toolSection('Backups', backupTools(listing), backupFacts(listing))),
    loaded(receivers(), (rows) => toolSection('Alert receivers', receiverButton(rows), receiverTable(rows))),
    loaded(proxy(), ({ Settings }) => toolSection('Certificates', certificateButton(Settings), certificates(Settings))),
    toolSection('Registry logins', actionButton('Add a login', addLogin), h('p.muted',
      'A login belongs to one stack, whose Settings list it. Add it before you deploy a private image.')),
    toolSection('Nodes', actionButton('Add a node', addNode), h('p.muted',
      `The cluster has ${count(managers(), 'manager')} and ${count(cluster.node.all().length - managers(), 'worker')}.`,
      ' Three managers keep working when one fails.')),
  ];
}

/** @param {Api.Receiver[]} rows */
const receiverTable = (rows) => table({
  name: 'Receivers', rows, key: ({ Name }) => Name,
  whenEmpty: 'No receiver gets the alerts. A receiver is a notification channel, such as Slack or email.',
  columns: [
    { title: 'Name', cell: ({ Name }) => Name },
    { title: 'Type', width: 8, class: 'minor', cell: ({ Type }) => Type },
    { title: 'Address', class: 'minor', cell: ({ To, URL }) => To?.join(', ') ?? URL },
    {
      title: 'State', class: 'wrap',
      cell: ({ Failure }) => status({ tone: Failure ? 'bad' : 'good', text: Failure ?? 'OK' }),
    },
    {
      title: 'Action', width: 11, class: 'number wrap',
      cell: ({ Name }) =>
        [actionButton('Test', () => testReceiver(Name)), ' ', actionButton('Remove', () => removeReceiver(Name))],
    },
  ],
});

/** @param {Api.ProxySettings} settings */
function certificates({ AcceptTerms, Directory, Email }) {
  if (!AcceptTerms) return empty('Public names get no trusted certificates.');
  const orders = orderProgress(Directory, routes(REFRESH_MS).value?.Routes);
  const authority = Directory === LETS_ENCRYPT ? 'Let’s Encrypt' : Directory;
  return [
    facts([['Certificate authority', authority], ['Email address', Email], ['State', status(orders)]]), orders.view,
  ];
}

/** What a cluster still lacks for production. */
export function productionSection() {
  if (!may('admin', 'cluster')) return undefined;
  const [listing, settings] = [backups().value, proxy().value?.Settings];
  /** @param {string} text @param {Child} tool */
  const row = (text, tool) => h('li', { key: text }, h('div.what', status({ tone: 'warning', text })), tool);
  const missing = [
    listing && !listing.Settings?.Enabled
      && row('Backups are off', actionButton('Set up backups', () => configureBackups(listing.Settings))),
    receivers().value?.length === 0 && row('No receiver gets the alerts', receiverButton([])),
    settings && !settings.AcceptTerms && row('Public names get no trusted certificates', certificateButton(settings)),
    managers() < 3 && row(`${count(managers(), 'manager')}: three keep working when one fails`,
      actionButton('Add a node', () => addNode('manager'))),
  ];
  return missing.some(Boolean) && section('Missing for production', h('ul.concerns.missing.card', missing));
}
