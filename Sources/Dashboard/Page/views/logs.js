// The search of the logs that the nodes keep, of tasks and of routes.

import { highlight, presentFilters, searchCommand } from '../logs/filters.js';
import { searchForm } from '../logs/form.js';
import { foundLines } from '../logs/found.js';
import { HISTOGRAM_DAYS, LogSearch, PAGE_HITS } from '../logs/search.js';
import { logsHref } from '../ui/address.js';
import { chart } from '../ui/chart.js';
import { redraw, retain } from '../ui/draw.js';
import { h } from '../ui/element.js';
import { capitalized, count, rounded } from '../ui/format.js';
import { button, command, empty, header, muted, notice, warnings } from '../ui/parts.js';
import { fixedRange } from '../ui/range.js';

/** @typedef {import('../logs/filters.js').Filters} Filters */

/** With more lines on the page, older hits open as a new search. */
const MOST_LINES = 3000;

export function logsView() {
  const filters = presentFilters();
  const page = retain('log searches', () => ({ repeats: 0 }));
  const key = `search ${page.repeats} ${logsHref(filters)}`;
  const search = retain(key, (lifetime) => new LogSearch(filters, lifetime));
  const start = (/** @type {Filters} */ next) => {
    if (logsHref(next) === logsHref(filters)) page.repeats++;
    else location.hash = logsHref(next);
    redraw();
  };
  /** @param {string} of @param {string} title */
  const tab = (of, title) =>
    h('a', { href: logsHref({ ...filters, of }), 'aria-current': filters.of === of && 'page' }, title);
  const { lines, revision, problem, isLoading } = search;
  return [
    header('Logs'),
    h('nav.tabs', { 'aria-label': 'Log types' }, tab('', 'Container logs'), tab('routes', 'Access logs')),
    searchForm(filters, start),
    h('div.notices', { role: 'alert' }, problem && notice('bad', capitalized(problem)),
      warnings([...search.warnings].map((text) => `the result is incomplete: ${text}`))),
    histogram(search, (range) => start({ ...filters, ...fixedRange(range) })),
    command(searchCommand(filters, PAGE_HITS)),
    lines.length > 0 && foundLines('Hits', lines, `${key} ${revision}`, highlight(filters)),
    !lines.length && !isLoading && !problem
      && empty(search.warnings.size ? 'Nothing was found on the nodes that responded.' : 'Nothing was found.'),
    footer(search, filters),
  ];
}

/** @param {LogSearch} search @param {(range: TimeRange) => void} narrow */
function histogram({ histogram: { value, error }, range, problem, isLoading, lines }, narrow) {
  if (problem && !lines.length) return null;
  if (error) return !isLoading && notice('warning', `The hits cannot be counted: ${error.message}`);
  if (!value) return h('div.chart.histogram.card', h('p.loading', 'Counting…'));
  /** @param {Required<TimeRange>} selected */
  const open = ({ since, until }) => narrow({ since: Math.floor(since), until: Math.ceil(until) });
  return chart({
    title: range.since ? 'Hits' : `Hits of ${HISTOGRAM_DAYS} days`, series: [{ values: value.Counts }],
    unit: { format: rounded, least: 2 }, start: Date.parse(value.Start), step: value.StepSeconds * 1000,
    isHistogram: true, action: { label: 'Search this time', open },
  });
}

/** @param {LogSearch} search @param {Filters} filters */
function footer(search, filters) {
  const hits = search.hits();
  const earlier = () => fixedRange({ ...search.range, until: Date.parse(hits[hits.length - 1].Time) + 1 });
  const shown = `${search.hasMore || search.problem ? 'The newest ' : ''}${count(hits.length, 'hit')}`;
  return h('div.toolbar',
    h('span', { role: 'status' }, muted(search.isLoading ? 'Searching…' : hits.length > 0 && shown)),
    search.hasMore && (search.lines.length < MOST_LINES
      ? button('Load older hits', () => search.loadOlder(), { key: 'm' })
      : h('a.button', { href: logsHref({ ...filters, ...earlier() }) }, 'Search before these')));
}
