// Who changed what: the newest entries of the audit logs of all nodes.

import { query } from '../cluster/query.js';
import { h } from '../ui/element.js';
import { filterField, header, loaded, status, time, warnings } from '../ui/parts.js';
import { table } from '../ui/table.js';

export function auditView() {
  /** @type {Query<{Entries: Api.AuditEntry[], MissingNodes: string[]}>} */
  const log = query('/cluster/audit');
  return [header('Audit log', { tools: filterField() }), loaded(log, ({ Entries, MissingNodes }) => [
    MissingNodes.length > 0 && warnings([`The entries of ${MissingNodes.join(', ')} are missing.`]),
    table({
      name: 'Audit log', rows: Entries, key: (entry) => `${entry.node} ${entry.time}`,
      whenEmpty: 'Nothing was changed yet, or the audit log is turned off.',
      text: (entry) => `${entry.who} ${call(entry)} ${entry.node} ${entry.from} ${result(entry).text}`,
      columns: [
        { title: 'Time', width: 8, class: 'minor', cell: (entry) => time(entry.time) },
        { title: 'User', width: 11, sort: ({ who }) => who, cell: ({ who }) => who },
        { title: 'Request', cell: (entry) => h('code', { title: call(entry) }, call(entry)) },
        { title: 'Result', width: 8, cell: (entry) => status(result(entry)) },
        { title: 'From', width: 12, class: 'minor', cell: ({ from }) => from.replace(/:\d+$/, '') },
        { title: 'Node', width: 8, class: 'minor', sort: ({ node }) => node, cell: ({ node }) => node },
      ],
    }),
  ])];
}

/** @param {Api.AuditEntry} entry */
const call = ({ method, path, object }) => [method, path.replace(/^\/v\d\.\d+/, ''), object].join(' ');

/** @param {Api.AuditEntry} entry @returns {State} */
function result(entry) {
  if (entry.status < 400) return { tone: 'good', text: 'done' };
  const isDenied = entry.status === 401 || entry.status === 403;
  return isDenied ? { tone: 'bad', text: 'denied' } : { tone: 'warning', text: `error ${entry.status}` };
}
