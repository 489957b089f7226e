// Shows the colours of ANSI escape sequences (ECMA-48, SGR), and drops all other sequences.

import { h } from '../ui/element.js';

// eslint-disable-next-line no-control-regex
const SEQUENCE = /\x1b(?:\[([0-?]*)[ -/]*([@-~])|\][^\x07\x1b]*(?:\x07|\x1b\\)?|.?)/g;
const COLOURS = ['grey', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'plain'];

/** @param {string} text */
export const plain = (text) => text.replace(SEQUENCE, '');

/**
 * @param {string} text
 * @param {RegExp} [wanted] What to highlight, as one group.
 */
export function coloured(text, wanted) {
  const style = { colour: '', isBold: false };
  /** @type {Children} */
  const spans = [];
  const add = (/** @type {string} */ run) => {
    const parts = wanted ? run.split(wanted).map((part, index) => (index % 2 ? h('mark', part) : part)) : run;
    if (run) spans.push(h('span', { class: `${style.colour}${style.isBold ? ' bold' : ''}` }, parts));
  };
  let position = 0;
  for (const match of text.matchAll(SEQUENCE)) {
    add(text.slice(position, match.index));
    position = (match.index ?? 0) + match[0].length;
    if (match[2] === 'm') applyCodes(match[1].split(';').map(Number), style);
  }
  add(text.slice(position));
  return spans;
}

/** @param {number[]} codes @param {{colour: string, isBold: boolean}} style */
function applyCodes(codes, style) {
  for (let index = 0; index < codes.length; index++) {
    const code = codes[index];
    if (code === 0 || code === 39) style.colour = '';
    if (code === 0 || code === 1 || code === 22) style.isBold = code === 1;
    if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) style.colour = `ansi-${COLOURS[code % 10]}`;
    // The arguments of 256 and 24-bit colours are skipped: such colours may be unreadable in one of the themes.
    if (code === 38 || code === 48) index += codes[index + 1] === 5 ? 2 : 4;
  }
}
