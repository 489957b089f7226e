// The page of an application: one stack with its services, settings, logs, releases and data.

import {
  backUpStack, changeStack, isStopped, removeStack, restoreStack, rollBackWithData, upgradeApplication,
} from '../actions/application.js';
import { actionButton } from '../actions/dialog.js';
import { rollBackStack, rollbackTargets } from '../actions/stack.js';
import { path } from '../cluster/client.js';
import { isAsleep, releasesOf, releaseState, servicesOf, stackState, tasksOf } from '../cluster/objects.js';
import { query } from '../cluster/query.js';
import { may } from '../cluster/rights.js';
import { logPane } from '../logs/pane.js';
import { href } from '../ui/address.js';
import { h } from '../ui/element.js';
import { header, link, muted, notFound, preformatted, section, status, tabs, time } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { archives } from './parts/archives.js';
import { stackDataCharts } from './parts/charts.js';
import { alertConcerns, concernList } from './parts/concerns.js';
import { connectionSection } from './parts/connections.js';
import { dataPlaces, dataTable } from './parts/data-table.js';
import { keptLogsLink } from './parts/kept-logs.js';
import { filesPart } from './parts/place-files.js';
import { serviceTable } from './parts/service-table.js';
import { newerImages, recentReleases, stackFacts } from './parts/stack-home.js';
import { settingsPart } from './parts/stack-settings.js';
import { sourcePart } from './parts/stack-source.js';
import { hasReports, taskSection } from './parts/task-table.js';
import { deployLink } from './stacks.js';
import { timelinePart } from './timeline.js';

/** @param {string} stack @param {string} part */
export function stackView(stack, part) {
  const services = servicesOf(stack);
  if (!services.length && !releasesOf(stack).length) return [notFound('stack', stack), keptLogsLink({ stack })];
  const mayChange = services.every(({ Spec }) => may('write', 'service', Spec.Labels));
  const mayRollBack = mayChange && rollbackTargets(stack).length > 0;
  const own = alertConcerns().filter(({ alert }) => alert?.Object.Stack === stack);
  const obstacle = services.find(({ Sleep }) => Sleep?.Obstacle)?.Sleep?.Obstacle;
  return [
    header(stack, {
      parents: [link(href('stacks'), 'Stacks')],
      state: stackState(stack),
      tools: mayChange && actions(stack, mayRollBack),
    }),
    tabs(href('stacks', stack), part === 'files' ? 'data' : part, [
      ['', 'Overview', 'o'], ['logs', 'Logs', 'l'], ['timeline', 'Timeline', 'h'], ['releases', 'Releases', 'v'],
      ['data', 'Data', 'a'], mayChange && ['source', 'Source'], mayChange && ['settings', 'Settings'],
    ]),
    !part && [
      concernList(own), obstacle && h('p', muted(`This stack does not sleep: ${obstacle}.`)),
      stackFacts(stack, mayChange), section('Services', serviceTable(services)),
      services.filter(hasReports).map((service) => taskSection(tasksOf(service), `Tasks of ${service.Spec.Name}`)),
      stackArchives(stack), recentReleases(stack), newerImages(stack, mayChange), connectionSection('stack', stack),
    ],
    part === 'logs' && logPane(services.map(({ ID }) => path`/services/${ID}`), { stack }),
    part === 'timeline' && timelinePart({ stack }),
    part === 'releases' && [lastFailure(stack), releaseTable(stack, mayRollBack)],
    part === 'data' && [
      mayChange && dataActions(stack, mayRollBack), dataTable(stack), stackArchives(stack),
      stackDataCharts(stack, services),
    ],
    part === 'files' && filesPart(stack),
    part === 'source' && sourcePart(stack),
    part === 'settings' && [
      settingsPart(stack), h('div.toolbar', actionButton('Remove the stack', () => removeStack(stack))),
    ],
  ];
}

/** @param {string} stack @param {boolean} mayRollBack */
function actions(stack, mayRollBack) {
  const [newest] = releasesOf(stack);
  const stopped = servicesOf(stack).map(isStopped);
  /** @type {('Stop' | 'Start' | 'Restart')[]} */
  const verbs = stopped.includes(false) ? ['Restart', 'Stop'] : [];
  if (stopped.includes(true) || servicesOf(stack).some(isAsleep)) verbs.push('Start');
  return [
    verbs.map((verb) => actionButton(verb, () => changeStack(stack, verb))),
    mayRollBack && actionButton('Roll back', () => rollBackStack(stack), { key: 'b' }),
    newest?.Template ? actionButton('Upgrade', () => upgradeApplication(stack)) : !newest?.Source && deployLink(stack),
  ];
}

/** @param {string} stack @param {boolean} mayRollBack */
function dataActions(stack, mayRollBack) {
  const places = dataPlaces(stack).value ?? [];
  /** @type {Api.VolumeBackup[]} */
  const saved = query(path`/cluster/volume-backups?stack=${stack}`, { on: ['volume'] }).value ?? [];
  return places.length > 0 && h('div.toolbar',
    actionButton('Back up', () => backUpStack(stack, places)),
    saved.length > 0 && actionButton('Restore', () => restoreStack(stack, saved)),
    mayRollBack && actionButton('Roll back with data', () => rollBackWithData(stack)));
}

/** @param {string} stack Each replica lists the archive of its service. */
function stackArchives(stack) {
  const all = dataPlaces(stack).value?.flatMap(({ Archive }) => Archive ?? []) ?? [];
  return all.length > 0 && archives([...new Map(all.map((archive) => [archive.Service, archive])).values()]);
}

/**
 * Why the newest release has failed, or the one that it has rolled back.
 * @param {string} stack
 */
function lastFailure(stack) {
  const [newest, former] = releasesOf(stack);
  const failed = newest?.Reason.startsWith('rollback') && !newest.Failure ? former : newest;
  return failed?.Failure && h('section.diagnosis.card.bad',
    h('h2', `Why did release ${failed.Number} fail?`), preformatted(failed.Failure));
}

/** @param {string} stack @param {boolean} mayRollBack */
function releaseTable(stack, mayRollBack) {
  /** @param {Api.Release} release */
  const description = ({ Reason, Source, Checkout: commit = Source?.Commit, Failure }) => [
    Reason, commit && muted(` ${commit.replace(/^(\w{8})\w*/, '$1')}`),
    Failure && muted(`: ${Failure.split('\n')[0]}`),
  ];
  return table({
    name: 'Releases', rows: releasesOf(stack), key: ({ ID }) => ID, whenEmpty: 'This stack has no releases.',
    columns: [
      { title: 'Release', width: 6, cell: (release) => `#${release.Number}` },
      { title: 'State', width: 8, cell: (release) => status(releaseState(release)) },
      { title: 'Reason', class: 'wrap minor', cell: description },
      { title: 'By', width: 10, class: 'minor', cell: (release) => release.Author },
      { title: 'Created', width: 8, cell: (release) => time(release.CreatedAt) },
      mayRollBack && {
        title: 'Action', width: 8, class: 'number',
        cell: (release) => rollbackTargets(stack).includes(release)
          && actionButton('Roll back to it', () => rollBackStack(stack, release.Number)),
      },
    ],
  });
}
