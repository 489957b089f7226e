// The settings that the form of a service changes, as text in the units of a Compose file.

import { quoted } from '../ui/format.js';

/**
 * @typedef {object} Setting
 * @property {string} key Its path in a Compose file, below the service.
 * @property {string} label
 * @property {string} example
 * @property {(spec: Api.ServiceSpec) => string} read Empty if it is not set.
 * @property {(spec: Api.ServiceSpec, text: string) => void} write Throws for invalid text.
 * @property {(text: string) => string[]} options Those of `service update`.
 * @property {string[]} [aliases] Other keys under which a Compose file may have it.
 */

/** @typedef {[suffix: string, size: number][]} Units The largest first. */
/** @type {Units} */
const SIZES = [['g', 2 ** 30], ['m', 2 ** 20], ['k', 2 ** 10], ['b', 1]];
/** @type {Units} */
const DURATIONS = [['h', 3600e9], ['m', 60e9], ['s', 1e9], ['ms', 1e6], ['ns', 1]];
/** @type {Units} */
const CPUS = [['', 1e9]];
/** @type {Units} */
const COUNT = [['', 1]];

/** @param {number | undefined} value @param {Units} units */
function format(value, units) {
  if (!value) return '';
  const [suffix, size] = units.find(([, one]) => value % one === 0) ?? units[0];
  return `${value / size}${suffix}`;
}

/** @param {string} text @param {Units} units @param {{label: string, example: string}} setting */
function parse(text, units, { label, example }) {
  const [, digits, suffix] = (units === COUNT ? /^(\d+)()$/ : /^(\d*\.?\d+)([a-z]*)$/).exec(text.toLowerCase()) ?? [];
  const size = units.find(([name]) => name === suffix || (units === SIZES && `${name}b` === suffix))?.[1];
  if (!size) throw new Error(`${label}: enter a value such as ${example}`);
  return Math.round(Number(digits) * size);
}

/**
 * A number in an object of the API.
 * @param {Pick<Setting, 'key' | 'label' | 'example' | 'aliases'>} setting
 * @param {string} flag
 * @param {Units} units
 * @param {string} field Its path in a spec.
 * @returns {Setting}
 */
function amount(setting, flag, units, field) {
  const keys = field.split('.');
  return {
    ...setting,
    read: (spec) => format(keys.reduce((/** @type {any} */ value, key) => value?.[key], spec), units),
    write(spec, text) {
      const parent = keys.slice(0, -1).reduce((/** @type {any} */ value, key) => value[key] ??= {}, spec);
      parent[keys[keys.length - 1]] = text ? parse(text, units, setting) : undefined;
    },
    options: (text) => [flag, text || '0'],
  };
}

/** @type {Setting} */
const REPLICAS = {
  key: 'deploy.replicas', label: 'Replicas', example: '2',
  read: (spec) => `${spec.Mode?.Replicated?.Replicas ?? 1}`,
  write(spec, text) {
    spec.Mode = { Replicated: { Replicas: parse(text, COUNT, REPLICAS) } };
  },
  options: (text) => ['--replicas', text],
};

const LIMITS = [
  amount({ key: 'deploy.resources.limits.memory', label: 'Memory limit', example: '512m', aliases: ['mem_limit'] },
    '--limit-memory', SIZES, 'TaskTemplate.Resources.Limits.MemoryBytes'),
  amount({ key: 'deploy.resources.limits.cpus', label: 'CPU limit', example: '0.5', aliases: ['cpus'] },
    '--limit-cpu', CPUS, 'TaskTemplate.Resources.Limits.NanoCPUs'),
];

/** @param {string} name @param {string} label @param {string} example @param {string} field */
const healthAmount = (name, label, example, field, units = DURATIONS) =>
  amount({ key: `healthcheck.${name}`, label, example }, `--health-${name.replace('_', '-')}`, units,
    `TaskTemplate.ContainerSpec.Healthcheck.${field}`);

/** @param {string} word Double quotes are easier to read where it has single ones. */
const shellWord = (word) => (word.includes('\'') && !/["$`\\]/.test(word) ? `"${word}"` : quoted(word));

/** @type {Setting[]} */
const HEALTH_CHECK = [
  {
    key: 'healthcheck.test', label: 'Health check command', example: 'curl -f http://localhost:8000/health',
    read(spec) {
      const [kind, ...words] = spec.TaskTemplate.ContainerSpec.Healthcheck?.Test ?? [];
      return (kind === 'CMD' ? words.map(shellWord) : words).join(' ');
    },
    write({ TaskTemplate: { ContainerSpec } }, text) {
      ContainerSpec.Healthcheck = { ...ContainerSpec.Healthcheck, Test: text ? ['CMD-SHELL', text] : undefined };
    },
    options: (text) => [`--health-cmd=${text}`],
  },
  healthAmount('interval', 'Check interval', '30s', 'Interval'),
  healthAmount('timeout', 'Check timeout', '30s', 'Timeout'),
  healthAmount('retries', 'Check retries', '3', 'Retries', COUNT),
  healthAmount('start_period', 'Start period', '1m', 'StartPeriod'),
];

/** @param {string} name The label. @returns {Setting} */
const route = (name) => ({
  key: `deploy.labels.${name}`, aliases: [`labels.${name}`], example: 'app.example.com:8000',
  label: name === 'martlet.route' ? 'Host names' : `Host names of the route ${name.split('.').pop()}`,
  read: (spec) => spec.Labels?.[name] ?? '',
  write(spec, text) {
    spec.Labels = { ...spec.Labels, [name]: text };
    if (!text) delete spec.Labels[name];
  },
  options: (text) => (text ? ['--label-add', `${name}=${text}`] : ['--label-rm', name]),
});

/** @param {string} name @returns {Setting} An environment variable. Its text is `NAME=VALUE`, or empty to remove it. */
export const variable = (name) => ({
  key: `environment.${name}`, label: name, example: '',
  read: (spec) => spec.TaskTemplate.ContainerSpec.Env?.find((entry) => entry.startsWith(`${name}=`)) ?? '',
  write({ TaskTemplate: { ContainerSpec } }, text) {
    const others = ContainerSpec.Env?.filter((entry) => entry.split('=')[0] !== name) ?? [];
    ContainerSpec.Env = text ? [...others, text] : others;
  },
  options: (text) => (text ? ['--env-add', text] : ['--env-rm', name]),
});

/**
 * Those that apply to a service, besides its variables.
 * @param {Api.ServiceSpec} spec
 */
export function settingsOf(spec) {
  const named = Object.keys(spec.Labels ?? {}).filter((name) => /^martlet\.routes\.[^.]+$/.test(name)).sort();
  const routes = (named.length && !spec.Labels?.['martlet.route'] ? named : ['martlet.route', ...named]).map(route);
  const isJob = spec.Mode?.ReplicatedJob ?? spec.Mode?.GlobalJob;
  return isJob ? LIMITS : [...(spec.Mode?.Replicated ? [REPLICAS] : []), ...routes, ...LIMITS, ...HEALTH_CHECK];
}

/**
 * The environment variables of a service, sorted. Those from secrets are not among them.
 * @param {Api.ServiceSpec} spec
 * @returns {[name: string, value: string][]}
 */
export const variablesOf = (spec) => (spec.TaskTemplate.ContainerSpec.Env ?? []).filter((entry) => entry.includes('='))
  .sort().map((entry) => [entry.slice(0, entry.indexOf('=')), entry.slice(entry.indexOf('=') + 1)]);
