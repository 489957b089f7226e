// Views are functions of the state. Code that changes the state calls `redraw`, and the page is drawn once a frame.

/** Keeps ages such as "5 s ago" current, and lets queries notice that they are due. */
const TICK_MS = 1000;

/** @type {Map<string, {value: any, lifetime: AbortController, isUsed: boolean}>} */
const retained = new Map();
/** @type {(() => void) | undefined} */
let drawPage;
let isScheduled = false;

/** @param {() => void} draw */
export function startDrawing(draw) {
  drawPage = draw;
  setInterval(redraw, TICK_MS);
  drawNow();
}

export function redraw() {
  if (isScheduled) return;
  isScheduled = true;
  requestAnimationFrame(() => {
    isScheduled = false;
    drawNow();
  });
}

/** Draws without waiting for the next frame, for code that needs the elements. */
export function drawNow() {
  for (const entry of retained.values()) entry.isUsed = false;
  drawPage?.();
  for (const [key, entry] of retained) {
    if (entry.isUsed) continue;
    retained.delete(key);
    entry.lifetime.abort();
  }
}

/**
 * State that lives for as long as each draw asks for it. After that its signal is aborted.
 * @template T
 * @param {string} key
 * @param {(signal: AbortSignal) => T} create
 * @returns {T}
 */
export function retain(key, create) {
  let entry = retained.get(key);
  if (!entry) {
    const lifetime = new AbortController();
    entry = { value: create(lifetime.signal), lifetime, isUsed: true };
    retained.set(key, entry);
  }
  entry.isUsed = true;
  return entry.value;
}
