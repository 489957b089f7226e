// Actions on a stack as a whole: its life and its data.

import { get, path, post } from '../cluster/client.js';
import { isAsleep, isJob, servicesOf } from '../cluster/objects.js';
import { query } from '../cluster/query.js';
import { bytes, clusterctl } from '../ui/format.js';
import { planCommand, runCommand } from './command.js';
import { planList } from './plan.js';
import { pendingText } from './stack-settings.js';
import { rollbackTargets } from './stack.js';
import { planOperation } from './volume.js';

/** @typedef {import('./dialog.js').Action} Action */

/** @param {Api.Service} service */
export const isStopped = ({ Spec }) => Spec.Labels?.['martlet.stopped'] === 'true';

/** @type {Record<string, {action: string, text: string, concerns: (service: Api.Service) => boolean}>} */
const CHANGES = {
  Stop: { action: 'stop', text: 'stops, and keeps its data', concerns: (service) => !isStopped(service) },
  Start: { action: 'create', text: 'starts', concerns: (service) => isStopped(service) || isAsleep(service) },
  Restart: {
    action: 'replace', text: 'gets new tasks',
    concerns: (service) => !isStopped(service) && !isJob(service)
      && service.Spec.TaskTemplate.RestartPolicy?.Condition !== 'none',
  },
};

/** @param {string} stack @param {'Stop' | 'Start' | 'Restart'} verb @returns {Action} */
export const changeStack = (stack, verb) => ({
  title: `${verb} ${stack}`,
  verb,
  isDestructive: verb === 'Stop',
  command: () => clusterctl('stack', verb.toLowerCase(), stack),
  async plan() {
    const { action, text, concerns } = CHANGES[verb];
    // Not everybody who may restart a stack may read its variables.
    const pending = verb === 'Restart'
      && pendingText(await get(path`/cluster/stacks/${stack}/settings`).catch(() => undefined));
    return {
      warnings: pending ? [`${pending} A restart does not apply it: use Apply in the stack's settings`] : [],
      view: planList(servicesOf(stack).filter(concerns).map(({ Spec }) => ({ action, subject: Spec.Name, text }))),
      apply: () => runCommand(stack, { Command: `stack ${verb.toLowerCase()}` }),
    };
  },
});

/** @param {string} stack @returns {Action} */
export const removeStack = (stack) => ({
  title: `Remove ${stack}`,
  verb: 'Remove',
  isDestructive: true,
  fields: [{ name: 'volumes', label: 'Volumes',
    options: [['', 'Keep the volumes'], ['--volumes', 'Remove them too']] }],
  command: ({ volumes }) => clusterctl('stack', 'rm', volumes, stack),
  plan: ({ volumes }) => planCommand(stack, { Command: 'stack rm', Options: [volumes, '--yes'] }),
});

/** @param {string} stack @returns {Action} */
export const upgradeApplication = (stack) => ({
  title: `Upgrade ${stack} to its newest template`,
  verb: 'Upgrade',
  command: () => clusterctl('app', 'upgrade', stack),
  plan: () => planCommand(stack, { Command: 'app upgrade', Options: ['--yes'] }),
});

/** @param {string} stack @returns {Action} */
export const upgradeImages = (stack) => ({
  title: `Update the images of ${stack}`,
  verb: 'Upgrade',
  command: () => clusterctl('stack', 'upgrade', stack),
  plan: () => planCommand(stack, { Command: 'stack upgrade', Options: ['--yes'] }),
});

/** @param {string} [name] @returns {Action} */
export const bringBack = (name = '') => ({
  title: 'Restore a removed application',
  verb: 'Restore',
  fields: [{ name: 'stack', label: 'Stack', value: name, input: { required: true } }],
  command: ({ stack }) => clusterctl('backup', 'restore', '--stack', stack),
  async plan({ stack }) {
    if (!stack) return { view: undefined };
    if (servicesOf(stack).length) throw new Error(`${stack} exists. Its page restores its data`);
    return planCommand(stack, { Command: 'backup restore', Options: ['--yes'] });
  },
});

/** @param {string} stack @returns {Action} */
export const rollBackWithData = (stack) => ({
  title: `Roll back ${stack} with its data`,
  verb: 'Roll back',
  isDestructive: true,
  fields: [{
    name: 'to', label: 'To release',
    options: rollbackTargets(stack).map((release) => [`${release.Number}`, `${release.Number}: ${release.Reason}`]),
  }],
  command: ({ to }) => clusterctl('stack', 'rollback', stack, '--to', to, '--with-data'),
  plan: ({ to }) => planCommand(stack, { Command: 'stack rollback', Options: [`--to=${to}`, '--with-data', '--yes'] }),
});

/** @param {string} stack @param {Api.DataPlace[]} places @returns {Action} */
export const backUpStack = (stack, places) => ({
  title: `Back up ${stack}`,
  verb: 'Back up',
  command: () => clusterctl('backup', 'run', '--stack', stack),
  plan: async () => ({
    view: planList(places.map(({ Service, Path, Size, NotSaved }) => ({
      action: NotSaved ? 'wait' : 'create', subject: `${Service} ${Path}`,
      text: NotSaved ? `is not backed up: ${NotSaved}` : `is backed up (${bytes(Size)})`,
    }))),
    async apply() {
      /** @type {Api.Backup} */
      const { ID } = await post(path`/cluster/backups?stack=${stack}`);
      return () => backupProgress(ID);
    },
  }),
});

/** @param {string} id @returns {import('./dialog.js').Progress} */
function backupProgress(id) {
  /** @type {Query<Api.Backups>} */
  const listing = query('/cluster/backups', { everyMs: 500 });
  const backup = listing.value?.Backups.find(({ ID }) => ID === id);
  if (!backup || backup.Phase === 'running') return { tone: 'busy', text: `creating the backup ${id}` };
  if (backup.Phase !== 'done' || backup.Failures.length) {
    return { tone: 'bad', text: `failed: ${backup.Failures.join('; ')}` };
  }
  if (backup.LeftOut) return { tone: 'warning', text: `incomplete: ${backup.LeftOut.join('; ')}` };
  return { tone: 'good', text: `done: the backup ${id} has ${bytes(backup.Size)}` };
}

/** @param {string} stack @param {Api.VolumeBackup[]} saved The oldest first. @returns {Action} */
export const restoreStack = (stack, saved) => ({
  title: `Restore the data of ${stack}`,
  verb: 'Restore',
  isDestructive: true,
  fields: [{
    name: 'backup', label: 'From the backup of',
    options: [...new Map(saved.map((row) => [row.BackupID, new Date(row.CreatedAt).toLocaleString('sv')]))].reverse(),
  }],
  command: ({ backup }) => clusterctl('backup', 'restore', '--stack', stack, '--backup', backup),
  plan: ({ backup }) => planOperation((Plan) =>
    post(path`/cluster/volume-backups/restore?stack=${stack}&backup=${backup}`, { Plan })),
});
