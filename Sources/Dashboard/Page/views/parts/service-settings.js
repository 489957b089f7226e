// The settings of a service, in the words and units of a Compose file.

import { actionButton } from '../../actions/dialog.js';
import { editService } from '../../actions/service-form.js';
import { path } from '../../cluster/client.js';
import { query } from '../../cluster/query.js';
import { may } from '../../cluster/rights.js';
import { settingsOf, variablesOf } from '../../cluster/settings.js';
import { h } from '../../ui/element.js';
import { bytes, duration } from '../../ui/format.js';
import { facts, lines, muted, section, toolSection } from '../../ui/parts.js';
import { table } from '../../ui/table.js';
import { composeKey, isInternalLabel } from '../../ui/words.js';

const DURATIONS = /(Delay|Interval|Monitor|Period|Timeout|Window)$/;
const HIDDEN = new Set(['Name', 'ForceUpdate', 'Runtime']);

/** @type {Record<string, (entry: any) => string>} How an entry of a list is written. */
const ENTRIES = {
  Mounts: ({ Type, Source = Type, Target, ReadOnly }) => `${Source.split('@')[0]}:${Target}${ReadOnly ? ':ro' : ''}`,
  Ports: ({ PublishedPort, TargetPort, Protocol }) => `${PublishedPort ?? ''}:${TargetPort}/${Protocol ?? 'tcp'}`,
  Secrets: ({ SecretName, File }) => `${SecretName} as ${File?.Name || `$${File?.Env}`}`,
  Configs: ({ ConfigName, File }) => `${ConfigName} as ${File?.Name}`,
  Ulimits: ({ Name, Soft, Hard }) => `${Name}=${Soft}:${Hard}`,
};

/** @param {Api.Service} service */
export function serviceSettings(service) {
  const { Spec } = service;
  const hasCheck = Spec.TaskTemplate.ContainerSpec.Healthcheck;
  const settings = settingsOf(Spec).filter(({ key, read }) =>
    read(Spec) || !key.startsWith('healthcheck.') || (key === 'healthcheck.test' && !hasCheck));
  return [
    toolSection('General',
      may('write', 'service', Spec.Labels) && actionButton('Edit', () => editService(service), { isPrimary: true }),
      facts(settings.map(({ label, read }) => [label, read(Spec) || muted('Not set')]))),
    section('Environment variables', variableTable(Spec)),
    h('details', h('summary.more', 'All settings'), allSettings(Spec)),
  ];
}

/** @param {Api.ServiceSpec} spec */
function variableTable(spec) {
  const secrets = spec.TaskTemplate.ContainerSpec.Secrets?.flatMap(({ File }) => File?.Env || []) ?? [];
  const rows = [
    ...variablesOf(spec).map(([name, value]) => ({ name, value: h('code', value) })),
    ...secrets.map((name) => ({ name, value: muted('(secret)') })),
  ];
  return table({
    name: 'Environment variables', rows, key: ({ name }) => name, whenEmpty: 'None, besides those of its image.',
    columns: [
      { title: 'Name', width: 20, class: 'wrap', cell: ({ name }) => name },
      { title: 'Value', class: 'wrap', cell: ({ value }) => value },
    ],
  });
}

/** @param {string} id */
const networkName = (id) => query(path`/networks/${id}`, { everyMs: Infinity }).value?.Name ?? id;

/** @param {Api.ServiceSpec} spec */
function allSettings(spec) {
  /** @param {any} value @param {string[]} keys @returns {[string, Child][]} */
  function rows(value, keys) {
    const [field, last] = [keys.filter((key) => key !== 'TaskTemplate').join('.'), keys[keys.length - 1]];
    if (HIDDEN.has(field) || value === null || isInternalLabel(last)) return [];
    if (value.constructor === Object) return Object.keys(value).flatMap((key) => rows(value[key], [...keys, key]));
    const entry = last === 'Networks' ? (/** @type {any} */ { Target }) => networkName(Target) : ENTRIES[last] ?? plain;
    return [[composeKey(field), Array.isArray(value) ? lines(value.map(entry)) : single(value, last)]];
  }
  return h('dl.differences.settings.card', rows(spec, []).sort(([a], [b]) => a.localeCompare(b))
    .map(([key, value]) => h('div', h('dt', key), h('dd', value))));
}

/** @param {any} value @returns {string} */
const plain = (value) => (typeof value === 'object' ? Object.values(value).map(plain).join(' ') : String(value));

/** @param {unknown} value @param {string} key */
function single(value, key) {
  if (typeof value !== 'number') return String(value);
  if (key === 'NanoCPUs') return `${value / 1e9}`;
  return key.endsWith('Bytes') ? bytes(value) : DURATIONS.test(key) ? duration(value / 1e9) : `${value}`;
}
