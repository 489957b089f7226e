// The backups of the cluster. A single volume is restored from its own view.

import { query } from '../cluster/query.js';
import { h } from '../ui/element.js';
import { bytes } from '../ui/format.js';
import { command, empty, facts, header, loaded, status, time, warnings } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { drills } from './parts/drills.js';

export function backupsView() {
  /** @type {Query<Api.Backups>} */
  const listing = query('/cluster/backups', { on: ['volume'] });
  return [header('Backups'), loaded(listing, ({ Settings, NextAt, Backups, Warnings }) => {
    if (!Settings) return empty(h('p', 'Backups are not set up.'), command('clusterctl backup configure --help'));
    return [
      warnings(Warnings),
      facts([['Schedule', Settings.Schedule], ['Next backup', time(NextAt)]]),
      table({
        name: 'Backups', rows: [...Backups].reverse(), key: ({ ID }) => ID, whenEmpty: 'No backup was made yet.',
        columns: [
          { title: 'Backup', width: 9, class: 'minor', cell: ({ ID }) => h('code', ID) },
          { title: 'State', width: 9, cell: (backup) => status(backupState(backup)) },
          { title: 'Made', width: 8, cell: (backup) => time(backup.CreatedAt) },
          { title: 'Volumes', width: 6, class: 'number minor', cell: (backup) => backup.Volumes },
          { title: 'Size', width: 7, class: 'number', cell: (backup) => bytes(backup.Size) },
          {
            title: 'Notes', class: 'minor wrap',
            cell: ({ Only, Failures, LeftOut = [] }) =>
              [...(Only ? [`only ${Only}`] : []), ...Failures, ...LeftOut].join('; '),
          },
        ],
      }),
      drills(Settings.WeeklyDrills),
    ];
  })];
}

/** @param {Api.Backup} backup @returns {State} */
function backupState({ Phase, Failures, LeftOut }) {
  if (Phase === 'done' && (Failures.length || LeftOut)) return { tone: 'warning', text: 'incomplete' };
  if (Phase === 'done') return { tone: 'good', text: Phase };
  return { tone: Phase === 'running' ? 'busy' : Phase === 'failed' ? 'bad' : 'idle', text: Phase };
}
