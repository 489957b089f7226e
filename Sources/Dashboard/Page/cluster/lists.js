// Queries that several views use.

import { get, path } from './client.js';
import { query } from './query.js';

/** The most objects whose history one request can ask for. */
const MOST_SERIES = 100;
const MINUTE_MS = 60000;

/** @returns {Query<Api.Alert[]>} */
export const alerts = () => query('/cluster/alerts', { on: ['alert', 'node', 'service', 'release'] });

/**
 * @param {number} [everyMs] Addresses change only with services, but the state of certificates changes by itself.
 * @returns {Query<{Routes: Api.Route[], Warnings: string[]}>}
 */
export const routes = (everyMs = MINUTE_MS) => query('/cluster/routes', { on: ['service'], everyMs });

/** @returns {Query<Api.Volume[]>} */
export const volumes = () => query('/cluster/volumes', { on: ['volume', 'node'] });

/** @returns {Query<Api.Backups>} */
export const backups = () => query('/cluster/backups', { on: ['volume'] });

/** @returns {Query<Api.Job[]>} */
export const jobs = () => query('/cluster/jobs', { on: ['service'] });

/** @param {'secret' | 'config'} kind @returns {Query<Api.File[]>} */
export const files = (kind) => query(`/${kind}s`, { on: [kind] });

/** @returns {Query<Api.Image[]>} */
export const images = () => query('/cluster/images');

/**
 * Present figures by the ID of their object. Empty until they are loaded.
 * @param {'nodes' | 'services' | 'routes'} of
 * @returns {Map<string, Api.Usage>}
 */
export function usage(of) {
  /** @param {string} target @param {AbortSignal} signal */
  const load = async (target, signal) =>
    new Map((await get(target, signal)).map((/** @type {Api.Usage} */ row) => [row.ID, row]));
  return query(path`/cluster/usage?of=${of}`, { load }).value ?? new Map();
}

/**
 * @param {'nodes' | 'services' | 'routes' | 'data'} of
 * @param {{ID: string}[]} objects
 * @param {number} seconds
 * @returns {Query<Api.History>}
 */
export function usageHistory(of, objects, seconds) {
  if (!objects.length) return {};
  const ids = objects.slice(0, MOST_SERIES).map(({ ID }) => path`&id=${ID}`).join('');
  return query(path`/cluster/usage/history?of=${of}&seconds=${seconds}` + ids, { everyMs: MINUTE_MS });
}

/**
 * The name of the node that answers the page's requests.
 * @returns {string}
 */
export const localNodeName = () => query('/info', { everyMs: Infinity }).value?.Name ?? 'this node';
