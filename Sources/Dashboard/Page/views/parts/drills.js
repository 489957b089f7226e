// The last drill of each stack, and those that are under way.

import { query } from '../../cluster/query.js';
import { h } from '../../ui/element.js';
import { duration } from '../../ui/format.js';
import { command, section, status, time } from '../../ui/parts.js';
import { table } from '../../ui/table.js';

/** @param {boolean | undefined} isWeekly Undefined until the user has chosen. */
export function drills(isWeekly) {
  /** @type {Query<Api.Drill[]>} */
  const { value } = query('/cluster/drills', { on: ['volume', 'service'] });
  if (!value) return undefined;
  const all = value.filter(({ KeptAs, Result }) => !KeptAs && Result !== 'cancelled');
  const last = new Map(all.filter(({ Result }) => Result).map((drill) => [drill.Stack, drill]));
  return section('Drills (restore tests)',
    isWeekly === undefined && [
      h('p', 'Drills are not set up. A drill is a weekly restore test of a stack’s backup.'),
      command('clusterctl backup configure --drills weekly'),
    ],
    table({
      name: 'Drills', rows: all.filter((drill) => !drill.Result || last.get(drill.Stack) === drill),
      key: ({ ID }) => ID, whenEmpty: 'No stack had a drill yet.',
      columns: [
        { title: 'Stack', width: 9, cell: (drill) => drill.Stack },
        { title: 'Result', width: 9, cell: (drill) => status(drillState(drill)) },
        { title: 'Time', width: 8, cell: (drill) => time(drill.Time) },
        { title: 'Backup', width: 9, class: 'minor', cell: ({ BackupID }) => h('code', BackupID ?? '') },
        {
          title: 'Restore', width: 7, class: 'number',
          cell: ({ RestoreSeconds }) => (RestoreSeconds === undefined ? '' : duration(Math.ceil(RestoreSeconds))),
        },
        { title: 'Notes', class: 'minor wrap', cell: (drill) => drill.Reason ?? drill.Notes.join('; ') },
      ],
    }));
}

/** @param {Api.Drill} drill @returns {State} */
function drillState({ Phase, Result }) {
  if (!Result) return { tone: 'busy', text: Phase };
  return { tone: Result === 'ok' ? 'good' : Result === 'failed' ? 'bad' : 'warning', text: Result };
}
