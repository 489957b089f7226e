// Calls of the cluster's API.

import { authorization, forgetSession, session } from './session.js';

export class ApiError extends Error {
  /** @param {number} status 0 if there was no answer. @param {string} message */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/**
 * A template tag that escapes each value, for paths and their queries.
 * @param {TemplateStringsArray} parts
 * @param {(string | number)[]} values
 */
export const path = (parts, ...values) => String.raw(parts, ...values.map(encodeURIComponent));

/**
 * Sends a request. The body of the response can be read as a stream.
 * @param {string} method
 * @param {string} target
 * @param {{body?: unknown, signal?: AbortSignal}} options
 * @throws {ApiError} unless the status means success.
 */
export async function send(method, target, { body, signal } = {}) {
  const { secret } = session;
  const headers = { ...authorization(), 'Content-Type': 'application/json' };
  const response = await fetch(`api${target}`, { method, headers, body: JSON.stringify(body), signal }).catch(() => {
    throw new ApiError(0, 'the dashboard’s server does not respond');
  });
  if (response.ok) return response;
  // Every known caller may ask who it is, so a refusal of that means that its token is gone.
  // The 401 of `/auth` is that of a registry.
  const hasEnded = response.status === 401 ? target !== '/auth'
    : response.status === 403 && target === '/cluster/caller';
  if (hasEnded && secret === session.secret) forgetSession('Your session has ended.');
  const text = await response.text();
  const message = text.startsWith('{') ? JSON.parse(text).message : text;
  throw new ApiError(response.status, message || `the API responded with status ${response.status}`);
}

/** @param {string} target @param {AbortSignal} [signal] */
export const get = async (target, signal) => decode(await send('GET', target, { signal }));

/** @param {string} target @param {unknown} [body] */
export const post = async (target, body) => decode(await send('POST', target, { body }));

/** @param {Response} response @returns {Promise<any>} */
async function decode(response) {
  const text = await response.text();
  return text ? JSON.parse(text) : null;
}

/**
 * Like `get` and `post`, for an answer that is sent back. Integers above 2^53, such as ulimits, keep all their digits.
 * @param {string} method
 * @param {string} target
 * @param {unknown} [body]
 * @returns {Promise<any>}
 */
export async function exactly(method, target, body) {
  /** @param {string} _key @param {unknown} value @param {{source: string}} [context] */
  const keepDigits = (_key, value, context) =>
    (context && Number.isInteger(value) && !Number.isSafeInteger(value) ? JSON.rawJSON(context.source) : value);
  return JSON.parse(await (await send(method, target, { body })).text(), keepDigits);
}
