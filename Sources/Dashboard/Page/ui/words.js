// The words of a Compose file for the fields of a service in the API.

import { bytes } from './format.js';

/** By the start of a path, without `TaskTemplate`. A longer start comes first. */
const KEYS = Object.entries({
  'ContainerSpec.Args': 'command', 'ContainerSpec.Command': 'entrypoint', 'ContainerSpec.Dir': 'working_dir',
  'ContainerSpec.Env': 'environment', 'ContainerSpec.Mounts': 'volumes', 'ContainerSpec.Hosts': 'extra_hosts',
  'ContainerSpec.CapabilityAdd': 'cap_add', 'ContainerSpec.CapabilityDrop': 'cap_drop',
  'ContainerSpec.Groups': 'group_add', 'ContainerSpec.OpenStdin': 'stdin_open', 'ContainerSpec.DNSConfig': 'dns',
  'ContainerSpec.HostConfig': '', 'ContainerSpec': '', 'EndpointSpec.Ports': 'ports',
  'EndpointSpec.Mode': 'deploy.endpoint_mode', 'Mode.Replicated.Replicas': 'deploy.replicas', 'Mode': 'deploy.mode',
  'Resources.Limits.NanoCPUs': 'deploy.resources.limits.cpus',
  'Resources.Limits.MemoryBytes': 'deploy.resources.limits.memory',
  'Resources.Reservations.NanoCPUs': 'deploy.resources.reservations.cpus',
  'Resources.Reservations.MemoryBytes': 'deploy.resources.reservations.memory',
  'Resources': 'deploy.resources', 'Placement': 'deploy.placement', 'RestartPolicy': 'deploy.restart_policy',
  'UpdateConfig': 'deploy.update_config', 'RollbackConfig': 'deploy.rollback_config', 'Labels': 'deploy.labels',
  'LogDriver.Name': 'logging.driver', 'LogDriver': 'logging',
});
/** The names below these are the user's own. */
const MAPS = /^(Labels|Sysctls|Options|Annotations)$/;

/** @param {string} name Whether Martlet has added this label for its own use. */
export const isInternalLabel = (name) =>
  /^(com\.docker\.(stack|compose|swarm)\.|martlet\.(stack\.|stopped$))/.test(name);

/** @param {string} path Whether it leads to an internal label that only repeats another setting. */
export const isInternalPath = (path) => /^Labels\.(martlet\.stack\.replicas|com\.docker\.stack\.image)$/.test(path);

/**
 * `ContainerSpec.StopGracePeriod` is `stop_grace_period`.
 * @param {string} path
 */
export function composeKey(path) {
  const [start, key] = KEYS.find(([name]) => `${path}.`.startsWith(`${name}.`)) ?? ['', ''];
  const rest = path.slice(start.length).split('.').filter(Boolean);
  const own = start === 'Labels' ? 0 : rest.findIndex((name) => MAPS.test(name)) + 1 || rest.length;
  const words = rest.map((name, index) =>
    (index < own ? name.replace(/([a-z])([A-Z])/g, '$1_$2').toLowerCase() : name));
  return [key, ...words].filter(Boolean).join('.');
}

/**
 * The values of a difference, with bytes and CPUs as people write them.
 * @param {string} path
 * @param {string} text
 */
export function withUnits(path, text) {
  if (path.endsWith('.NanoCPUs')) return text.replace(/\d+/g, (digits) => `${Number(digits) / 1e9}`);
  return path.endsWith('.MemoryBytes') ? text.replace(/\d+/g, (digits) => bytes(Number(digits))) : text;
}

/**
 * The output of a plan of `clusterctl`, with these words for its settings and without internal labels.
 * @param {string} text
 */
export const withComposeKeys = (text) => text.replace(/^( {4})([A-Z]\S*):(.*\n?)/gm,
  (_, margin, path, rest) => (isInternalPath(path) ? '' : `${margin}${composeKey(path)}:${withUnits(path, rest)}`));
