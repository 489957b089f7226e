// Actions on a stack.

import { path, post } from '../cluster/client.js';
import { releasesOf } from '../cluster/objects.js';
import { h } from '../ui/element.js';
import { clusterctl, quoted } from '../ui/format.js';
import { differenceList, planList, stepList } from './plan.js';
import { releaseProgress } from './progress.js';

/** @typedef {import('./dialog.js').Action} Action */

const OUTCOMES =
  { create: 'is created', update: 'changes', remove: 'is removed', keep: 'is not in the file, and is kept' };

/**
 * The releases that a stack can return to, the newest first.
 * @param {string} stack
 */
export const rollbackTargets = (stack) => releasesOf(stack).slice(1).filter(({ State }) => State === 'done');

/** @param {string} stack @param {number} [number] @returns {Action} */
export const rollBackStack = (stack, number) => ({
  title: `Roll back ${stack}`,
  verb: 'Roll back',
  fields: [{
    name: 'to', label: 'To release', value: number?.toString(),
    options: rollbackTargets(stack).map((release) => [`${release.Number}`, `${release.Number}: ${release.Reason}`]),
  }],
  command: ({ to }) => clusterctl('stack', 'rollback', stack, '--to', to),
  async plan({ to }) {
    /** @type {Api.StackPlan} */
    const { Errors, Hazards, Warnings, Changes = [] } =
      await post(path`/cluster/stacks/${stack}/rollback/plan?to=${to}`);
    if (Errors?.length) throw new Error(Errors.map((error) => error.Message).join('\n'));
    return {
      hazards: Hazards,
      view: [changeList(Changes), h('p.muted', 'No data is restored, and finished jobs do not run again.')],
      warnings: Warnings?.map((warning) => warning.Message),
      apply: () => startRelease(path`/cluster/stacks/${stack}/rollback?to=${to}`),
    };
  },
});

/**
 * @param {string} stack
 * @param {Api.StackPlan} plan
 * @param {boolean} prunes
 * @param {Labels} variables
 * @returns {Action}
 */
export const deployStack = (stack, plan, prunes, variables) => ({
  title: `Deploy ${stack}`,
  verb: 'Deploy',
  command: () => [
    ...Object.entries(variables).map(([name, value]) => `${name}=${quoted(value)}`),
    clusterctl('stack', 'deploy', stack, '-c', 'compose.yaml', prunes && '--prune'),
  ].join(' '),
  plan: async () => ({
    hazards: plan.Hazards,
    view: changeList(plan.Changes ?? []),
    warnings: plan.Warnings?.map((warning) => warning.Message),
    apply: () => startRelease(path`/cluster/stacks/${stack}/releases`, plan.Release),
  }),
});

/** @param {string} route @param {unknown} [body] */
export async function startRelease(route, body) {
  /** @type {Api.ReleaseProgress} */
  const { Release } = await post(route, body);
  return () => releaseProgress(Release);
}

/** @param {Api.StackChange[]} changes */
export function changeList(changes) {
  if (!changes.length) return h('p', 'No changes.');
  return planList(changes.map((change) => ({
    action: change.Action,
    subject: `${change.Kind} ${change.Name}`,
    text: OUTCOMES[change.Action],
    details: [differenceList(change.Differences ?? []), stepList(change.Steps ?? [])],
  })));
}
