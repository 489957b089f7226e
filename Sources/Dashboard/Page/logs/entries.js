// Decodes the answer to a `/logs` request with `timestamps=1&details=1`.

import { lineSplitter } from '../cluster/stream.js';

/**
 * @typedef {object} LogLine
 * @property {number} id Unique within the page.
 * @property {string} time RFC 3339 with a fixed width, so that it sorts as text.
 * @property {string} taskID
 * @property {string} text May contain ANSI escape sequences.
 */

const FRAME_HEADER_BYTES = 8;
const LAST_STREAM = 3;
const HEAD = /^(\S+) \S*com\.docker\.swarm\.task\.id=([^\s,]+)\S* /;

let nextID = 0;

/**
 * Returns a function that takes pieces of the answer and gives the lines that they complete.
 * @returns {(bytes: Uint8Array) => LogLine[]}
 */
export function logDecoder() {
  /** @type {((bytes: Uint8Array) => string[]) | undefined} */
  let split;
  let [time, taskID] = ['', ''];
  const decode = (/** @type {string} */ entry) => {
    const head = HEAD.exec(entry);
    if (head) [, time, taskID] = head;
    return { id: nextID++, time, taskID, text: entry.slice(head?.[0].length).trimEnd() };
  };
  return (bytes) => {
    if (!bytes.length) return [];
    // A frame begins with the number of its stream. The log of a terminal has no frames, and begins with a time.
    split = split ?? (bytes[0] <= LAST_STREAM ? frameSplitter() : lineSplitter());
    return split(bytes).map(decode);
  };
}

/** Docker's frames: a header that ends with the length as 32 bits, then one entry. */
function frameSplitter() {
  const decoder = new TextDecoder();
  let rest = new Uint8Array();
  return (/** @type {Uint8Array} */ piece) => {
    const bytes = new Uint8Array(rest.length + piece.length);
    bytes.set(rest);
    bytes.set(piece, rest.length);
    const view = new DataView(bytes.buffer);
    const entries = [];
    let start = 0;
    while (start + FRAME_HEADER_BYTES <= bytes.length) {
      const end = start + FRAME_HEADER_BYTES + view.getUint32(start + 4);
      if (end > bytes.length) break;
      entries.push(decoder.decode(bytes.subarray(start + FRAME_HEADER_BYTES, end)));
      start = end;
    }
    rest = bytes.subarray(start);
    return entries;
  };
}
