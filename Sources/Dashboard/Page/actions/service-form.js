// The form that changes the variables, replicas, limits, health check and host names of a service in one release.

import { releasesOf, stackOf } from '../cluster/objects.js';
import { settingsOf, variable, variablesOf } from '../cluster/settings.js';
import { h } from '../ui/element.js';
import { clusterctl } from '../ui/format.js';
import { throughOverride } from './override.js';
import { planChange } from './service.js';

/** @typedef {{setting: import('../cluster/settings.js').Setting, text: string}} Change */

/** @param {Api.Service} service @returns {import('./dialog.js').Action} */
export function editService(service) {
  const { Spec } = service;
  const action = throughOverride({
    title: `Edit ${Spec.Name}`,
    verb: 'Apply',
    isWide: true,
    fields: [
      ...settingsOf(Spec).map(({ key, label, example, read }) => ({
        name: key, label, value: read(Spec), isHalf: key !== 'healthcheck.test',
        input: { placeholder: `e.g. ${example}`, spellcheck: 'false' },
      })),
      {
        name: 'variables', label: 'Environment variables, one NAME=VALUE per line. Not for secrets',
        value: variablesOf(Spec).map(variableLine).join('\n'), input: { rows: 6, spellcheck: 'false', wrap: 'off' },
      },
    ],
    command: (values) => clusterctl('service', 'update', Spec.Name,
      ...changesOf(Spec, values).flatMap(({ setting, text }) => setting.options(text))),
    plan: (values) => planChange(service, (spec) => {
      for (const { setting, text } of changesOf(Spec, values)) setting.write(spec, text);
    }),
  }, service, (values) => changesOf(Spec, values).flatMap((change) => overrideOptions(change, Spec)));
  return {
    ...action,
    async plan(values) {
      const wrong = values.variables.split('\n').findIndex((line) => line.trim() && !parseVariable(line));
      if (wrong >= 0) throw new Error(`line ${wrong + 1} of the variables is not NAME=VALUE`);
      const changes = changesOf(Spec, values);
      if (!changes.length) return { view: h('p.muted', 'Change a value to see what happens. Nothing is applied yet.') };
      // The form's own errors name the field, and those of the override a line that the user has not seen.
      for (const { setting, text } of changes) setting.write(JSON.parse(JSON.stringify(Spec)), text);
      const plan = await action.plan(values);
      return { ...plan, warnings: [...plan.warnings ?? [], ...advice(service, changes)] };
    },
  };
}

/** @param {Api.ServiceSpec} spec @param {Labels} values @returns {Change[]} Only what the user has changed. */
function changesOf(spec, values) {
  const wanted = new Map(values.variables.split('\n').map(parseVariable).flatMap((pair) => (pair ? [pair] : [])));
  const names = new Set([...variablesOf(spec).map(([name]) => name), ...wanted.keys()]);
  return [
    // An input element drops line breaks.
    ...settingsOf(spec).map((setting) => ({ setting, text: values[setting.key].trim() }))
      .filter(({ setting, text }) => text.replace(/[\r\n]/g, '') !== setting.read(spec).trim().replace(/[\r\n]/g, '')),
    ...[...names]
      .map((name) => ({ setting: variable(name), text: wanted.has(name) ? `${name}=${wanted.get(name)}` : '' }))
      .filter(({ setting, text }) => text !== setting.read(spec)),
  ];
}

/** @param {Change} change @param {Api.ServiceSpec} spec @returns {[option: string, value: string][]} */
function overrideOptions({ setting: { key, aliases = [] }, text }, spec) {
  if (!text) return [key, ...aliases].map((one) => ['--reset', one]);
  if (key.startsWith('environment.')) return [['--set', `environment.${text}`]];
  const isDisabled = key === 'healthcheck.test' && spec.TaskTemplate.ContainerSpec.Healthcheck?.Test?.[0] === 'NONE';
  return isDisabled ? [['--set', `${key}=${text}`], ['--reset', 'healthcheck.disable']] : [['--set', `${key}=${text}`]];
}

/** @param {Api.Service} service @param {Change[]} changes */
function advice(service, changes) {
  const replicas = changes.find(({ setting }) => setting.key === 'deploy.replicas')?.text;
  return [
    replicas && replicas === service.Spec.Labels?.['martlet.stack.replicas']
      && `the stack already defines ${replicas} as the number of replicas, and the service was scaled since. Use Scale`,
    releasesOf(stackOf(service))[0]?.Template
      && 'if the template has a variable for this value, change that in the stack’s Settings instead. '
        + 'Other settings may depend on the variable',
  ].flatMap((text) => text || []);
}

/**
 * A value that a plain line would not preserve is written as a JSON string.
 * @param {[string, string]} pair
 */
const variableLine = ([name, value]) => `${name}=${/[\r\n]|^["\s]|\s$/.test(value) ? JSON.stringify(value) : value}`;

/** @param {string} line @returns {[name: string, value: string] | undefined} */
function parseVariable(line) {
  const [, name, value] = /^([^\s=#][^\s=]*)=(.*)$/s.exec(line.trim()) ?? [];
  if (!name) return undefined;
  try {
    return [name, value.startsWith('"') ? JSON.parse(value) : value];
  } catch {
    return undefined;
  }
}
