// Holds the larger half of the page's modules, which is loaded after its first picture.
// A browser needs about 8 ms for each module.

import { redraw } from './draw.js';

/**
 * @typedef {object} LaterModules
 * @property {Record<string, {list?: () => Child, detail?: (id: string, part: string) => Child} | undefined>} views
 * @property {() => Child} applicationChoices
 * @property {() => Child} productionSection
 * @property {(concern: import('../views/parts/concerns.js').Concern) => Child} remedies
 */

/** @type {(() => Promise<LaterModules>) | undefined} */
let pending;
/** @type {LaterModules | undefined} */
let loaded;

/**
 * Sets how the modules are loaded. That happens when `later` is first called.
 * @param {() => Promise<LaterModules>} load
 */
export function loadLater(load) {
  pending = load;
}

/** The modules; undefined until they are there. */
export function later() {
  const load = pending;
  pending = undefined;
  // A timer, so that the present frame is painted first.
  if (load) {
    setTimeout(async () => {
      loaded = await load();
      redraw();
    });
  }
  return loaded;
}
