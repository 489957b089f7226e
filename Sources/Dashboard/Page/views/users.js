// The users of the cluster, and one's own account.

import { addSecondFactor, changePassword, removeSecondFactor } from '../actions/account.js';
import { actionButton } from '../actions/dialog.js';
import { edit, invite, remove, setSwitch } from '../actions/user.js';
import { query } from '../cluster/query.js';
import { loginStep } from '../cluster/session.js';
import { href } from '../ui/address.js';
import { facts, filterField, header, link, loaded, notFound, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @param {Api.User} user */
const roles = (user) =>
  user.Roles.map(({ Name, Stacks }) => (Stacks ? `${Name} of ${Stacks.join(', ')}` : Name)).join('; ');

/** @param {Api.User} user */
const userFacts = (user) => facts([
  ['Name', user.Name], ['Role', roles(user)], ['Groups', user.Groups.join(', ')], ['Email address', user.Email],
  ['Login', user.Login], ['Last login', user.LastLoginAt && time(user.LastLoginAt)],
]);

/** @returns {Query<Api.User[]>} */
const users = () => query('/cluster/users');

export function usersView() {
  const tools = [filterField(), actionButton('Invite', invite, { isPrimary: true })];
  return [header('Users', { tools }), loaded(users(), (rows) => table({
    name: 'Users', rows, key: (user) => user.ID, whenEmpty: 'There are no users yet.',
    text: (user) => `${user.Name} ${roles(user)} ${user.Groups}`,
    columns: [
      { title: 'Name', sort: (user) => user.Name, cell: (user) => link(href('users', user.Name), user.Name) },
      { title: 'Role', sort: roles, cell: roles },
      { title: 'Groups', class: 'minor', cell: (user) => user.Groups.join(', ') },
      { title: 'Login', width: 11, cell: (user) => user.Login },
      { title: 'Last login', width: 8, class: 'minor', cell: (user) => time(user.LastLoginAt) },
    ],
  }))];
}

/** @param {string} name */
export function userView(name) {
  return loaded(users(), (rows) => {
    const user = rows.find((row) => row.Name === name);
    if (!user) return notFound('user', name);
    const hasPassword = !name.includes('@');
    const verbs = [...(hasPassword ? ['Reset'] : []), user.Login === 'disabled' ? 'Enable' : 'Disable'];
    const tools = [
      hasPassword && actionButton('Change', () => edit(user)),
      verbs.map((verb) => actionButton(verb, () => setSwitch(user, verb))),
      actionButton('Remove', () => remove(user)),
    ];
    return [header(name, { parents: [link(href('users'), 'Users')], tools }), userFacts(user)];
  });
}

export function accountView() {
  /** @type {Query<Api.User>} */
  const account = query('account', { load: (step) => loginStep(step) });
  const user = account.value;
  const tools = user?.Login.startsWith('password') && [
    actionButton('Change password', () => changePassword(user)),
    user.Login === 'password' ? actionButton('Add a second factor', () => addSecondFactor(user), { isPrimary: true })
      : actionButton('Remove the second factor', removeSecondFactor),
  ];
  return [header('Your account', { tools }), loaded(account, userFacts)];
}
