// The page's copy of the cluster's nodes, services, releases and tasks, kept current by the stream of changes.

import { drawNow, redraw } from '../ui/draw.js';
import { compareText, errorText } from '../ui/format.js';
import { get } from './client.js';
import { Collection } from './collection.js';
import { keepReading, lineSplitter, readStream } from './stream.js';

const RETRY_MS = 500;
/** The stream sends a line every 10 seconds. */
const SILENCE_MS = 25000;

function emptyObjects() {
  return {
    /** @type {Collection<Api.Node>} */
    node: new Collection((a, b) => compareText(a.Description.Hostname, b.Description.Hostname)),
    /** @type {Collection<Api.Service>} */
    service: new Collection((a, b) => compareText(a.Spec.Name, b.Spec.Name)),
    /** @type {Collection<Api.Release>} The newest first. */
    release: new Collection((a, b) => b.Number - a.Number),
    /** @type {Collection<Api.Task>} By slot, and there the newest first. */
    task: new Collection((a, b) => (a.Slot ?? 0) - (b.Slot ?? 0) || (a.CreatedAt < b.CreatedAt ? 1 : -1)),
  };
}

function initialState() {
  return {
    ...emptyObjects(),
    /** @type {Api.Caller | undefined} */
    caller: undefined,
    /** Whether nodes, services and releases have arrived. Tasks come after them. */
    hasOverview: false,
    hasTasks: false,
    hasLeader: true,
    /** Why the copy is not current; empty if it is. */
    problem: '',
    /** @type {Record<string, number>} Counts the changes of each kind of object, and of the `connection`. */
    revisions: {},
  };
}

export const cluster = initialState();

/**
 * Makes the queries that depend on a kind of object load again.
 * @param {string} kind
 */
export function markChanged(kind) {
  cluster.revisions[kind] = (cluster.revisions[kind] ?? 0) + 1;
  redraw();
}

/** @param {AbortSignal} lifetime */
export function followCluster(lifetime) {
  Object.assign(cluster, initialState());
  keepReading(lifetime, RETRY_MS, readChanges, (error) => {
    cluster.problem = errorText(error);
    redraw();
  });
}

/** @param {AbortController} attempt */
async function readChanges(attempt) {
  let watchdog = setTimeout(() => attempt.abort(), SILENCE_MS);
  cluster.caller = await get('/cluster/caller', attempt.signal);
  const objects = emptyObjects();
  const split = lineSplitter();
  await readStream('/cluster/changes', attempt.signal, (bytes) => {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => attempt.abort(), SILENCE_MS);
    for (const line of split(bytes)) apply(JSON.parse(line), objects);
    redraw();
  });
  throw new Error('the stream of changes has ended');
}

/** @param {Api.Change} change @param {ReturnType<emptyObjects>} objects Those of this connection. */
function apply(change, objects) {
  if (change.Leader !== undefined) cluster.hasLeader = change.Leader !== '';
  if (change.Kind && change.Kind in objects) {
    objects[change.Kind].apply(change);
    if (cluster.hasTasks) markChanged(change.Kind);
  }
  change.Stale?.forEach(markChanged);
  // After a lost connection, the former objects stay on the page until the new ones are complete.
  if (change.Mark === 'overview' && !cluster.hasOverview) {
    // Tasks are shown when all are there, or each frame would sort them again.
    Object.assign(cluster, objects, { task: cluster.task, hasOverview: true });
    drawNow();
  }
  if (change.Mark === 'complete') {
    if (cluster.hasTasks) markChanged('connection');
    Object.assign(cluster, objects, { hasTasks: true, problem: '' });
  }
}
