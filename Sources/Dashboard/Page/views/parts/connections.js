// The connections that network policies have denied or recorded.

import { query } from '../../cluster/query.js';
import { h } from '../../ui/element.js';
import { count } from '../../ui/format.js';
import { section, status, time } from '../../ui/parts.js';
import { table } from '../../ui/table.js';

/**
 * A section that appears once there are such connections.
 * @param {'service' | 'stack'} kind
 * @param {string} name
 */
export function connectionSection(kind, name) {
  /** @type {Query<Api.UnlistedReport>} */
  const { value } = query(`/cluster/network/unlisted?${new URLSearchParams({ [kind]: name })}`);
  if (!value?.Connections.length) return undefined;
  return section('Denied connections', table({
    name: 'Denied connections', rows: value.Connections, whenEmpty: '',
    key: ({ From, To, Port, Denied }) => [From, To, Port, Denied].join(' '),
    columns: [
      { title: 'From', cell: ({ From }) => From },
      { title: 'To', cell: ({ To }) => To },
      { title: 'Port', width: 7, cell: ({ Port }) => Port },
      { title: 'Result', width: 10, cell: ({ Denied }) => status(Denied ? DENIED : RECORDED) },
      { title: 'Count', width: 6, class: 'number', cell: ({ Count }) => Count },
      { title: 'Last seen', width: 8, class: 'minor', cell: ({ LastSeen }) => time(LastSeen) },
    ],
  }), value.MissingNodes > 0 && h('p.muted', `The connections of ${count(value.MissingNodes, 'node')} are missing.`));
}

/** @type {State} */
const DENIED = { tone: 'bad', text: 'denied' };
/** @type {State} */
const RECORDED = { tone: 'idle', text: 'only recorded' };
