// Setting up the backups of the cluster, and making one.

import { post } from '../../cluster/client.js';
import { backups } from '../../cluster/lists.js';
import { h } from '../../ui/element.js';
import { bytes, clusterctl, count } from '../../ui/format.js';
import { lines, warnings } from '../../ui/parts.js';
import { filled, PASSWORD, TEXT_FILE } from '../dialog.js';

const isS3 = (/** @type {Labels} */ { target }) => target.trim().startsWith('s3:');
const isSFTP = (/** @type {Labels} */ { target }) => target.trim().startsWith('sftp:');

/** @param {Api.Backups['Settings']} present @returns {import('../dialog.js').Action} */
export const configureBackups = (present) => ({
  title: 'Set up backups',
  verb: 'Test and save',
  fields: [
    {
      name: 'target', label: 'Target: s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or a directory shared by all nodes',
      value: present?.Target?.URL, input: { required: true },
    },
    { name: 'keyID', label: 'Access key ID', when: isS3, isHalf: true },
    { name: 'key', label: 'Secret access key', when: isS3, isHalf: true, input: PASSWORD },
    { name: 'region', label: 'Region (optional)', when: isS3, isHalf: true },
    { name: 'root', label: 'Root certificate (optional)', when: isS3, isHalf: true, input: { ...TEXT_FILE, rows: 1 } },
    { name: 'sshKey', label: 'Private key without a passphrase', when: isSFTP, isHalf: true, input: TEXT_FILE },
    { name: 'hosts', label: 'Output of ssh-keyscan HOST', when: isSFTP, isHalf: true, input: TEXT_FILE },
    { name: 'passphrase', label: 'Passphrase', isHalf: true, input: { ...PASSWORD, required: !present } },
    { name: 'repeated', label: 'Passphrase again', isHalf: true, input: PASSWORD },
    { name: 'schedule', label: 'Schedule (cron)', isHalf: true, value: present?.Schedule ?? '0 3 * * *' },
    { name: 'zone', label: 'Time zone', isHalf: true, value: present?.TimeZone ?? 'UTC' },
  ],
  command: ({ target, key, root, sshKey, hosts, passphrase, schedule, zone }) =>
    clusterctl('backup', 'configure', ...Object.entries(filled({
      '--target': target, '--credentials': key && 's3.env', '--ca': root && 'root.pem', '--ssh-key': sshKey && 'key',
      '--known-hosts': hosts && 'known_hosts', '--passphrase-file': passphrase && '-', '--schedule': schedule,
      '--timezone': zone,
    })).flat(), present && !present.Enabled && '--enable'),
  async plan({ target, keyID, key, region, root, sshKey, hosts, passphrase, repeated, schedule, zone }) {
    if (passphrase !== repeated) return { view: h('p', 'Enter the same passphrase twice.') };
    const login = filled({ AWS_ACCESS_KEY_ID: keyID, AWS_SECRET_ACCESS_KEY: key, AWS_DEFAULT_REGION: region });
    const Target = {
      ...filled({ URL: target, RootCertificate: root, SSHKey: sshKey, KnownHosts: hosts }),
      Credentials: Object.keys(login).length ? login : undefined,
    };
    return {
      view: h('p', 'The leader opens the target. If that works, the settings are saved and backups are on.',
        present && ' Empty fields keep their values, but another target needs its own credentials.'),
      warnings: ['keep the passphrase and the credentials outside of the cluster. Without them, the backups are lost'],
      async apply() {
        const { TargetWarnings } = await post('/cluster/backups/update',
          { Target, Enabled: true, ...filled({ Passphrase: passphrase, Schedule: schedule, TimeZone: zone }) });
        return () => (TargetWarnings?.length
          ? { tone: 'warning', text: 'saved, but not all nodes can open the target', view: warnings(TargetWarnings) }
          : { tone: 'good', text: 'done: the target works, and backups are on' });
      },
    };
  },
});

/** @returns {import('../dialog.js').Action} */
export const backUpCluster = () => ({
  title: 'Back up the cluster',
  verb: 'Back up',
  command: () => clusterctl('backup', 'run'),
  plan: async () => ({
    view: h('p', 'The state of the cluster and its data are saved, as at the time of the schedule.'),
    async apply() {
      const { ID } = await post('/cluster/backups');
      return () => backupProgress(ID);
    },
  }),
});

/** @param {string} id @returns {import('../dialog.js').Progress} */
function backupProgress(id) {
  const { value } = backups();
  const backup = value?.Backups.find(({ ID }) => ID === id);
  if (!backup || backup.Phase === 'running') {
    return { tone: 'busy', text: 'in progress', view: lines(value?.Steps.map((step) => step.Subject) ?? []) };
  }
  const view = warnings([...backup.Failures, ...backup.LeftOut ?? [], ...backup.Warnings ?? []]);
  if (backup.Phase !== 'done') return { tone: 'bad', text: 'failed', view };
  if (backup.Failures.length || backup.LeftOut) return { tone: 'warning', text: 'incomplete', view };
  return { tone: 'good', text: `done: ${count(backup.Volumes, 'volume')}, ${bytes(backup.Size)}`, view };
}
