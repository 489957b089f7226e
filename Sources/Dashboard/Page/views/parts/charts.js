// The history of the metrics of a node, a service, a route and places of data, with releases marked.

import { usageHistory } from '../../cluster/lists.js';
import { releasesOf, stackOf } from '../../cluster/objects.js';
import { maySome } from '../../cluster/rights.js';
import { timeline } from '../../cluster/timeline.js';
import { logsHref, parameter, setParameters } from '../../ui/address.js';
import { chart } from '../../ui/chart.js';
import { h } from '../../ui/element.js';
import { bytes, count, milliseconds, processor } from '../../ui/format.js';
import { empty, loaded, select, warnings } from '../../ui/parts.js';
import { fixedRange } from '../../ui/range.js';

/** @typedef {import('../../ui/chart.js').Chart} Chart */
/** @typedef {Parameters<logsHref>[0]} LogFilters */

/** @type {Unit} */
export const SIZE = { format: bytes, least: 2048, isBinary: true };
/** @type {Unit} */
const TRAFFIC = { ...SIZE, format: (value) => `${bytes(value)}/s` };
/** @type {Unit} One request a minute must not read as zero. */
const RATE = {
  format: (value) => `${value.toLocaleString('en', { maximumSignificantDigits: value < 10 ? 2 : 3 })}/s`, least: 0.2,
};
/** @type {{title: string, figures: Partial<Record<Api.Figure, string>>, unit: Unit, logs?: LogFilters}[]} */
const CHARTS = [
  { title: 'CPU', figures: { NanoCPUs: '' }, unit: { format: processor, least: 1e7 } },
  { title: 'Memory', figures: { MemoryBytes: '' }, unit: SIZE },
  { title: 'Network', figures: { ReceivedBytes: 'in', SentBytes: 'out' }, unit: TRAFFIC },
  { title: 'Requests', figures: { Requests: '' }, unit: RATE, logs: { of: 'routes' } },
  { title: 'Failed requests', figures: { Errors: '' }, unit: RATE, logs: { of: 'routes', status: '5xx' } },
  {
    title: 'Duration', figures: { Duration50: 'p50', Duration95: 'p95', Duration99: 'p99' },
    unit: { format: milliseconds, least: 2 }, logs: { of: 'routes' },
  },
  { title: 'Disk', figures: { DiskBytes: '' }, unit: SIZE },
];
/** @type {[string, string][]} By their hours. */
const SPANS = [
  ['', 'Last hour'], ['6', 'Last 6 hours'], ['24', 'Last day'], ['168', 'Last 7 days'], ['720', 'Last 30 days'],
];
const MARKS_REFRESH_MS = 60000;

const seconds = () => (Number(parameter('hours')) || 1) * 3600;

/** @param {Api.History} history @param {Omit<Chart, 'start' | 'step'>} options */
export const historyChart = ({ Start, StepSeconds }, options) =>
  chart({ ...options, start: Date.parse(Start), step: StepSeconds * 1000 });

/**
 * Opens the logs of the time that is selected in a chart.
 * @param {LogFilters} filters
 * @returns {Chart['action']}
 */
export function logsAction(filters) {
  const open = (/** @type {TimeRange} */ range) => location.assign(logsHref({ ...filters, ...fixedRange(range) }));
  return maySome('read', 'service') && { label: 'Open the logs', open };
}

/** @param {Api.Node} node */
export const nodeCharts = (node) => historySection([figureCharts('nodes', node.ID, {}, [])]);

/** @param {Api.Service} service */
export function serviceCharts(service) {
  const [logs, marks] = [{ service: service.Spec.Name }, releaseMarks(stackOf(service))];
  return historySection([figureCharts('services', service.ID, logs, marks), dataCharts([service], logs, marks)]);
}

/** @param {Api.Route} route @param {LogFilters} logs @param {string | undefined} stack */
export const routeCharts = (route, logs, stack) =>
  historySection([figureCharts('routes', route.Route, logs, releaseMarks(stack))]);

/** @param {string} stack @param {Api.Service[]} services */
export const stackDataCharts = (stack, services) =>
  services.some(hasMounts) && historySection([dataCharts(services, { stack }, releaseMarks(stack))]);

/** @param {Api.Service} service */
const hasMounts = ({ Spec }) => Boolean(Spec.TaskTemplate.ContainerSpec.Mounts?.length);

/** @typedef {{history: Query<Api.History>, charts: Children}} ChartGroup */

/**
 * @param {'nodes' | 'services' | 'routes'} of
 * @param {string} ID
 * @param {LogFilters} scope
 * @param {Chart['marks']} marks
 * @returns {ChartGroup}
 */
function figureCharts(of, ID, scope, marks) {
  const history = usageHistory(of, [{ ID }], seconds());
  const { value } = history;
  const charts = CHARTS.flatMap(({ title, figures, unit, logs }) => {
    const series = Object.entries(figures).flatMap(([figure, name]) => {
      const values = value?.Series[0]?.[/** @type {Api.Figure} */ (figure)];
      return values ? { name, values } : [];
    });
    const action = logsAction({ ...scope, ...logs });
    return value && series.length ? historyChart(value, { title, series, unit, marks, action }) : [];
  });
  return { history, charts };
}

/** @param {Api.Service[]} services @param {LogFilters} scope @param {Chart['marks']} marks @returns {ChartGroup} */
function dataCharts(services, scope, marks) {
  const history = usageHistory('data', services.filter(hasMounts), seconds());
  const { value } = history;
  // Several services can use one place.
  const places = new Map(value?.Series.map(({ ID, DiskBytes }) => [ID, DiskBytes]));
  const charts = [...places].flatMap(([name, values]) => (value && values ? historyChart(value, {
    title: `Size of ${name}`, series: [{ values }], unit: SIZE, marks, action: logsAction(scope),
  }) : []));
  return { history, charts };
}

/**
 * The state has only the last releases of a stack, and the timeline has the older ones too.
 * @param {string | undefined} stack
 */
function releaseMarks(stack) {
  if (!stack) return [];
  const range = { range: `${seconds() / 60}`, from: '', to: '' };
  const entries = timeline({ stack, kind: 'release' }, range, { everyMs: MARKS_REFRESH_MS }).value?.Entries ?? [];
  const times = new Map([
    ...entries.map(({ Release, Time }) => /** @type {const} */ ([Release, Time])).reverse(),
    ...releasesOf(stack).map(({ Number, CreatedAt }) => /** @type {const} */ ([Number, CreatedAt])),
  ]);
  return [...times].flatMap(([number, time]) => (number ? { time: Date.parse(time), label: `#${number}` } : []))
    .sort((a, b) => a.time - b.time);
}

/** @param {ChartGroup[]} groups */
function historySection(groups) {
  const charts = groups.flatMap((group) => group.charts);
  const missing = Math.max(...groups.map(({ history }) => history.value?.MissingNodes ?? 0));
  const setHours = (/** @type {string} */ hours) => setParameters({ hours });
  return h('section', { key: 'History' },
    h('div.heading', h('h2', 'History'),
      select({ 'aria-label': 'Time span', value: parameter('hours') }, SPANS, setHours)),
    missing > 0 && warnings([`the metrics of ${count(missing, 'node')} are missing.`]),
    charts.length ? h('div.charts', charts)
      : loaded(groups[0].history, () => empty('No metrics for this time. Nodes collect them once per minute.')));
}
