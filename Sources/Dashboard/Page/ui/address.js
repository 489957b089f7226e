// The address of a view is in the fragment: `#/services/web/logs?q=error`.

import { redraw } from './draw.js';

/** @param {string[]} segments */
export const href = (...segments) => `#/${segments.map(encodeURIComponent).join('/')}`;

/**
 * The address of a list that is filtered to one object.
 * @param {string} list
 * @param {string} text
 */
export const filteredHref = (list, text) => `${href(list)}?${new URLSearchParams({ q: text })}`;

/** @param {{Name: string, Node: string}} volume */
export const volumeHref = (volume) => `${href('volumes', volume.Name)}?${new URLSearchParams({ node: volume.Node })}`;

function split() {
  const [, path, search] = /^#?([^?]*)\??(.*)$/.exec(location.hash) ?? [];
  return { path, parameters: new URLSearchParams(search) };
}

export function segments() {
  try {
    return split().path.split('/').filter(Boolean).map(decodeURIComponent);
  } catch {
    return [split().path];
  }
}

/** @param {string} name */
export const parameter = (name) => split().parameters.get(name) ?? '';

/**
 * Changes parameters without a new entry in the history. Empty ones are removed.
 * @param {Labels} changes
 */
export function setParameters(changes) {
  const { path, parameters } = split();
  for (const [name, value] of Object.entries(changes)) {
    if (value) parameters.set(name, value);
    else parameters.delete(name);
  }
  history.replaceState(null, '', `#${path}?${parameters}`.replace(/\?$/, ''));
  redraw();
}
