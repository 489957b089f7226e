// The progress of actions, from the page's copy of the cluster.

import { path } from '../cluster/client.js';
import {
  isLive, isUnderWay, isWanted, nodeName, rank, servicesOf, serviceState, startingTask, taskName, tasksOf, taskState,
  troubledTasks,
} from '../cluster/objects.js';
import { query } from '../cluster/query.js';
import { cluster } from '../cluster/state.js';
import { href } from '../ui/address.js';
import { h } from '../ui/element.js';
import { link, meter, muted, notice, preformatted, status } from '../ui/parts.js';

/** @typedef {import('./dialog.js').Progress} Progress */

const MOST_TASKS = 12;

/**
 * Tasks with their states, those in trouble first.
 * @param {Api.Task[]} tasks
 */
export function taskList(tasks) {
  const shown = [...tasks].sort((a, b) => rank(taskState(a).tone) - rank(taskState(b).tone)).slice(0, MOST_TASKS);
  return h('ul.rows',
    tasks.filter((task) => shown.includes(task)).map((task) => h('li', { key: task.ID },
      link(href('tasks', task.ID), taskName(task)), muted(task.Err ?? task.Reason ?? nodeName(task.NodeID)),
      status(taskState(task)))),
    tasks.length > MOST_TASKS && h('li.muted', `and ${tasks.length - MOST_TASKS} more`));
}

/**
 * @param {Api.Service} before The service as it was before the change.
 * @param {{replacesTasks: boolean, isRollback?: boolean}} change
 * @returns {Progress}
 */
export function serviceProgress(before, { replacesTasks, isRollback }) {
  const service = cluster.service.get(before.ID);
  if (!service) return { tone: 'bad', text: 'the service was removed' };
  const { RunningTasks: running, DesiredTasks: desired } = service.ServiceStatus;
  const live = tasksOf(service).filter(isLive);
  const view = [meter(running, desired), taskList([...new Set([...troubledTasks(service), ...live])])];
  const update = service.UpdateStatus?.StartedAt === before.UpdateStatus?.StartedAt ? undefined : service.UpdateStatus;
  if (update?.AwaitsPromotion) return { tone: 'warning', text: 'the canaries run, and wait to be promoted', view };
  if (update?.State.endsWith('paused') || (update?.State.startsWith('rollback') && !isRollback)) {
    return { tone: 'bad', text: update.Message ?? 'the update has failed', view };
  }
  const isDone = service.Version.Index > before.Version.Index && running === desired && live.every(isWanted)
    && (!replacesTasks || update?.State.endsWith('completed'));
  const text = `${running} of ${desired} running`;
  if (isDone) return { tone: 'good', text: `done: ${text}`, view };
  return { tone: 'busy', text: `${serviceState(service).text.replace('running', 'in progress')}: ${text}`, view };
}

/** @param {Api.Release} begun @returns {Progress} */
export function releaseProgress(begun) {
  const release = cluster.release.get(begun.ID) ?? begun;
  /** @type {Query<Api.ReleaseProgress>} */
  const report = query(path`/cluster/stacks/${release.Stack}/releases/${release.Number}`,
    { on: ['release'], everyMs: isUnderWay(release) ? 500 : Infinity });
  const steps = report.value?.Lines.map((line) => line.Text).join('\n');
  const [cause, ...details] = (release.Failure ?? '').split('\n');
  const view = [
    cause && notice('bad', `Release ${release.Number} failed: ${cause}`),
    details.length > 0 && preformatted(details.join('\n')),
    h('ul.rows', servicesOf(release.Stack).map((service) => h('li', { key: service.ID },
      link(href('services', service.Spec.Name), service.Spec.Name), muted(startingTask(service)?.Reason),
      status(serviceState(service))))),
    steps && preformatted(steps),
  ];
  const name = `release ${release.Number}`;
  if (isUnderWay(release)) return { tone: 'busy', text: `deploying ${name}`, view };
  if (release.State === 'done') return { tone: 'good', text: `done: ${name} runs`, view };
  if (release.State === 'replaced') return { tone: 'warning', text: `a later release replaced ${name}`, view };
  return { tone: 'bad', text: `${name} has failed${release.Successor ? ', and is rolled back' : ''}`, view };
}
