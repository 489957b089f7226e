// Actions on the variables and the domains of a stack.

import { servicesOf } from '../cluster/objects.js';

import { clusterctl } from '../ui/format.js';
import { planCommand } from './command.js';
import { keyOf, throughOverride } from './override.js';
import { planList } from './plan.js';
import { planChange } from './service.js';

/** @typedef {import('./dialog.js').Action} Action */

/**
 * @param {string} stack
 * @param {Record<string, Api.Variable>} present
 * @param {string} [text] The lines to begin with.
 * @returns {Action}
 */
export const setVariables = (stack, present, text = '') => ({
  title: `Set variables of ${stack}`,
  verb: 'Set',
  fields: [
    {
      name: 'text', label: 'NAME=VALUE in each line, or a whole .env file', value: text,
        input: { rows: 8, spellcheck: 'false' },
    },
    { name: 'kind', label: 'New variables are', options: [['', 'Plain'], ['secret', 'Secret']] },
    {
      name: 'service', label: 'Give them to',
      options: [['', 'The services whose files read them'],
        ...servicesOf(stack).map((one) => /** @type {[string, string]} */ ([keyOf(one), one.Spec.Name]))],
    },
  ],
  command: ({ kind, service }) => clusterctl('stack', 'env', 'set', stack, '--env-file', '.env', kind && '--secret',
    kind && '--as-variable', service && '--service', service),
  async plan({ text: Input, kind, service }) {
    const names = [...Input.matchAll(/^\s*(?:export\s+)?(\w+)\s*=/gm)].map(([, name]) => name);
    if (!names.length) return { view: undefined };
    const Options = [kind && '--secret', kind && '--as-variable', service && `--service=${service}`];
    const plan = await planCommand(stack, { Command: 'stack env set', Options, Input });
    return {
      ...plan,
      view: [planList(names.map((subject) => ({
        action: present[subject] ? 'update' : 'create', subject, text: present[subject] ? 'is replaced' : 'is added',
      }))), plan.view],
      warnings: names.filter((name) => present[name]?.Secret)
        .map((name) => `data that was created with the previous ${name} may need that value`),
    };
  },
});

/**
 * Names the variables whose changes the tasks do not have yet; undefined for none.
 * @param {Api.StackSettings | undefined} settings
 */
export function pendingText(settings) {
  const statuses = settings?.VariableStatuses ?? {};
  const names = Object.keys(statuses).filter((name) => statuses[name] === 'pending').sort();
  return names.length ? `The tasks do not have the change of ${names.join(', ')} yet.` : undefined;
}

/** @param {string} stack @returns {Action} */
export const applyVariables = (stack) => ({
  title: `Apply the variables of ${stack}`,
  verb: 'Apply',
  command: () => clusterctl('stack', 'env', 'set', stack, '--apply'),
  plan: () => planCommand(stack, { Command: 'stack env set', Options: ['--apply'], Input: '' }),
});

/** @param {string} stack @param {string} name @param {Api.Variable} variable @returns {Action} */
export const unsetVariable = (stack, name, { Secret }) => ({
  title: `Remove the variable ${name}`,
  verb: 'Remove',
  isDestructive: true,
  command: () => clusterctl('stack', 'env', 'unset', stack, name),
  async plan() {
    const plan = await planCommand(stack, { Command: 'stack env unset', Arguments: [name] });
    return {
      ...plan,
      view: [planList([{ action: 'remove', subject: name, text: 'is removed' }]), plan.view],
      warnings: Secret ? [`its value is lost, and the data may need it. A template generates another ${name}`] : [],
    };
  },
});

/**
 * Changes the variable that a host comes from, or else the label of its service.
 * @param {string} stack
 * @param {Api.Service} service
 * @param {string} host
 * @param {Record<string, Api.Variable>} variables
 * @returns {Action}
 */
export function changeDomain(stack, service, host, variables) {
  const name = Object.keys(variables).find((key) => `.${host}`.endsWith(`.${variables[key].Value.toLowerCase()}`)
    && variables[key].Value.includes('.'));
  const pattern = new RegExp(`(?<![\\w.-])${host.replace(/[.*]/g, '\\$&')}(?![\\w.-])`, 'g');
  const changedLabels = (/** @type {string} */ domain) => Object.entries(service.Spec.Labels ?? {})
    .filter(([key, value]) => /^(martlet\.route|traefik\.)/.test(key) && value.match(pattern))
    .map(([key, value]) => [key, value.replace(pattern, domain)]);
  const checked = (/** @type {string} */ domain) => {
    if (!/^[\w*-]+(\.[\w-]+)+$/.test(domain)) throw new Error('enter a host name such as app.example.com');
    return domain;
  };
  const form = {
    title: `Change the domain ${host}`,
    verb: 'Change',
    fields: [{ name: 'domain', label: 'Domain', value: name ? variables[name].Value : host,
      input: { required: true } }],
  };
  if (name) {
    return {
      ...form,
      command: ({ domain }) => clusterctl('stack', 'env', 'set', stack, `${name}=${domain}`),
      async plan({ domain }) {
        const plan = await planCommand(stack, { Command: 'stack env set', Input: `${name}=${checked(domain)}` });
        const change = planList([{ action: 'update', subject: name, text: `becomes ${domain}` }]);
        return { ...plan, view: [change, plan.view] };
      },
    };
  }
  const action = throughOverride({
    ...form,
    command: ({ domain }) => clusterctl('service', 'update', service.Spec.Name,
      ...changedLabels(domain).flatMap((pair) => ['--label-add', pair.join('=')])),
    plan: ({ domain }) => planChange(service, (spec) => {
      Object.assign(spec.Labels ?? {}, Object.fromEntries(changedLabels(domain)));
    }),
  }, service, ({ domain }) => changedLabels(domain).map((pair) => ['--label', pair.join('=')]));
  return { ...action, plan: async ({ domain }) => action.plan({ domain: checked(domain) }) };
}
