// The history of a service's or node's figures, with releases marked.

import { usageHistory } from '../../cluster/lists.js';
import { parameter, setParameters } from '../../ui/address.js';
import { chart } from '../../ui/chart.js';
import { h } from '../../ui/element.js';
import { bytes, processor, rounded } from '../../ui/format.js';
import { select } from '../../ui/parts.js';

/** @type {[Api.Figure, string, (value: number) => string][]} */
const FIGURES = [
  ['NanoCPUs', 'Processor', processor],
  ['MemoryBytes', 'Memory', bytes],
  ['Requests', 'Requests', (value) => `${rounded(value)}/s`],
  ['Errors', 'Failed requests', (value) => `${rounded(value)}/s`],
  ['ReceivedBytes', 'Received', (value) => `${bytes(value)}/s`],
  ['SentBytes', 'Sent', (value) => `${bytes(value)}/s`],
  ['DiskBytes', 'Disk', bytes],
];
/** @type {[string, string][]} */
const SPANS = [['', 'Last hour'], ['6', 'Last 6 hours'], ['24', 'Last day']];

/** @param {'services' | 'nodes'} of @param {{ID: string}} object @param {Api.Release[]} [releases] */
export function chartSection(of, object, releases = []) {
  const hours = parameter('hours');
  const history = usageHistory(of, [object], (Number(hours) || 1) * 3600);
  const marks = releases.map((release) => ({ time: Date.parse(release.CreatedAt), label: `#${release.Number}` }));
  const charts = FIGURES.flatMap(([figure, title, format]) => {
    const values = history?.Series[0]?.[figure];
    if (!history || !values) return [];
    return chart({ title, values, format, marks, start: Date.parse(history.Start), step: history.StepSeconds * 1000 });
  });
  return Boolean(charts.length || hours) && h('section', { key: 'History' },
    h('div.heading', h('h2', 'History'),
      select({ 'aria-label': 'Time span', value: hours }, SPANS, (value) => setParameters({ hours: value }))),
    h('div.charts', charts));
}
