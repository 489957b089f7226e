// What the loss of a node or a site would cause.

import { href } from '../../ui/address.js';
import { h } from '../../ui/element.js';
import { count } from '../../ui/format.js';
import { facts, link, notice, status } from '../../ui/parts.js';
import { table } from '../../ui/table.js';

const MOST_NAMES = 20;

/**
 * The worst consequence.
 * @param {Api.Loss} loss
 * @returns {State}
 */
export function lossState({ LosesQuorum, ServicesDown, RoutesDown, Tasks, Overloads }) {
  /** @param {Tone} tone @param {string} text */
  const state = (tone, text) => ({ tone, text: `if lost: ${text}` });
  const unplaced = Tasks.filter((task) => !task.Node);
  if (LosesQuorum) return state('bad', 'no quorum');
  if (ServicesDown.length) return state('bad', `${count(ServicesDown.length, 'service')} down`);
  if (RoutesDown.length) return state('bad', `${count(RoutesDown.length, 'route')} down`);
  if (Overloads.length || Tasks.some(({ Fate }) => Fate === 'no-capacity')) return state('warning', 'tasks do not fit');
  if (unplaced.length) return state('warning', `${count(unplaced.length, 'task')} not replaced`);
  return state('good', Tasks.length ? 'tasks fit elsewhere' : 'no task has to move');
}

/** @param {Api.Loss} loss */
export function lossDetails({ Name, LosesQuorum, ServicesDown, RoutesDown, Tasks, Overloads }) {
  return [
    h('h3', `If ${Name} is lost`),
    LosesQuorum && notice('bad', 'No majority of managers remains, so no task is replaced.'),
    Overloads.slice(0, MOST_NAMES).map((text) => notice('warning', text)),
    Overloads.length > MOST_NAMES && h('p.muted', `and ${Overloads.length - MOST_NAMES} more overloaded nodes`),
    facts([
      ['Services that go down', names(ServicesDown, (name) => link(href('services', name), name))],
      ['Routes that go down', names(RoutesDown, (name) => name)],
    ]),
    Tasks.length > 0 && table({
      name: `Tasks after the loss of ${Name}`, rows: Tasks, key: (task) => task.Name, whenEmpty: '',
      columns: [
        { title: 'Task', width: 14, class: 'wrap', sort: (task) => task.Name, cell: (task) => task.Name },
        { title: 'Outcome', class: 'wrap', sort: (task) => task.Fate, cell: (task) => status(fate(task)) },
      ],
    }),
  ];
}

/** @param {string[]} all @param {(name: string) => Child} view */
function names(all, view) {
  if (!all.length) return 'None';
  return [
    all.slice(0, MOST_NAMES).map((name, index) => [index > 0 && ', ', view(name)]),
    all.length > MOST_NAMES && ` and ${all.length - MOST_NAMES} more`,
  ];
}

/** @param {Api.TaskOutcome} task @returns {State} */
function fate({ Fate, Node, Reason }) {
  if (Node) return { tone: 'good', text: `${Fate === 'fails-over' ? 'fails over' : 'moves'} to ${Node}` };
  const text = Fate === 'no-capacity' ? 'does not fit' : 'is not replaced';
  return { tone: 'bad', text: Reason ? `${text}: ${Reason}` : text };
}
