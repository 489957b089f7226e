// A node as a box to scale with its size, filled with its tasks to scale with their need.

import { h } from '../../ui/element.js';
import { bytes, UNKNOWN } from '../../ui/format.js';

/**
 * @typedef {object} Resource
 * @property {string} title
 * @property {(size: Api.ComputeSize | undefined) => number} amount 0 for an unknown size.
 * @property {(size: Api.ComputeSize | undefined) => string} text
 */

/** The smaller tasks of a node with more than this share one block. */
const MOST_BLOCKS = 40;
/** A block below this share of the picture's width is too narrow for a name. */
const LEAST_NAMED_SHARE = 0.03;

/** @type {Resource} */
export const MEMORY = {
  title: 'Memory', amount: (size) => size?.MemoryBytes ?? 0, text: (size) => bytes(size?.MemoryBytes),
};

/** @type {Resource} */
export const CPU = {
  title: 'CPU', amount: (size) => size?.MilliCPUs ?? 0,
  text: (size) => (size ? `${size.MilliCPUs / 1000} CPU${size.MilliCPUs === 1000 ? '' : 's'}` : UNKNOWN),
};

/** @param {Api.TaskCapacity[]} tasks @param {Resource} resource */
const totalNeed = (tasks, { amount }) => tasks.reduce((sum, task) => sum + amount(task.Needed), 0);

/**
 * The amount that the bar of a node covers. It exceeds the size of an overloaded node.
 * @param {Api.NodeCapacity} node
 * @param {Api.TaskCapacity[]} arriving
 * @param {Resource} resource
 */
export function extent({ Size, Needed, Others, Used, Reserved }, arriving, resource) {
  const { amount } = resource;
  const filled = amount(Needed) + amount(Others) + totalNeed(arriving, resource);
  return Math.max(amount(Size), filled, amount(Used), amount(Reserved));
}

/**
 * Screen readers skip the bar, because the page also has its content as text.
 * @param {Api.NodeCapacity} node
 * @param {object} options
 * @param {Resource} options.resource
 * @param {number} options.scale The amount that fills the picture's width.
 * @param {Api.TaskCapacity[]} options.arriving The tasks that the selected loss moves to this node.
 * @param {Set<string>} options.leaving The names of the tasks that it stops or displaces.
 * @param {boolean} options.isLost Whether the node is part of that loss, so that all of its tasks stop.
 */
export function capacityBar(node, { resource, scale, arriving, leaving, isLost }) {
  const { amount, text } = resource;
  const width = (/** @type {number} */ value) => ({ width: `${100 * value / scale}%` });
  /** @param {string} kind @param {number} value @param {string} name @param {string} title */
  const block = (kind, value, name, title) => value > 0
    && h('div.block', { class: kind, style: width(value), title }, value / scale >= LEAST_NAMED_SHARE && name);
  /** @param {Api.TaskCapacity[]} tasks @param {number} total @param {string} kind */
  const blocks = (tasks, total, kind) => {
    const shown = [...tasks].sort((a, b) => amount(b.Needed) - amount(a.Needed)).slice(0, MOST_BLOCKS);
    const rest = shown.length ? 'more tasks' : 'tasks';
    return [
      shown.map(({ Name, Needed, HasData }) => block(
        [kind, HasData && 'data', !kind && (isLost || leaving.has(Name)) && 'leaving'].filter(Boolean).join(' '),
        amount(Needed), Name, `${Name} needs ${text(Needed)}${HasData ? ' and has data on its node' : ''}`)),
      block(kind, total - totalNeed(shown, resource), rest, rest),
    ];
  };
  return h('div.capacity-bar', { 'aria-hidden': 'true' },
    h('div.blocks',
      blocks(node.Tasks, amount(node.Needed), ''),
      block('others', amount(node.Others), '', `Other programs use ${text(node.Others)}`),
      blocks(arriving, totalNeed(arriving, resource), 'arriving'),
      h('div.size', { style: width(amount(node.Size)) })),
    h('div.used', { style: width(amount(node.Used)) }),
    h('div.reserved', { style: width(amount(node.Reserved)) }));
}

/** @param {boolean} hasLoss Whether a loss is selected. */
export function capacityLegend(hasLoss) {
  /** @param {string} kind @param {string} label */
  const entry = (kind, label) => h('li', h('span', { class: kind }), label);
  return h('ul.capacity-legend',
    entry('size', 'Size'), entry('block', 'Required by a task'), entry('block data', 'Task with data'),
    entry('block others', 'Other programs'), entry('used', 'Used by tasks'), entry('reserved', 'Reserved'),
    hasLoss && [entry('block leaving', 'Stops here'), entry('block arriving', 'Moves here')]);
}
