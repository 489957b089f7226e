// Data that the stream of changes does not carry. A view asks for it in each draw, and it is loaded when it is due.

import { redraw, retain } from '../ui/draw.js';
import { ApiError, get } from './client.js';
import { cluster } from './state.js';

/** Nodes measure this often. */
export const REFRESH_MS = 10000;
/** However often the cluster changes, a query is not repeated sooner. */
const LEAST_PAUSE_MS = 500;

/**
 * @typedef {object} QueryOptions
 * @property {string[]} [on] Kinds of objects whose changes make it load again.
 * @property {number} [everyMs]
 * @property {boolean} [isExpensive] Whether it ignores reconnects and the user's actions, which make others load again.
 * @property {(target: string, signal: AbortSignal) => Promise<any>} [load] For answers that are not plain JSON.
 */

/**
 * The latest answer to a GET request. It stays available while the cluster cannot be reached.
 * @param {string} target
 * @param {QueryOptions} options
 * @returns {Query<any>}
 */
export function query(target, { on = [], everyMs = REFRESH_MS, isExpensive = false, load = get } = {}) {
  /** @type {Query<any> & {signal: AbortSignal, endedAt: number, revision: string}} */
  const state = retain(`query ${target}`, (signal) => ({ signal, endedAt: -Infinity, revision: '' }));
  const revision = (isExpensive ? on : ['connection', 'action', ...on]).map((kind) => cluster.revisions[kind]).join();
  const pauseMs = revision === state.revision ? everyMs : LEAST_PAUSE_MS;
  if (performance.now() - state.endedAt >= pauseMs) {
    Object.assign(state, { revision, endedAt: Infinity });
    load(target, state.signal)
      .then((value) => Object.assign(state, { value, error: undefined }))
      .catch((error) => {
        const isRefusal = error instanceof ApiError && error.status >= 400 && error.status < 500;
        Object.assign(state, { error, value: isRefusal ? undefined : state.value });
      })
      .finally(() => {
        state.endedAt = performance.now();
        redraw();
      });
  }
  return state;
}
