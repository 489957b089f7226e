// One volume, with its copies and backups.

import { actionButton } from '../actions/dialog.js';
import { moveVolume, restoreBackup } from '../actions/volume.js';
import { path } from '../cluster/client.js';
import { volumes } from '../cluster/lists.js';
import { volumeState } from '../cluster/objects.js';
import { query } from '../cluster/query.js';
import { may } from '../cluster/rights.js';
import { href, parameter } from '../ui/address.js';
import { bytes, duration } from '../ui/format.js';
import { facts, header, lines, link, loaded, muted, notFound, section, status, time, warnings } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { nodeLink } from './parts/task-table.js';

/** @param {string} name */
export function volumeView(name) {
  return loaded(volumes(), (all) => {
    // The address stays valid after a move to another node.
    const named = all.filter(({ Name }) => Name === name);
    const volume = named.find(({ Node }) => Node === parameter('node')) ?? named[0];
    if (!volume) return notFound('volume', name);
    const mayChange = may('write', 'volume', volume.Labels);
    return [
      header(name, {
        parents: [link(href('volumes'), 'Volumes')],
        state: volumeState(volume),
        tools: mayChange && volume.NodeID && actionButton('Move', () => moveVolume(volume), { key: 'm' }),
      }),
      volume.Warning && warnings([volume.Warning]),
      facts([
        ['Node', volume.NodeID ? nodeLink(volume.NodeID) : volume.Node],
        ['Size', bytes(volume.Size)],
        ['Driver', volume.Driver],
        ['Used by', lines(volume.Users)],
        ['Standby copies', lines((volume.Copies ?? []).map((copy) => [
          copy.Node, ' ', status(volumeState(copy)), copy.Age !== undefined && muted(` ${duration(copy.Age)} old`),
        ]))],
      ]),
      section('Backups', backupTable(volume, mayChange)),
    ];
  });
}

/** @param {Api.Volume} volume @param {boolean} mayRestore */
function backupTable(volume, mayRestore) {
  /** @type {Query<Api.VolumeBackup[]>} */
  const backups = query(path`/cluster/volume-backups?name=${volume.Name}`, { on: ['volume'] });
  return loaded(backups, (rows) => table({
    name: 'Backups', rows: [...rows].reverse(), key: ({ ID }) => ID, whenEmpty: 'This volume has no backups.',
    columns: [
      { title: 'Created', cell: (backup) => time(backup.CreatedAt) },
      { title: 'On node', cell: (backup) => backup.Hostname },
      { title: 'Method', class: 'minor', cell: (backup) => backup.Method },
      { title: 'Size', class: 'number minor', cell: (backup) => bytes(backup.Volume.Size) },
      mayRestore && {
        title: 'Action', width: 8, class: 'number',
        cell: (backup) => actionButton('Restore', () => restoreBackup(volume, backup)),
      },
    ],
  }));
}
