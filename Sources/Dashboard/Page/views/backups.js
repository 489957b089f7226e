// The backups of the cluster. A single volume is restored from its own view.

import { actionButton } from '../actions/dialog.js';
import { backUpCluster, configureBackups } from '../actions/setup/backups.js';
import { backups } from '../cluster/lists.js';
import { may } from '../cluster/rights.js';
import { h } from '../ui/element.js';
import { bytes } from '../ui/format.js';
import { empty, facts, header, loaded, status, time, warnings } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { archives } from './parts/archives.js';
import { drills } from './parts/drills.js';

/** @param {Api.Backups} listing */
export const backupTools = ({ Settings }) => [
  Settings?.Enabled && may('write', 'volume') && actionButton('Back up now', backUpCluster),
  may('admin', 'cluster')
    && actionButton(Settings?.Enabled ? 'Change backups' : 'Set up backups', () => configureBackups(Settings)),
];

/** @param {Api.Backups} listing */
export const backupFacts = ({ Settings, NextAt, Warnings }) => (Settings ? [warnings(Warnings), facts([
  ['Target', Settings.Target?.URL], ['Schedule', `${Settings.Schedule} (${Settings.TimeZone})`],
  ['Next backup', Settings.Enabled ? time(NextAt) : 'None, backups are off'],
])] : empty('Backups are not set up.'));

export function backupsView() {
  const { value } = backups();
  return [header('Backups', { tools: value && backupTools(value) }), loaded(backups(), (listing) => {
    const { Settings, Backups } = listing;
    if (!Settings) return [backupFacts(listing), archives(listing.Archives)];
    return [
      backupFacts(listing),
      table({
        name: 'Backups', rows: [...Backups].reverse(), key: ({ ID }) => ID, whenEmpty: 'No backup was made yet.',
        columns: [
          { title: 'Backup', width: 9, class: 'minor', cell: ({ ID }) => h('code', ID) },
          { title: 'State', width: 9, cell: (backup) => status(backupState(backup)) },
          { title: 'Created', width: 8, cell: (backup) => time(backup.CreatedAt) },
          { title: 'Volumes', width: 6, class: 'number minor', cell: (backup) => backup.Volumes },
          { title: 'Size', width: 7, class: 'number', cell: (backup) => bytes(backup.Size) },
          {
            title: 'Notes', class: 'minor wrap',
            cell: ({ Pin, Only, Failures, LeftOut = [] }) =>
              [Pin && `pinned as ${Pin}`, Only && `only ${Only}`, ...Failures, ...LeftOut].filter(Boolean).join('; '),
          },
        ],
      }),
      drills(Settings.WeeklyDrills),
      archives(listing.Archives),
    ];
  })];
}

/** @param {Api.Backup} backup @returns {State} */
function backupState({ Phase, Failures, LeftOut }) {
  if (Phase === 'done' && (Failures.length || LeftOut)) return { tone: 'warning', text: 'incomplete' };
  if (Phase === 'done') return { tone: 'good', text: Phase };
  return { tone: Phase === 'running' ? 'busy' : Phase === 'failed' ? 'bad' : 'idle', text: Phase };
}
