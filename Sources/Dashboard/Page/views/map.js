// The map of the cluster: each node with its load and its tasks.

import { actionButton } from '../actions/dialog.js';
import { addNode } from '../actions/setup/join.js';
import { usage } from '../cluster/lists.js';
import { isLive, nodeState, rank, roleOf, taskName, tasksOn, taskState } from '../cluster/objects.js';
import { may } from '../cluster/rights.js';
import { cluster } from '../cluster/state.js';
import { href, parameter } from '../ui/address.js';
import { h } from '../ui/element.js';
import { bytes, compareText, count, processor, UNKNOWN } from '../ui/format.js';
import { empty, filterField, header, meter, muted, status } from '../ui/parts.js';

/** A node with more tasks shows one chip for each service and state. */
const MOST_CHIPS = 30;

export function mapView() {
  const waiting = tasksOn(undefined).filter(isLive);
  const tools = [filterField('Filter tasks'), may('admin', 'cluster') && actionButton('Add a node', addNode)];
  return [
    header('Nodes', { tools }),
    !cluster.node.all().length && empty('There are no nodes that you may see.'),
    h('div.map',
      cluster.node.all().map(nodeCard),
      waiting.length > 0
        && h('section.node.card.unplaced', h('header', h('h2', 'Waiting for a node')), chips(waiting))),
  ];
}

/** @param {Api.Node} node */
function nodeCard(node) {
  const state = nodeState(node);
  return h('section.node.card', { key: node.ID, class: state.tone },
    h('header',
      h('h2', h('a.row-link', { href: href('nodes', node.ID) }, node.Description.Hostname)),
      muted(roleOf(node)), status(state)),
    load(node),
    chips(tasksOn(node.ID).filter(isLive)));
}

/** @param {Api.Node} node */
function load({ ID, Description: { Resources } }) {
  const { NanoCPUs, MemoryBytes } = usage('nodes').get(ID) ?? {};
  const cores = (Resources.NanoCPUs ?? 0) / 1e9;
  return h('div.load',
    h('div', NanoCPUs === undefined ? UNKNOWN : processor(NanoCPUs / cores), muted(` of ${count(cores, 'core')}`),
      meter(NanoCPUs, Resources.NanoCPUs)),
    h('div', bytes(MemoryBytes), muted(` of ${bytes(Resources.MemoryBytes)}`),
      meter(MemoryBytes, Resources.MemoryBytes)));
}

/** @param {Api.Task[]} all */
function chips(all) {
  const wanted = parameter('q').toLowerCase();
  const tasks = wanted ? all.filter((task) => taskName(task).toLowerCase().includes(wanted)) : all;
  if (!tasks.length) return cluster.hasTasks && h('p.muted', 'No tasks');
  const items = tasks.length > MOST_CHIPS ? grouped(tasks) : tasks
    .map((task) => ({ key: task.ID, name: taskName(task), address: href('tasks', task.ID), state: taskState(task) }))
    .sort((a, b) => compareText(a.name, b.name));
  return h('div.chips',
    items.slice(0, MOST_CHIPS).map(({ key, name, address, state }) =>
      h('a.chip.status', { key, href: address, class: state.tone, title: state.text }, name,
        state.tone !== 'good' && muted(state.text))),
    items.length > MOST_CHIPS && muted(`and ${items.length - MOST_CHIPS} more`));
}

/**
 * Those in trouble first.
 * @param {Api.Task[]} tasks
 */
function grouped(tasks) {
  /** @type {Map<string, {service: string, state: State, size: number}>} */
  const groups = new Map();
  for (const task of tasks) {
    const state = taskState(task);
    const key = `${task.ServiceID} ${state.text}`;
    const group = groups.get(key) ?? { service: cluster.service.get(task.ServiceID)?.Spec.Name ?? '', state, size: 0 };
    group.size += 1;
    groups.set(key, group);
  }
  return [...groups]
    .map(([key, { service, state, size }]) =>
      ({ key, name: `${service} × ${size}`, address: href('services', service), state }))
    .sort((a, b) => rank(a.state.tone) - rank(b.state.tone) || compareText(a.name, b.name));
}
