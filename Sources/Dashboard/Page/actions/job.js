// Starting a run of a job.

import { path, post } from '../cluster/client.js';
import { imageOf, isLive, runState, tasksOf } from '../cluster/objects.js';
import { cluster } from '../cluster/state.js';
import { href } from '../ui/address.js';
import { h } from '../ui/element.js';
import { clusterctl, pairs } from '../ui/format.js';
import { link } from '../ui/parts.js';
import { planList } from './plan.js';
import { taskList } from './progress.js';

/** @param {Api.Service} job @returns {import('./dialog.js').Action} */
export function runJob(job) {
  const declared = job.Spec.Labels?.['martlet.job.parameters']?.split(',').filter(Boolean) ?? [];
  const given = (/** @type {Labels} */ values) =>
    Object.fromEntries(Object.entries(values).filter(([, value]) => value));
  // With a key, repeating the request after a lost answer starts no second run.
  const Key = crypto.getRandomValues(new Uint32Array(4)).join('-');
  return {
    title: `Run ${job.Spec.Name}`,
    verb: 'Run',
    fields: declared.map((word) => ({
      name: word.replace('?', '').trim(), label: word.replace('?', ' (optional)'),
      input: { required: !word.includes('?') },
    })),
    command: (values) => clusterctl('job', 'run', job.Spec.Name, ...pairs(given(values))),
    plan: async (values) => ({
      view: planList([{ action: 'create', subject: 'A run', text: `starts now with the image ${imageOf(job.Spec)}` }]),
      async apply() {
        /** @type {Api.JobRun} */
        const run = await post(path`/cluster/jobs/${job.ID}/runs`, { Parameters: given(values), Key });
        return () => runProgress(job, run);
      },
    }),
  };
}

/** @param {Api.Service} job @param {Api.JobRun} begun @returns {import('./dialog.js').Progress} */
function runProgress(job, begun) {
  const run = cluster.service.get(job.ID)?.JobRuns?.find(({ Number }) => Number === begun.Number) ?? begun;
  const view = [
    run.Message && h('p', run.Message),
    taskList(tasksOf(job).filter(isLive)),
    h('p', link(href('services', job.Spec.Name, 'logs'), 'Show the logs')),
  ];
  if (run.State === 'complete') return { tone: 'good', text: `done: run ${run.Number} has completed`, view };
  return { tone: runState(run).tone, text: `run ${run.Number}: ${run.State}`, view };
}
