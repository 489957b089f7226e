// The time range of a view: the parameter `range` with minutes before now, or `custom` with `from` and `to`.

import { h, withText } from './element.js';
import { select } from './parts.js';

/** @typedef {{range: string, from: string, to: string}} RangeParameters */

const MINUTE_MS = 60000;

/** @type {[string, string][]} */
export const LONG_RANGES = [
  ['60', 'Last hour'], ['360', 'Last 6 hours'], ['1440', 'Last day'], ['10080', 'Last 7 days'],
  ['all', 'All stored data'],
];

/** @param {RangeParameters} parameters @returns {TimeRange} */
export function timeRange({ range, from, to }) {
  if (Number(range) > 0) return { since: Math.max(Date.now() - Number(range) * MINUTE_MS, 0) };
  return { since: Date.parse(from) || undefined, until: Date.parse(to) || undefined };
}

/**
 * The parameters for a fixed range. They have UTC, so that an address means the same for everybody.
 * @param {TimeRange} range
 * @returns {RangeParameters}
 */
export function fixedRange({ since, until }) {
  const text = (/** @type {number | undefined} */ time) => (time && new Date(time).toJSON()) || '';
  return { range: 'custom', from: text(since), to: text(until) };
}

/**
 * The API's parameters for a range.
 * @param {TimeRange} range
 */
export const rangeQuery = ({ since, until }) =>
  ({ since: since ? `${since / 1000}` : '', until: until ? `${until / 1000}` : '' });

/**
 * @param {RangeParameters} present
 * @param {[string, string][]} choices
 * @param {(changes: Labels) => void} accept
 */
export function rangeFields(present, choices, accept) {
  /** @param {'from' | 'to'} name */
  const timeField = (name) => {
    const time = new Date(present[name]);
    // A field drops seconds that are zero. A value that differs from the field's would be set again in each draw.
    const local = new Date(time.getTime() - time.getTimezoneOffset() * MINUTE_MS).toJSON()
      ?.slice(0, 19).replace(/:00$/, '');
    return h('input', {
      type: 'datetime-local', step: 1, 'aria-label': name, key: name, ...(local && { value: local }),
      onchange: withText((text) => accept({ [name]: new Date(text).toJSON() ?? '' })),
    });
  };
  return [
    select({ 'aria-label': 'Time range', value: present.range }, [...choices, ['custom', 'From … to …']],
      (range) => accept({ range, from: '', to: '' })),
    present.range === 'custom' && [timeField('from'), timeField('to')],
  ];
}
