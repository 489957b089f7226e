// What the caller may do. This only decides what the page offers; the API enforces the rights.

import { cluster } from './state.js';

const LEVELS = ['read', 'write', 'admin'];

/**
 * Whether the caller may do it with an object that has these labels, or without labels with all objects of the kind.
 * @param {Api.Access} access
 * @param {string} kind
 * @param {Labels} [labels]
 */
export function may(access, kind, labels = {}) {
  /** @param {string} selector `key=value` or `key` */
  const matches = (selector) =>
    Object.entries(labels).some(([key, value]) => [key, `${key}=${value}`].includes(selector));
  return rules(access, kind).some((rule) => !rule.prefix && !rule.key && (rule.labels ?? []).every(matches));
}

/**
 * Whether the caller may do it with some objects of the kind.
 * @param {Api.Access} access
 * @param {string} kind
 */
export const maySome = (access, kind) => rules(access, kind).length > 0;

/** @param {Api.Access} access @param {string} kind @returns {Api.Rule[]} */
function rules(access, kind) {
  const { caller } = cluster;
  if (!caller || (caller.ReadOnly && (access !== 'read' || kind === 'secret'))) return [];
  return (caller.Policy?.rules ?? [{ kind: '*', access: 'admin' }]).filter((rule) =>
    [kind, '*'].includes(rule.kind) && LEVELS.indexOf(rule.access) >= LEVELS.indexOf(access));
}
