// One service or job: why it does not run, its tasks, logs, versions and settings.

import { actionButton } from '../actions/dialog.js';
import { runJob } from '../actions/job.js';
import { changeImage, promote, restart, rollBack, scale } from '../actions/service.js';
import { path } from '../cluster/client.js';
import { usage } from '../cluster/lists.js';
import { imageOf, isJob, releasesOf, serviceState, stackOf, tasksOf } from '../cluster/objects.js';
import { query } from '../cluster/query.js';
import { may } from '../cluster/rights.js';
import { cluster } from '../cluster/state.js';
import { logPane } from '../logs/pane.js';
import { filteredHref, href } from '../ui/address.js';
import { h } from '../ui/element.js';
import { bytes, pairs, processor } from '../ui/format.js';
import { facts, header, lines, link, loaded, muted, notFound, section, tabs, time } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { isInternalLabel } from '../ui/words.js';
import { runTable } from './jobs.js';
import { serviceCharts } from './parts/charts.js';
import { alertConcerns, concernList } from './parts/concerns.js';
import { connectionSection } from './parts/connections.js';
import { serviceDiagnosis } from './parts/diagnosis.js';
import { keptLogsLink } from './parts/kept-logs.js';
import { serviceSettings } from './parts/service-settings.js';
import { addresses, replicas } from './parts/service-table.js';
import { taskSection } from './parts/task-table.js';
import { releaseText } from './stacks.js';
import { mayOpenTerminal } from './terminal.js';
import { timelinePart } from './timeline.js';

/** @param {string} name Or its ID. @param {string} part */
export function serviceView(name, part) {
  const service = cluster.service.all().find(({ Spec, ID }) => Spec.Name === name || ID === name);
  if (!service) return [notFound('service', name), keptLogsLink({ service: name })];
  const stack = stackOf(service);
  return [
    header(service.Spec.Name, {
      parents: [stack ? link(href('stacks', stack), stack) : link(href('services'), 'Services')],
      state: serviceState(service),
      tools: [terminalLink(service), may('write', 'service', service.Spec.Labels) && actions(service)],
    }),
    tabs(href('services', name), part, [
      ['', 'Overview', 'o'], ['logs', 'Logs', 'l'], ['timeline', 'Timeline', 'h'], ['versions', 'Versions', 'v'],
      ['settings', 'Settings'],
    ]),
    !part && summary(service),
    part === 'logs' && logPane([path`/services/${service.ID}`], { service: service.Spec.Name }),
    part === 'timeline' && timelinePart({ service: service.ID }),
    part === 'versions' && versionTable(service),
    part === 'settings' && serviceSettings(service),
  ];
}

/** @param {Api.Service} service */
function terminalLink(service) {
  const task = tasksOf(service).find(mayOpenTerminal);
  return task && h('a.button', { href: href('tasks', task.ID, 'terminal'), 'data-key': 't' }, 'Terminal');
}

/** @param {Api.Service} service */
function actions(service) {
  if (isJob(service)) return actionButton('Run', () => runJob(service), { key: 'r' });
  const update = service.UpdateStatus;
  return [
    actionButton('Restart', () => restart(service), { key: 'r' }),
    service.Spec.Mode?.Replicated && actionButton('Scale', () => scale(service), { key: 's' }),
    actionButton('Change image', () => changeImage(service), { key: 'i' }),
    update?.State.startsWith('rollback') === false && actionButton('Roll back', () => rollBack(service), { key: 'b' }),
    update?.AwaitsPromotion && actionButton('Promote', () => promote(service), { key: 'm', isPrimary: true }),
  ];
}

/** @param {Api.Service} service */
function summary(service) {
  const used = usage('services').get(service.ID);
  const { ContainerSpec, Placement } = service.Spec.TaskTemplate;
  const volumes = ContainerSpec.Mounts?.flatMap(({ Type, Source }) => (Type === 'volume' && Source) || []) ?? [];
  const releases = releasesOf(stackOf(service));
  const labels = pairs(service.Spec.Labels).filter((pair) => !isInternalLabel(pair.split('=')[0])).sort();
  const diagnosis = serviceDiagnosis(service);
  // The diagnosis says more than the alerts about tasks do.
  const alerts = alertConcerns().filter(({ alert }) =>
    alert?.Object.ID === service.ID && !(diagnosis && /^(service|job)-/.test(alert.Kind)));
  return [
    concernList(alerts),
    diagnosis,
    facts([
      ['Replicas', !isJob(service) && [replicas(service), service.Spec.Mode?.Global && muted(' one on each node')]],
      ['Image', imageOf(service.Spec)],
      ['Address', lines(addresses([service]))],
      ['Schedule', service.Spec.Labels?.['martlet.schedule']],
      ['CPU', used?.NanoCPUs !== undefined && [processor(used.NanoCPUs), limit(used.CPULimit, processor)]],
      ['Memory', used?.MemoryBytes !== undefined && [bytes(used.MemoryBytes), limit(used.MemoryLimit, bytes)]],
      ['Release', releases.length > 0 && releaseText(releases[0])],
      ['Volumes', lines(volumes.map((volume) => link(filteredHref('volumes', volume), volume)))],
      ['Constraints', lines(Placement?.Constraints ?? [])],
    ]),
    isJob(service) && section('Runs', runTable(service.JobRuns ?? [])),
    taskSection(tasksOf(service)),
    connectionSection('service', service.ID),
    serviceCharts(service),
    labels.length > 0 && section('Labels', h('p.labels', labels.map((label) => h('code', label)))),
  ];
}

/** @param {number | undefined} value @param {(value: number) => string} format */
const limit = (value, format) => value !== undefined && muted(` of ${format(value)}`);

/** @param {Api.Service} service */
function versionTable(service) {
  /** @type {Query<Api.ServiceVersion[]>} */
  const versions = query(path`/cluster/services/${service.ID}/versions`, { on: ['service'] });
  /** @param {Api.ServiceVersion} version */
  const action = (version) => {
    if (version.Present) return muted('current');
    if (version.Missing) return h('span.muted', { title: version.Missing.join(', ') }, 'incomplete');
    return may('write', 'service', service.Spec.Labels) && !isJob(service)
      && actionButton('Roll back to it', () => rollBack(service, version.Number));
  };
  return loaded(versions, (rows) => table({
    name: 'Versions', rows: [...rows].reverse(), key: ({ ID }) => ID, whenEmpty: 'No versions are stored.',
    columns: [
      { title: 'Version', width: 6, cell: (version) => version.Number },
      { title: 'Image', cell: (version) => imageOf(version.Spec) },
      { title: 'Reason', class: 'minor', cell: (version) => version.Reason },
      { title: 'By', width: 10, class: 'minor', cell: (version) => version.Author },
      { title: 'Created', width: 8, class: 'minor', cell: (version) => time(version.CreatedAt) },
      { title: 'Action', width: 8, class: 'number', cell: action },
    ],
  }));
}
