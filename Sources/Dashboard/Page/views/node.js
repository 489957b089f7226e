// One node and its tasks.

import { actionButton } from '../actions/dialog.js';
import { activate, drain } from '../actions/node.js';
import { usage } from '../cluster/lists.js';
import { nodeState, roleOf, tasksOn } from '../cluster/objects.js';
import { may } from '../cluster/rights.js';
import { cluster } from '../cluster/state.js';
import { href } from '../ui/address.js';
import { bytes, capitalized, count, pairs, processor } from '../ui/format.js';
import { facts, header, lines, link, muted, notFound } from '../ui/parts.js';
import { nodeCharts } from './parts/charts.js';
import { alertConcerns, concernList } from './parts/concerns.js';
import { taskSection } from './parts/task-table.js';

/** @param {string} id Or its host name. */
export function nodeView(id) {
  const node = cluster.node.get(id) ?? cluster.node.all().find(({ Description }) => Description.Hostname === id);
  if (!node) return notFound('node', id);
  const { Hostname, Platform, Resources, Engine } = node.Description;
  const used = usage('nodes').get(node.ID);
  const cores = (Resources.NanoCPUs ?? 0) / 1e9;
  return [
    header(Hostname, {
      parents: [link(href('nodes'), 'Nodes')],
      state: nodeState(node),
      tools: may('write', 'node', node.Spec.Labels) && [
        node.Spec.Availability !== 'active' && actionButton('Activate', () => activate(node), { key: 'a' }),
        node.Spec.Availability !== 'drain' && actionButton('Drain', () => drain(node), { key: 'd' }),
      ],
    }),
    concernList(alertConcerns().filter(({ address }) => address === href('nodes', node.ID))),
    facts([
      ['Role', capitalized(roleOf(node))],
      ['Address', node.Status.Addr],
      ['CPU', [processor(used?.NanoCPUs && used.NanoCPUs / cores), muted(` of ${count(cores, 'core')}`)]],
      ['Memory', [bytes(used?.MemoryBytes), muted(` of ${bytes(Resources.MemoryBytes)}`)]],
      ['Platform', `${Platform.OS} ${Platform.Architecture}`],
      ['Version', Engine.EngineVersion],
      ['Labels', lines(pairs(node.Spec.Labels))],
    ]),
    taskSection(tasksOn(node.ID)),
    nodeCharts(node),
  ];
}
