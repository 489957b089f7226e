// Answers that go on for a long time. They come over WebSockets, because a browser opens only six HTTP connections
// to a site for all its tabs.

import { send } from './client.js';
import { session } from './session.js';

/** @param {string} target Relative to the page. */
export function openSocket(target) {
  const address = new URL(target, location.href);
  address.searchParams.set('session', session.secret ?? '');
  return Object.assign(new WebSocket(address.href.replace(/^http/, 'ws')), { binaryType: 'arraybuffer' });
}

/**
 * Passes on the body of a GET request as it arrives, until it ends or `signal` is aborted.
 * @param {string} target
 * @param {AbortSignal} signal
 * @param {(bytes: Uint8Array) => void} accept
 * @param {() => void} [onOpen]
 */
export async function readStream(target, signal, accept, onOpen) {
  const socket = openSocket(`stream${target}`);
  let hasOpened = false;
  socket.onopen = () => {
    hasOpened = true;
    onOpen?.();
  };
  socket.onmessage = ({ data }) => accept(new Uint8Array(data));
  await new Promise((resolve) => {
    socket.onclose = resolve;
    signal.addEventListener('abort', resolve);
  });
  socket.close();
  if (hasOpened || signal.aborted) return;
  // A browser does not tell why a socket was refused. The same request over HTTP does.
  await (await send('GET', target, { signal })).body?.cancel();
  throw new Error('the WebSocket cannot be opened');
}

/** Returns a function that takes pieces of UTF-8 and gives the lines that they complete. */
export function lineSplitter() {
  const decoder = new TextDecoder();
  let rest = '';
  return (/** @type {Uint8Array} */ bytes) => {
    const lines = decoder.decode(bytes, { stream: true }).split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? '';
    return lines;
  };
}

/**
 * Runs `read` again and again until `lifetime` ends.
 * @param {AbortSignal} lifetime
 * @param {number} pauseMs
 * @param {(attempt: AbortController) => Promise<void>} read
 * @param {(error: unknown) => void} onError
 */
export async function keepReading(lifetime, pauseMs, read, onError) {
  while (!lifetime.aborted) {
    const attempt = new AbortController();
    lifetime.addEventListener('abort', () => attempt.abort(), { signal: attempt.signal });
    await read(attempt).catch((error) => lifetime.aborted || onError(error));
    attempt.abort();
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}
