// Why is it not running? Everything that the cluster knows about a task's trouble, in one place.

import { path } from '../../cluster/client.js';
import {
  hasEnded, isJob, serviceState, startingTask, taskName, taskState, troubledTasks,
} from '../../cluster/objects.js';
import { query } from '../../cluster/query.js';
import { cluster } from '../../cluster/state.js';
import { coloured } from '../../logs/ansi.js';
import { lastLines } from '../../logs/feed.js';
import { href } from '../../ui/address.js';
import { h } from '../../ui/element.js';
import { capitalized, count } from '../../ui/format.js';
import { link, loaded, muted, preformatted, time } from '../../ui/parts.js';
import { nodeLink } from './task-table.js';

/** @type {Record<number, string>} */
const EXIT_CODES = {
  0: 'the command exited normally', 126: 'the command cannot be executed', 127: 'the command was not found',
  137: 'killed by SIGKILL', 139: 'segmentation fault', 143: 'stopped by SIGTERM',
};

/** @param {number} code */
export const exitText = (code) => `Exit code ${code}${EXIT_CODES[code] ? `: ${EXIT_CODES[code]}` : ''}`;

/** @param {string} taskID @returns {Query<Api.TaskDetail>} */
export const taskDetail = (taskID) => query(path`/tasks/${taskID}`, { on: ['task'] });

/**
 * Nothing if the service is well.
 * @param {Api.Service} service
 */
export function serviceDiagnosis(service) {
  const { tone } = serviceState(service);
  if (tone === 'good' || tone === 'idle') return null;
  const update = service.UpdateStatus;
  const run = service.JobRuns?.find(({ State }) => State !== 'skipped');
  const notes = [update?.State.endsWith('paused') && update.Message, ...(service.ServiceStatus.VolumeWaits ?? [])];
  const troubled = troubledTasks(service).filter((task) => !isJob(service) || !hasEnded(task));
  const task = cluster.task.get(run?.State === 'failed' ? run.TaskID : (troubled[0] ?? startingTask(service))?.ID);
  if (!task && !notes.some(Boolean)) return null;
  return panel(update?.AwaitsPromotion ? 'Waiting for you' : 'Why is it not running?', tone,
    notes.map((note) => note && note !== task?.Err && h('p', capitalized(note))),
    task && findings(task),
    troubled.length > 1 && h('p.muted', `${count(troubled.length, 'replica')} have a problem. This is the first.`));
}

/**
 * Nothing if the task is well.
 * @param {Api.Task} task
 */
export function taskDiagnosis(task) {
  return Boolean(task.Err || task.Unhealthy || task.Reason)
    && panel('Why is it not running?', taskState(task).tone, findings(task));
}

/** @param {string} title @param {Tone} tone @param {Children} content */
const panel = (title, tone, ...content) => h('section.diagnosis.card', { class: tone }, h('h2', title), content);

/** @param {Api.Task} task */
function findings(task) {
  const status = taskDetail(task.ID).value?.Status;
  const hasRun = task.State !== 'rejected' && (hasEnded(task) || task.Unhealthy);
  return [
    h('p.reason',
      task.Err ?? (task.Unhealthy ? 'The health check fails' : task.Reason ?? 'It exited, and is restarted')),
    h('p.muted',
      link(href('tasks', task.ID), taskName(task)), task.NodeID && [' on ', nodeLink(task.NodeID)],
      ', ', time(task.Since),
      hasEnded(task) && hasRun && task.ExitCode !== undefined && `. ${exitText(task.ExitCode)}`),
    status?.FailedCheck && (task.Err || task.Unhealthy) && [h('h3', 'Health check'), preformatted(status.FailedCheck)],
    hasRun && [h('h3', 'Last lines of its log'), loaded(lastLines(task.ID), (lines) => (lines.length
      ? preformatted(lines.map(({ text }) => [coloured(text), '\n'])) : h('p.muted', 'Its log is empty.')))],
    task.State === 'failed' && h('p', link(href('tasks', task.ID, 'failure'), 'Its memory, and what changed before')),
    task.State === 'pending' && placement(task),
  ];
}

/** @param {Api.Task} task */
function placement(task) {
  /** @type {Query<Api.Placement>} */
  const report = query(path`/cluster/explain/${task.ID}`, { on: ['node'] });
  return loaded(report, ({ Nodes }) => Nodes.length > 0 && [
    h('h3', 'What each node lacks'),
    h('ul.rows', Nodes.map(({ NodeID, Reasons }) => h('li', nodeLink(NodeID), muted(Reasons.join('; ') || 'fits')))),
  ]);
}
