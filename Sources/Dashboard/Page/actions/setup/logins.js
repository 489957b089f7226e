// The logins of a stack at registries. They are stored as values of `X-Registry-Auth` (RegistryCredentials.swift).

import { get, path, post } from '../../cluster/client.js';
import { may } from '../../cluster/rights.js';
import { clusterctl, decodedText } from '../../ui/format.js';
import { PASSWORD, simplePlan } from '../dialog.js';

/** @typedef {import('../dialog.js').Action} Action */

/** @param {object} login */
const encoded = (login) => btoa(String.fromCharCode(...new TextEncoder().encode(JSON.stringify(login))))
  .replaceAll('+', '-').replaceAll('/', '_');

/** @param {string} text A host or a URL, which is read as by RegistryName.swift. */
const registryOf = (text) => text.trim().replace(/^https?:\/\//, '').split('/')[0]
  .replace(/^((index|registry-1)\.docker\.io)?$/, 'docker.io');

/** @param {string} stack @param {string} registry @param {string} [login] Without it, the login is removed. */
async function store(stack, registry, login) {
  const target = path`/cluster/stacks/${stack}/settings`;
  const { Stack } = await get(target);
  const logins = { ...Stack.Logins, [registry]: login };
  await post(target, { ...Stack, Logins: Object.values(logins).some(Boolean) ? logins : undefined });
}

export const mayTestLogins = () => may('write', 'image');

/** @param {string} [name] The stack. @returns {Action} */
export const addLogin = (name) => ({
  title: 'Add a registry login',
  verb: mayTestLogins() ? 'Test and save' : 'Save',
  fields: [
    { name: 'registry', label: 'Registry', input: { placeholder: 'docker.io', required: true } },
    { name: 'username', label: 'User', isHalf: true, input: { required: true } },
    { name: 'password', label: 'Password or token', isHalf: true, input: { ...PASSWORD, required: true } },
    { name: 'stack', label: 'Stack, which need not exist yet', value: name, input: { required: true } },
  ],
  command: ({ stack, username, registry }) =>
    clusterctl('stack', 'configure', stack || 'STACK', '--login', `${username || 'USER'}@${registryOf(registry)}`),
  plan: simplePlan('The stack uses the login from its next deployment on. Whoever may deploy the stack can read it.',
    async ({ stack, registry, username, password }) => {
      const login = { username: username.trim(), password, serveraddress: registryOf(registry) };
      if (mayTestLogins()) await post('/auth', login);
      await store(stack.trim(), login.serveraddress, encoded(login));
    }, 'the login is saved'),
});

/** @param {string} registry @param {string} login @returns {Action} */
export const testLogin = (registry, login) => ({
  title: `Test the login at ${registry}`,
  verb: 'Test',
  command: () => clusterctl('login', registry),
  plan: simplePlan('A manager logs in at the registry.', () => post('/auth', {
    ...JSON.parse(decodedText(login.replaceAll('-', '+').replaceAll('_', '/'))), serveraddress: registry,
  }), 'the registry has accepted the login'),
});

/** @param {string} stack @param {string} registry @returns {Action} */
export const removeLogin = (stack, registry) => ({
  title: `Remove the login at ${registry}`,
  verb: 'Remove',
  isDestructive: true,
  command: () => clusterctl('stack', 'configure', stack, '--login-rm', registry),
  plan: simplePlan('Services that have the login keep it. To disable it, revoke it at the registry.',
    () => store(stack, registry), 'the login is removed'),
});
