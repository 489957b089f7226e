// Inviting, changing and removing users.

import { path, post, send } from '../cluster/client.js';
import { h } from '../ui/element.js';
import { clusterctl } from '../ui/format.js';
import { command } from '../ui/parts.js';

/** @type {Labels} */
const RIGHTS = {
  viewer: 'The user reads everything but secrets.',
  deployer: 'The user changes services, stacks and their data, and opens terminals.',
  admin: 'The user may do everything, and is root on every node.',
  guest: 'The user has no permissions in the cluster, and visits the routes that list the user.',
};

/** @param {string} text */
const list = (text) => text.split(',').map((word) => word.trim()).filter(Boolean);

/** @param {Api.User} [user] @returns {import('./dialog.js').Field[]} */
function fields(user) {
  const role = user?.Roles[0];
  return [
    { name: 'role', label: 'Role', value: role?.Name, options: Object.keys(RIGHTS).map((name) => [name, name]) },
    { name: 'stack', label: 'Only these stacks, comma-separated', value: role?.Stacks?.join(', ') },
    { name: 'domain', label: 'Domains of their routes', value: role?.Domains?.join(', ') },
    { name: 'group', label: 'Groups', value: user?.Groups.join(', ') },
    { name: 'email', label: 'Email address', value: user?.Email },
  ];
}

/** @param {Labels} values */
const options = (values) => ['role', 'stack', 'domain', 'group', 'email']
  .flatMap((name) => list(values[name]).flatMap((word) => [`--${name}`, word]));

/** @param {string} target @param {Labels} values @returns {Promise<import('./dialog.js').Plan>} */
async function plan(target, { name, role, stack, domain, group, email }) {
  const [Stacks, Domains] = [stack, domain].map((text) => (list(text).length ? list(text) : undefined));
  const Role = { Name: role, Stacks, Domains };
  return {
    view: h('p', RIGHTS[role], Stacks && ` This applies only to ${Stacks.join(', ')}.`),
    apply: () => write(target, { Name: name, Role, Groups: list(group), Email: email }),
  };
}

/** @param {string} target @param {object} request @returns {Promise<() => import('./dialog.js').Progress>} */
async function write(target, request) {
  /** @type {Api.User} */
  const { Name, Invitation, Dashboard } = await post(target, request);
  const link = (Dashboard ?? location.origin + location.pathname) + Invitation;
  return () => ({
    tone: 'good',
    text: 'done',
    view: Invitation && [h('p', `Send this link to ${Name}. It works once, for 7 days.`), command(link)],
  });
}

/** @returns {import('./dialog.js').Action} */
export const invite = () => ({
  title: 'Invite a user',
  verb: 'Invite',
  fields: [{ name: 'name', label: 'Name' }, ...fields()],
  command: (values) => clusterctl('user', 'add', values.name || 'NAME', ...options(values)),
  plan: (values) => plan('/cluster/users', values),
});

/** @param {Api.User} user @returns {import('./dialog.js').Action} */
export const edit = (user) => ({
  title: `Change ${user.Name}`,
  verb: 'Change',
  fields: fields(user),
  command: (values) => clusterctl('user', 'update', user.Name, ...options(values)),
  plan: (values) => plan(path`/cluster/users/${user.Name}`, values),
});

/** @type {Record<string, [effect: string, request: object]>} */
const SWITCHES = {
  Reset: ['The password, the second factor and all sessions are removed. You get a new invitation.', { Reset: true }],
  Disable: ['All sessions end, and the user cannot log in.', { Disabled: true }],
  Enable: ['The user can log in again.', { Disabled: false }],
};

/** @param {Api.User} user @param {string} verb A key of `SWITCHES`. @returns {import('./dialog.js').Action} */
export const setSwitch = (user, verb) => ({
  title: `${verb} ${user.Name}`,
  verb,
  isDestructive: verb !== 'Enable',
  command: () => clusterctl('user', 'update', user.Name, `--${verb.toLowerCase()}`),
  plan: async () => ({
    view: h('p', SWITCHES[verb][0]),
    apply: () => write(path`/cluster/users/${user.Name}`, SWITCHES[verb][1]),
  }),
});

/** @param {Api.User} user @returns {import('./dialog.js').Action} */
export const remove = (user) => ({
  title: `Remove ${user.Name}`,
  verb: 'Remove',
  isDestructive: true,
  command: () => clusterctl('user', 'rm', user.Name),
  plan: async () => ({
    view: h('p', 'All sessions, streams and commands of the user end.'),
    warnings: user.Name.includes('@') ? ['the provider can admit the person again. Disable prevents that'] : [],
    async apply() {
      await send('DELETE', path`/cluster/users/${user.Name}`);
      return () => ({ tone: 'good', text: 'done: the user is removed' });
    },
  }),
});
