// A table of tasks, as a service and a node show it.

import { hasFailed, isLive, nodeName, rank, taskName, taskState } from '../../cluster/objects.js';
import { query } from '../../cluster/query.js';
import { cluster } from '../../cluster/state.js';
import { href, parameter, setParameters } from '../../ui/address.js';
import { h } from '../../ui/element.js';
import { button, link, loading, status, time } from '../../ui/parts.js';
import { table } from '../../ui/table.js';

/** @param {string | undefined} id */
export const nodeLink = (id) => (id && cluster.node.get(id) ? link(href('nodes', id), nodeName(id)) : nodeName(id));

/**
 * A failed task opens with the view of its failure.
 * @param {Api.Task} task
 */
const taskLink = (task) =>
  link(hasFailed(task) ? href('tasks', task.ID, 'failure') : href('tasks', task.ID), taskName(task));

/** @param {Api.Service | undefined} service Whether its tasks report their state, such as a role and a lag. */
export const hasReports = (service) => Boolean(service?.Spec.Labels?.['martlet.report']);

/**
 * A column for the reports of tasks, if one of their services has a report command.
 * @param {Api.Task[]} tasks
 */
function reportColumns(tasks) {
  if (!tasks.some(({ ServiceID }) => hasReports(cluster.service.get(ServiceID)))) return [];
  /** @type {Query<Api.TaskReport[]>} */
  const { value = [], error } = query('/cluster/reports', { on: ['task'] });
  const reports = new Map(value.map((report) => [report.ID, report]));
  /** @param {Api.Task} task */
  const cell = (task) => {
    const report = reports.get(task.ID);
    if (!report) return '';
    // The query keeps its last response while the cluster cannot be reached.
    const failure = error?.message ?? report.Failure;
    if (failure) return status({ tone: 'warning', text: `no report: ${failure}` });
    if (!report.Problems.length) return report.Note ?? '';
    return status({ tone: 'warning', text: [...report.Problems, report.Note].filter(Boolean).join('; ') });
  };
  return [{ title: 'Report', class: 'wrap', cell }];
}

/**
 * The tasks that run or are about to, and on request those that have ended.
 * @param {Api.Task[]} tasks
 */
export function taskSection(tasks, title = 'Tasks') {
  const live = tasks.filter(isLive);
  const showsAll = parameter('tasks') === 'all';
  const toggle = () => setParameters({ tasks: showsAll ? '' : 'all' });
  return h('section', { key: title },
    h('div.heading', h('h2', title), live.length < tasks.length
      && button(showsAll ? 'Hide stopped tasks' : `Show ${tasks.length - live.length} stopped`, toggle, { key: 'e' })),
    !cluster.hasTasks ? loading() : table({
      name: title, rows: showsAll ? tasks : live, key: ({ ID }) => ID, whenEmpty: 'No tasks are running.',
      columns: [
        { title: 'Task', width: 14, sort: taskName, cell: taskLink },
        {
          title: 'State', width: 9, sort: (task) => -rank(taskState(task).tone),
          cell: (task) => status(taskState(task)),
        },
        { title: 'Node', width: 10, sort: (task) => nodeName(task.NodeID), cell: (task) => nodeLink(task.NodeID) },
        {
          title: 'Since', width: 8, class: 'minor', sort: ({ Since }) => Date.parse(Since),
          cell: ({ Since }) => time(Since),
        },
        ...reportColumns(live),
        { title: 'Reason', class: 'minor wrap', cell: (task) => task.Err ?? task.Reason },
      ],
    }));
}
