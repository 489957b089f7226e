// What the nodes have, what their tasks need, and what the loss of a node or a site would cause.

import { get } from '../cluster/client.js';
import { query } from '../cluster/query.js';
import { cluster, markChanged } from '../cluster/state.js';
import { href, parameter, setParameters } from '../ui/address.js';
import { h } from '../ui/element.js';
import { capitalized, compareText, count } from '../ui/format.js';
import {
  button, empty, filterField, header, link, loaded, muted, notice, preformatted, section, select, status, time,
  toolSection, warnings,
} from '../ui/parts.js';
import { table } from '../ui/table.js';
import { capacityBar, capacityLegend, CPU, extent, MEMORY } from './parts/capacity-bar.js';
import { lossDetails, lossState } from './parts/loss.js';

/** @typedef {import('./parts/capacity-bar.js').Resource} Resource */

/** The leader runs its planners once for each loss. */
const REFRESH_MS = 30000;
/** A larger cluster shows only this many nodes, and the filter finds the others. */
const MOST_NODES = 50;

/** @param {string} target @param {AbortSignal} signal */
const load = async (target, signal) => ({ ...await get(target, signal), loadedAt: Date.now() });

export function capacityView() {
  /** @type {Query<Api.Capacity & {loadedAt: number}>} */
  const capacity = query('/cluster/capacity', { on: ['capacity'], everyMs: REFRESH_MS, isExpensive: true, load });
  const { value, error } = capacity;
  const tools = [
    value && muted(['Updated ', time(value.loadedAt)]),
    button('Refresh', () => markChanged('capacity'), { key: 'r' }),
  ];
  return [
    header('Capacity', { tools }),
    value && error && notice('warning', `This report may be out of date: ${error.message}`),
    loaded(capacity, (report) => [warnings(report.Warnings), sites(report), nodes(report), advice(report.Advice)]),
  ];
}

/** @param {Api.Loss} loss */
const isOfSite = ({ Name }) => Name.startsWith('site ');

/**
 * Identifies a loss in the address. Nodes use their ID, because two can have the same name.
 * @param {Api.Loss} loss
 */
const lossKey = (loss) => (isOfSite(loss) ? loss.Name : loss.NodeIDs[0]);

/** @param {string} key */
const isSelected = (key) => parameter('loss') === key;

/** @param {string} key @param {string} name */
function selectButton(key, name) {
  const onclick = () => setParameters({ loss: isSelected(key) ? '' : key });
  return h('button.row-link', { type: 'button', onclick, 'aria-expanded': `${isSelected(key)}` }, name);
}

/** @param {Api.Capacity} report */
function sites({ Losses }) {
  const losses = Losses.filter(isOfSite).sort((a, b) => compareText(a.Name, b.Name));
  return losses.length > 0 && section('Sites', h('ul.capacity.card', losses.map((loss) => h('li', { key: loss.Name },
    h('div.title', selectButton(loss.Name, loss.Name), muted(count(loss.NodeIDs.length, 'node')),
      h('span.spread'), status(lossState(loss))),
    isSelected(loss.Name) && h('div.details', lossDetails(loss))))));
}

/** @param {Api.Capacity} report */
function nodes({ Nodes, Losses, SkippedLosses }) {
  const resource = parameter('resource') === 'cpu' ? CPU : MEMORY;
  const losses = new Map(Losses.map((loss) => [lossKey(loss), loss]));
  const selected = losses.get(parameter('loss'));
  const outcomes = selected?.Tasks ?? [];
  const leaving = new Set(outcomes.map((task) => task.Name));
  const tasks = new Map(selected && Nodes.flatMap((node) => node.Tasks).map((task) => [task.Name, task]));
  const wanted = parameter('q').toLowerCase();
  const matching = Nodes.filter(({ Name, Site = '', Tasks }) =>
    !wanted || [Name, Site, ...Tasks.map((task) => task.Name)].some((text) => text.toLowerCase().includes(wanted)));
  const rows = mostImportant(matching, losses, resource).map((node) => ({
    node, isLost: Boolean(selected?.NodeIDs.includes(node.ID)),
    arriving: outcomes.flatMap(({ Name, Node }) => (Node === node.Name && tasks.get(Name)) || []),
  }));
  const scale = Math.max(1, ...rows.map(({ node, arriving }) => extent(node, arriving, resource)));
  const tools = [
    filterField(),
    select({ 'aria-label': 'Resource', value: resource === CPU ? 'cpu' : '' }, [['', MEMORY.title], ['cpu', CPU.title]],
      (name) => setParameters({ resource: name })),
  ];
  return toolSection('Nodes', tools,
    capacityLegend(Boolean(selected)),
    matching.length > rows.length && h('p.muted', `Showing ${rows.length} of ${count(matching.length, 'node')}: `
      + 'those with a problem, then the fullest. Use the filter to find others.'),
    SkippedLosses > 0 && h('p.muted', `Losses not computed in this large cluster: ${SkippedLosses}.`),
    rows.length ? h('ul.capacity.card', rows.map(({ node, ...row }) =>
      nodeRow(node, losses.get(node.ID), resource, capacityBar(node, { ...row, resource, scale, leaving }))))
      : empty('Nothing matches the filter.'));
}

/**
 * The nodes to draw, sorted by name, so that they keep their places when their load changes.
 * @param {Api.NodeCapacity[]} all
 * @param {Map<string, Api.Loss>} losses
 * @param {Resource} resource
 */
function mostImportant(all, losses, { amount }) {
  const selected = parameter('loss');
  /** @param {Api.NodeCapacity} node */
  const fullness = ({ Needed, Others, Size }) => (amount(Needed) + amount(Others)) / (amount(Size) || Infinity);
  /** @param {Api.NodeCapacity} node */
  const hasProblem = ({ ID, Conditions }) => {
    const loss = losses.get(ID);
    return Conditions.length > 0 || (loss !== undefined && lossState(loss).tone !== 'good');
  };
  return [...all]
    .sort((a, b) => Number(b.ID === selected) - Number(a.ID === selected)
      || Number(hasProblem(b)) - Number(hasProblem(a)) || fullness(b) - fullness(a))
    .slice(0, MOST_NODES).sort((a, b) => compareText(a.Name, b.Name));
}

/** @param {Api.NodeCapacity} node @param {Api.Loss | undefined} loss @param {Resource} resource @param {Child} bar */
function nodeRow(node, loss, resource, bar) {
  const { amount, text } = resource;
  const { ID, Name, Site, Unavailability, Conditions, Size, Needed, Used, Reserved, Others } = node;
  const unmeasured = node.Tasks.filter((task) => !task.Needed).length;
  const isOverloaded = amount(Size) > 0 && amount(Needed) + amount(Others) > amount(Size);
  return h('li', { key: ID },
    h('div.title', selectButton(ID, Name), Site && muted(`site ${Site}`),
      Unavailability && status({ tone: 'idle', text: Unavailability }),
      isOverloaded && status({ tone: 'bad', text: 'overloaded' }),
      h('span.spread'), loss && status(lossState(loss))),
    Conditions.map((message) => notice('bad', capitalized(message))),
    bar,
    h('p.amounts', h('span', `${text(Needed)} of ${text(Size)} needed`), muted(`used ${text(Used)}`),
      muted(`reserved ${text(Reserved)}`), muted(`other programs ${text(Others)}`),
      unmeasured > 0 && muted(`${count(unmeasured, 'task')} not measured yet`)),
    isSelected(ID) && h('div.details',
      loss ? lossDetails(loss) : h('p.muted', 'The loss of this node was not computed.'),
      node.Tasks.length > 0 && [h('h3', `Tasks on ${Name}`), taskTable(node, resource)],
      h('div', link(href('nodes', ID), `Open ${Name}`))));
}

/** @param {Api.NodeCapacity} node @param {Resource} resource */
function taskTable({ Name, Tasks }, { amount, text }) {
  /** @param {Api.TaskCapacity} task */
  const name = (task) => {
    const service = cluster.service.get(task.ServiceID);
    return service ? link(href('services', service.Spec.Name), task.Name) : task.Name;
  };
  return table({
    name: `Tasks on ${Name}`, rows: Tasks, key: (task) => task.Name, whenEmpty: '',
    columns: [
      { title: 'Task', class: 'wrap', sort: (task) => task.Name, cell: name },
      { title: 'Data', width: 10, cell: (task) => task.HasData && 'On this node' },
      {
        title: 'Required', width: 8, class: 'number',
        sort: (task) => amount(task.Needed), cell: (task) => text(task.Needed),
      },
    ],
  });
}

/** @param {Api.Advice[]} list */
function advice(list) {
  return list.length > 0 && section('Limits and reservations',
    h('ul.capacity.card', list.map(({ Service, Reason, ComposeLines }) => h('li',
      h('div', h('a.row-link', { href: href('services', Service) }, Service)),
      h('p', capitalized(Reason)),
      preformatted(ComposeLines.join('\n'))))));
}
