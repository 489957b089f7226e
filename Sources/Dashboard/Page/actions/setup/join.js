// The commands that add a node.

import { get } from '../../cluster/client.js';
import { cluster } from '../../cluster/state.js';
import { h } from '../../ui/element.js';
import { clusterctl } from '../../ui/format.js';
import { command } from '../../ui/parts.js';

/** These addresses work only between the members of a cluster (SiteAddress.swift). */
const SITE_ADDRESS = /^24[67]\./;

/** @param {string} [value] The role to begin with. @returns {import('../dialog.js').Action} */
export const addNode = (value) => ({
  title: 'Add a node',
  verb: 'Show the join command',
  fields: [{ name: 'role', label: 'Role', value, options: [['worker', 'Worker'], ['manager', 'Manager']] }],
  plan: async ({ role }) => ({
    view: [
      h('p', 'To install Martlet on a host through ssh and join it, run this on your own machine:'),
      command(clusterctl('node', 'add', '--role', role, '--package', 'martlet.deb', 'USER@HOST')),
      h('p', 'A host that runs Martlet already needs only the join command.'),
    ],
    // The token is not part of the plan, because it is a secret and each reading is audited.
    async apply() {
      const [{ JoinTokens }, { Swarm }] = await Promise.all([get('/swarm'), get('/info')]);
      const token = role === 'manager' ? JoinTokens.Manager : JoinTokens.Worker;
      const [address = `${Swarm.NodeAddr}:2377`, ...outer] = joinAddresses(Swarm);
      return () => ({
        tone: 'idle',
        text: `run this on the new ${role}, and keep the token secret`,
        view: [command(clusterctl('join', '--token', token, address)),
          outer.length > 0 && h('p', `On a host of another network, add these addresses: ${outer.join(' ')}`)],
      });
    },
  }),
});

/**
 * The address of one manager in its own network, and then the public ones of all managers.
 * @param {{NodeID: string, RemoteManagers?: {NodeID: string, Addr: string}[]}} local The node that answers.
 */
function joinAddresses(local) {
  const [inner, outer] = /** @type {string[][]} */ ([[], []]);
  for (const { NodeID, Addr } of local.RemoteManagers ?? []) {
    const [host, port] = Addr.split(':');
    const end = cluster.node.get(NodeID)?.Description.SiteEnd;
    const own = SITE_ADDRESS.test(host) ? end?.LocalAddr : host;
    if (own && (!inner.length || NodeID === local.NodeID)) inner[0] = `${own}:${port}`;
    const [v4, v6] = ['.', ':'].map((sign) => end?.Hosts.find((one) => one.includes(sign)));
    outer.push(...[v4, v6 && `[${v6}]`].flatMap((one) => (one ? `${one}:${port}` : [])));
  }
  return [...new Set([...inner, ...outer])];
}
