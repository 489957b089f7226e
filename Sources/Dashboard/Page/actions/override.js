// Actions that change the override of a stack, so that its deployments and upgrades keep the change.

import { get, path } from '../cluster/client.js';
import { stackOf } from '../cluster/objects.js';
import { clusterctl } from '../ui/format.js';
import { planCommand } from './command.js';

/** @typedef {import('./dialog.js').Action} Action */

const EXAMPLE = 'services:\n  web:\n    environment:\n      SMTP_HOST: mail.example.com';

/**
 * The name that a service of a stack has in its files.
 * @param {Api.Service} service
 */
export const keyOf = (service) => service.Spec.Name.slice(`${stackOf(service)}_`.length);

/** @param {string} stack @param {string} text @returns {Action} */
export const editOverride = (stack, text) => ({
  title: `Edit the override of ${stack}`,
  verb: 'Deploy',
  fields: [{
    name: 'text', label: 'Compose override file. An empty one also clears the values from commands', value: text,
    input: { rows: 12, spellcheck: 'false', autocapitalize: 'off', wrap: 'off', placeholder: EXAMPLE },
  }],
  command: () => clusterctl('stack', 'edit', stack, '--file', 'compose.override.yaml'),
  plan: ({ text: Input }) => planCommand(stack, { Command: 'stack edit', Input }),
});

/** @param {string} stack @param {Api.CommandValue} value @returns {Action} */
export const unsetCommandValue = (stack, { Service, Path }) => ({
  title: `Remove ${Path.join('.')} of ${Service}`,
  verb: 'Remove',
  command: () => clusterctl('stack', 'edit', stack, '--service', Service, '--unset', Path.join('.')),
  plan: () => planCommand(stack,
    { Command: 'stack edit service', Options: [`--service=${Service}`, `--unset=${Path.join('.')}`] }),
});

/**
 * Turns an action on a service into a change of its stack's override, if the managers have the source of the stack.
 * @param {Action} action Changes the service itself.
 * @param {Api.Service} service
 * @param {(values: Labels) => [option: string, value: string][]} options Those of `stack edit`.
 * @returns {Action}
 */
export function throughOverride(action, service, options) {
  const stack = stackOf(service);
  if (!stack) return action;
  const all = (/** @type {Labels} */ values) => [['--service', keyOf(service)], ...options(values)];
  let isKept = false;
  const known = get(path`/cluster/stacks/${stack}/settings`).then((/** @type {Api.StackSettings} */ settings) => {
    isKept = settings.EditableServices?.includes(service.Spec.Name) ?? false;
  }, () => {});
  return {
    ...action,
    command: (values) =>
      (isKept ? clusterctl('stack', 'edit', stack, ...all(values).flat()) : action.command?.(values) ?? ''),
    async plan(values) {
      await known;
      if (isKept) {
        const Options = all(values).map((pair) => pair.join('='));
        return planCommand(stack, { Command: 'stack edit service', Options });
      }
      const plan = await action.plan(values);
      const advice = 'change the Compose file too, or its next deployment undoes this';
      return { ...plan, warnings: [...plan.warnings ?? [], advice] };
    },
  };
}
