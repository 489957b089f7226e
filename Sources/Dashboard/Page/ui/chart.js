// Line charts as SVG. They are drawn into a square of 100 units, which the style sheet stretches.

import { redraw, retain } from './draw.js';
import { h } from './element.js';
import { UNKNOWN } from './format.js';

/** @typedef {(number | null)[]} Values Evenly spaced in time, and null where nothing is known. */

/** @param {Values} values */
const peak = (values) => Math.max(0, ...values.map(Number));

/** @param {Values} values @param {Children} marks */
function plot(values, ...marks) {
  const top = peak(values) * 1.15 || 1;
  const x = (/** @type {number} */ index) => ((100 * index) / values.length).toFixed(2);
  let [line, area] = ['', ''];
  values.forEach((value, index) => {
    if (value === null) return;
    const y = (100 - (100 * value) / top).toFixed(1);
    const [isFirst, isLast] = [values[index - 1], values[index + 1]].map((other) => typeof other !== 'number');
    const points = `${isFirst ? `${x(index)},${y} ` : ''}${x(index + 1)},${y} `;
    line += `${isFirst ? 'M' : ''}${points}`;
    area += `${isFirst ? `M${x(index)},100 ` : ''}${points}${isLast ? 'V100' : ''}`;
  });
  return h('svg.plot', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    h('path.area', { d: area }), h('path.line', { d: line }), marks);
}

/**
 * A chart for a cell of a table.
 * @param {Values | undefined} values
 */
export const sparkline = (values) => values && h('span.sparkline', plot(values));

/**
 * A chart with its latest value, or the value under the pointer.
 * @param {object} options
 * @param {string} options.title
 * @param {Values} options.values
 * @param {(value: number) => string} options.format
 * @param {number} options.start In milliseconds, as are the other times.
 * @param {number} options.step
 * @param {{time: number, label: string}[]} options.marks
 */
export function chart({ title, values, format, start, step, marks }) {
  /** @type {{index?: number}} */
  const pointer = retain(`chart ${title}`, () => ({}));
  const point = (/** @type {number | undefined} */ index) => {
    pointer.index = index;
    redraw();
  };
  const clock = (/** @type {number} */ index) => new Date(start + index * step).toTimeString().slice(0, 5);
  const value = pointer.index === undefined ? values.filter((known) => known !== null).at(-1) : values[pointer.index];
  const span = values.length * step;
  const cursor = (100 * ((pointer.index ?? 0) + 1)) / values.length;
  return h('figure.chart.card', { key: title },
    h('figcaption',
      h('span.muted', title, pointer.index !== undefined && ` at ${clock(pointer.index)}`),
      h('strong', typeof value === 'number' ? format(value) : UNKNOWN)),
    h('div.canvas', {
      onpointermove: (/** @type {PointerEvent & {currentTarget: Element}} */ event) =>
        point(Math.floor((values.length * event.offsetX) / event.currentTarget.clientWidth)),
      onpointerleave: () => point(undefined),
    },
    plot(values, pointer.index !== undefined && h('line', { x1: cursor, x2: cursor, y1: 0, y2: 100 })),
    marks.filter((mark) => mark.time >= start).map(({ time, label }) =>
      h('span.mark', { style: { left: `${Math.min(100, (100 * (time - start)) / span)}%` } }, label))),
    h('div.axis', h('span', clock(0)), h('span', `peak ${format(peak(values))}`), h('span', clock(values.length))));
}
