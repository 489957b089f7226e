// Actions on a volume.

import { path, post } from '../cluster/client.js';
import { nodeState } from '../cluster/objects.js';
import { query } from '../cluster/query.js';
import { cluster } from '../cluster/state.js';
import { bytes, clusterctl } from '../ui/format.js';
import { meter } from '../ui/parts.js';
import { planList } from './plan.js';

/** @typedef {import('./dialog.js').Action} Action */

/** @param {Api.Volume} volume @returns {Action} */
export function moveVolume({ Name, Node, NodeID }) {
  const targets = cluster.node.all().filter((node) => node.ID !== NodeID && nodeState(node).tone === 'good')
    .map((node) => node.Description.Hostname);
  return {
    title: `Move ${Name}`,
    verb: 'Move',
    fields: [{
      name: 'target', label: 'To node',
      options: [['', 'Any that fits'], ...targets.map((name) => /** @type {[string, string]} */ ([name, name]))],
    }],
    command: ({ target }) => clusterctl('volume', 'move', Name, target, '--node', Node),
    plan: ({ target }) => planOperation((Plan, planned) =>
      post(path`/cluster/volumes/${Name}/move?node=${NodeID}`, { Target: planned ?? (target || undefined), Plan })),
  };
}

/** @param {Api.Volume} volume @param {Api.VolumeBackup} backup @returns {Action} */
export const restoreBackup = ({ Name }, backup) => ({
  title: `Restore ${Name} from the backup of ${new Date(backup.CreatedAt).toLocaleString('sv')}`,
  verb: 'Restore',
  isDestructive: true,
  fields: [{ name: 'as', label: 'Into a new volume (optional)', input: { placeholder: 'Name' } }],
  command: ({ as }) => clusterctl('backup', 'restore', Name, '--backup', backup.BackupID, as && '--as', as),
  plan: ({ as }) => planOperation((Plan) =>
    post(path`/cluster/volume-backups/${backup.ID}/restore`, { Name: as || undefined, Plan })),
});

/**
 * @param {(isPlan: boolean, plannedTarget?: string) => Promise<Api.VolumeOperation[]>} request
 * @returns {Promise<import('./dialog.js').Plan>}
 */
export async function planOperation(request) {
  const planned = await request(true);
  const lost = planned.filter(({ Kind, Source, Target }) => Kind === 'recovery' && Source && Source !== Target);
  return {
    view: planList(operationItems(planned)),
    warnings: lost.map(({ Source }) => `if ${Source} is lost, turn it off first`),
    async apply() {
      const begun = await request(false, planned[0]?.Target);
      return () => operationProgress(begun);
    },
  };
}

/** @param {Api.VolumeOperation[]} operations */
export function operationItems(operations) {
  return operations.flatMap(({ Kind, Volumes, Slots, Source, Target, Size }) => {
    const size = Size === undefined ? '' : ` (${bytes(Size)})`;
    const restored = `is restored on ${Target}${Source === Target ? '. Its current data is set aside' : ''}`;
    const text = Kind === 'move' ? `moves from ${Source} to ${Target}${size}` : restored;
    return [
      { action: 'update', subject: Volumes.join(', '), text },
      ...Slots.map((subject) => ({ action: 'replace', subject, text: `stops briefly, and starts on ${Target}` })),
    ];
  });
}

/** @param {Api.VolumeOperation[]} begun @returns {import('./dialog.js').Progress} */
export function operationProgress(begun) {
  /** @type {Query<Api.VolumeOperation[]>} */
  const all = query('/cluster/volume-operations', { everyMs: 500 });
  // The managers forget an operation some time after its end, so the last state that was seen is kept.
  for (const operation of begun) Object.assign(operation, all.value?.find(({ ID }) => ID === operation.ID));
  const failed = begun.find(({ Phase }) => Phase === 'failed');
  if (failed) return { tone: 'bad', text: `failed: ${failed.Error}` };
  const open = begun.find(({ Phase }) => Phase !== 'done');
  const targets = [...new Set(begun.map(({ Target }) => Target))];
  if (!open) return { tone: 'good', text: `done: the data is on ${targets.join(', ')}` };
  const text = {
    waiting: 'waiting for its turn', copying: `copying to ${open.Target}: ${bytes(open.Received ?? 0)}`,
    stopping: 'stopping the tasks', finishing: 'completing the data', done: '', failed: '',
  }[open.Phase];
  return { tone: 'busy', text, view: meter(open.Received, open.Size) };
}
