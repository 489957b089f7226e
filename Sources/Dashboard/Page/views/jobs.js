// Jobs and their runs.

import { actionButton } from '../actions/dialog.js';
import { runJob } from '../actions/job.js';
import { jobs } from '../cluster/lists.js';
import { isJob, runState, serviceState } from '../cluster/objects.js';
import { may, maySome } from '../cluster/rights.js';
import { cluster } from '../cluster/state.js';
import { href } from '../ui/address.js';
import { duration, pairs } from '../ui/format.js';
import { filterField, header, link, status, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

export function jobsView() {
  const summaries = new Map(jobs().value?.map((job) => [job.ID, job]));
  return [header('Jobs', { tools: filterField() }), table({
    name: 'Jobs', rows: cluster.service.all().filter(isJob), key: ({ ID }) => ID, text: ({ Spec }) => Spec.Name,
    whenEmpty: 'There are no jobs. A job is a service whose tasks run to completion, on demand or on a cron schedule.',
    columns: [
      { title: 'Job', cell: ({ Spec }) => link(href('services', Spec.Name), Spec.Name) },
      { title: 'Last run', width: 10, cell: (job) => status(serviceState(job)) },
      { title: 'Started', class: 'minor', cell: ({ JobRuns }) => time(JobRuns?.[0]?.StartedAt) },
      { title: 'Schedule', class: 'minor', cell: ({ ID }) => summaries.get(ID)?.Schedule },
      { title: 'Next run', class: 'minor', cell: ({ ID }) => time(summaries.get(ID)?.NextRun) },
      maySome('write', 'service') && {
        title: 'Action', width: 6, class: 'number',
        cell: (job) => may('write', 'service', job.Spec.Labels) && actionButton('Run', () => runJob(job)),
      },
    ],
  })];
}

/** @param {Api.JobRun[]} runs */
export function runTable(runs) {
  /** @param {Api.JobRun} run */
  const length = ({ StartedAt, EndedAt }) =>
    duration(Math.max(0, (EndedAt ? Date.parse(EndedAt) : Date.now()) - Date.parse(StartedAt)) / 1000);
  return table({
    name: 'Runs', rows: runs, key: (run) => `${run.Number} ${run.StartedAt}`, whenEmpty: 'This job has not run yet.',
    columns: [
      {
        title: 'Run', width: 5,
        cell: (run) => (run.TaskID ? link(href('tasks', run.TaskID), `#${run.Number}`) : `#${run.Number}`),
      },
      { title: 'State', width: 9, cell: (run) => status(runState(run)) },
      { title: 'Started', width: 8, cell: (run) => time(run.StartedAt) },
      { title: 'Duration', width: 6, class: 'minor', cell: length },
      { title: 'Cause', width: 7, class: 'minor', cell: (run) => run.Cause },
      { title: 'Details', class: 'minor wrap', cell: (run) => [...pairs(run.Parameters), run.Message].join(' ') },
    ],
  });
}
