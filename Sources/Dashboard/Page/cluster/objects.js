// How the cluster's objects relate to each other, what they are called, and how they are doing.

import { compareText } from '../ui/format.js';
import { cluster } from './state.js';

const ENDED = new Set(['complete', 'shutdown', 'failed', 'rejected', 'remove', 'orphaned']);
/** @type {Tone[]} */
const WORST_FIRST = ['bad', 'warning', 'busy', 'good', 'idle'];

/** @param {Api.Service} service */
export const stackOf = (service) => service.Spec.Labels?.['com.docker.stack.namespace'];
const serviceIDOf = (/** @type {Api.Task} */ task) => task.ServiceID;
const nodeIDOf = (/** @type {Api.Task} */ task) => task.NodeID;
const stackOfRelease = (/** @type {Api.Release} */ release) => release.Stack;

/** @param {string} stack */
export const servicesOf = (stack) => cluster.service.where(stackOf, stack);
/** @param {string | undefined} stack */
export const releasesOf = (stack) => cluster.release.where(stackOfRelease, stack);
/** @param {Api.Service} service */
export const tasksOf = (service) => cluster.task.where(serviceIDOf, service.ID);
/** @param {string | undefined} nodeID Undefined for the tasks that wait for a node. */
export const tasksOn = (nodeID) => cluster.task.where(nodeIDOf, nodeID);

export function stackNames() {
  const names = [...cluster.service.all().map(stackOf), ...cluster.release.all().map(stackOfRelease)];
  return [...new Set(names)].flatMap((name) => name ?? []).sort(compareText);
}

/**
 * The beginning of the ID if the caller may not see the node.
 * @param {string | undefined} id
 */
export const nodeName = (id) => cluster.node.get(id)?.Description.Hostname ?? id?.slice(0, 12) ?? '';

/** @param {Api.Task} task */
export function taskName(task) {
  return `${cluster.service.get(task.ServiceID)?.Spec.Name ?? 'removed'}.${task.Slot || nodeName(task.NodeID)}`;
}

/**
 * Without the digest.
 * @param {Api.ServiceSpec} spec
 */
export const imageOf = (spec) => spec.TaskTemplate.ContainerSpec.Image.split('@')[0];

/** @param {Api.Service} service */
export const isJob = ({ Spec }) => Boolean(Spec.Mode?.ReplicatedJob ?? Spec.Mode?.GlobalJob);
/** @param {Api.Task} task */
export const hasEnded = (task) => ENDED.has(task.State);
/** @param {Api.Task} task */
export const hasFailed = (task) => task.State === 'failed' || task.State === 'rejected';
/** @param {Api.Task} task */
export const isWanted = (task) => !['shutdown', 'remove'].includes(task.DesiredState) && !hasEnded(task);
/**
 * Whether it runs or is about to. A replaced task on a lost node does not count.
 * @param {Api.Task} task
 */
export function isLive(task) {
  return isWanted(task) || (!hasEnded(task) && cluster.node.get(task.NodeID)?.Status.State !== 'down');
}

const isOnLostNode = (/** @type {Api.Task} */ task) =>
  isWanted(task) && cluster.node.get(task.NodeID)?.Status.State === 'down';

/** @param {Tone} tone @param {string} text @returns {State} */
const state = (tone, text) => ({ tone, text });

/** @param {Tone} tone Lower is worse. */
export const rank = (tone) => WORST_FIRST.indexOf(tone);

/** @param {Api.Service} [service] */
export const isAsleep = (service) =>
  service?.Sleep?.Phase === 'asleep' && service.Spec.Labels?.['martlet.stopped'] !== 'true';

/**
 * Whether the task has the newest claim to lead its service.
 * @param {Api.Task} task
 */
function leads(task) {
  const service = cluster.service.get(task.ServiceID);
  const term = task.LeaderTerm;
  if (!service || !term) return false;
  return !tasksOf(service).some((other) => (other.LeaderTerm ?? 0) > term
    && cluster.node.get(other.NodeID)?.Status.State !== 'down');
}

/** @param {Api.Task} task */
export function taskState(task) {
  if (hasFailed(task)) return state('bad', task.State);
  if (hasEnded(task)) return state('idle', task.State);
  if (cluster.node.get(task.NodeID)?.Status.State === 'down') return state('bad', 'node down');
  if (!isWanted(task)) return state('busy', 'stopping');
  if (task.Unhealthy) return state('warning', 'unhealthy');
  if (task.State === 'running' && task.FailedReadiness) return state('warning', 'not ready');
  if (task.State === 'running') return state('good', leads(task) ? 'leader' : 'running');
  if (task.State === 'ready' && isAsleep(cluster.service.get(task.ServiceID))) return state('idle', 'asleep');
  return task.Err ? state('warning', 'waiting') : state('busy', task.State);
}

/** @param {Api.Service} service */
export function serviceState(service) {
  const { RunningTasks: running, DesiredTasks: desired, CompletedTasks: completed } = service.ServiceStatus;
  const update = service.UpdateStatus;
  if (isJob(service)) return runState(service.JobRuns?.find((run) => run.State !== 'skipped'));
  if (update?.AwaitsPromotion) return state('warning', 'awaits promotion');
  if (update?.State === 'updating') return state('busy', 'updating');
  if (update?.State === 'rollback_started') return state('busy', 'rolling back');
  if (update?.State.endsWith('paused')) return state('bad', 'update paused');
  // Without a policy, the last task of a slot is complete only in a one-time service.
  const isRestarted = service.Spec.TaskTemplate.RestartPolicy?.Condition === 'any';
  if (!isRestarted && !running && completed >= Math.max(desired, 1)) return state('idle', 'completed');
  if (!desired) return state('idle', isAsleep(service) ? 'asleep' : 'stopped');
  // A global service has no other place for the task of a node that is down.
  const lost = service.Spec.Mode?.Global && running ? tasksOf(service).filter(isOnLostNode).length : 0;
  if (running + lost + (isRestarted ? 0 : completed) < desired) {
    if (cluster.hasTasks && !troubledTasks(service).length) return state('busy', 'starting');
    return running ? state('warning', 'degraded') : state('bad', 'down');
  }
  return tasksOf(service).some((task) => task.Unhealthy && isWanted(task))
    ? state('warning', 'unhealthy') : state('good', 'running');
}

/**
 * For each replica that does not run well, the task that tells why: one that waits, or else the last one that ended.
 * @param {Api.Service} service
 */
export function troubledTasks(service) {
  /** @type {Map<unknown, Api.Task | null>} Null for a replica that is well. */
  const reasons = new Map();
  const replicas = service.Spec.Mode?.Replicated?.Replicas;
  const wantedSlots = new Set(tasksOf(service).filter(isWanted).map((task) => task.Slot));
  for (const task of tasksOf(service)) {
    const place = task.Slot || task.NodeID;
    const isScaledAway = wantedSlots.size === replicas && !wantedSlots.has(task.Slot);
    if (reasons.has(place) || isScaledAway) continue;
    if (task.Err || task.Unhealthy || task.State === 'complete') reasons.set(place, task);
    else if (task.State === 'running' || hasEnded(task)) reasons.set(place, null);
  }
  return [...reasons.values()].flatMap((task) => task ?? []);
}

/** @param {Api.Service} service A task that has not failed, and says why it does not run or serve yet. */
export const startingTask = (service) => tasksOf(service).find((task) => task.Reason && isWanted(task));

/**
 * The state of the service that does worst.
 * @param {string} stack
 */
export function stackState(stack) {
  if (isUnderWay(releasesOf(stack)[0])) return state('busy', 'deploying');
  const [worst] = servicesOf(stack).map(serviceState).sort((a, b) => rank(a.tone) - rank(b.tone));
  if (!worst) return state('idle', 'no services');
  if (rank(worst.tone) >= rank('good') && servicesOf(stack).some(isAsleep)) return state('idle', 'asleep');
  return worst.text === 'down' && servicesOf(stack).length > 1 ? state('bad', 'degraded') : worst;
}

/** @param {Api.Release | undefined} release */
export const isUnderWay = (release) => release?.State === 'applying' || release?.State === 'settling';

/** @param {Api.Release} release */
export function releaseState(release) {
  if (isUnderWay(release)) return state('busy', 'deploying');
  if (release.State === 'done' && release.Incomplete) return state('warning', 'half deployed');
  return state(release.State === 'done' ? 'good' : release.State === 'failed' ? 'bad' : 'idle', release.State);
}

/** @param {Api.JobRun | undefined} run */
export function runState(run) {
  if (!run) return state('idle', 'not run yet');
  if (run.State === 'complete') return state('idle', 'completed');
  return state(run.State === 'running' ? 'busy' : run.State === 'failed' ? 'bad' : 'idle', run.State);
}

/** @param {Api.Node} node */
export function nodeState({ Status, Spec, ManagerStatus }) {
  if (Status.State !== 'ready') return state(Status.State === 'down' ? 'bad' : 'warning', Status.State);
  if (ManagerStatus?.Reachability === 'unreachable') return state('warning', 'unreachable');
  if (Spec.Availability === 'active') return state('good', 'ready');
  return state('idle', Spec.Availability === 'drain' ? 'drained' : 'paused');
}

/** @param {Api.Node} node */
export const roleOf = (node) => (node.ManagerStatus?.Leader ? 'leader' : node.Spec.Role);

/** @param {{Status: string, Warning?: string}} volume A volume or one of its copies. */
export function volumeState({ Status, Warning }) {
  if (Status === 'ok') return state(Warning ? 'warning' : 'good', 'OK');
  if (['node down', 'missing'].includes(Status)) return state('bad', Status);
  return state(['released', 'set aside'].includes(Status) ? 'idle' : 'busy', Status);
}
