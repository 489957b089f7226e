// Loads the larger half of the page's modules after its first picture. A browser needs about 8 ms for each module.

import { redraw } from '../ui/draw.js';

/** @type {typeof import('./views.js') | undefined} */
let loaded;
let hasBegun = false;

/** The exports of `views.js`; undefined until they are there. */
export function later() {
  if (!hasBegun) {
    hasBegun = true;
    // A timer, so that the present frame is painted first.
    setTimeout(async () => {
      loaded = await import('./views.js');
      redraw();
    });
  }
  return loaded;
}
