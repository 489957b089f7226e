// A table of services, as the overview, the list of services and a stack show it.

import { routes, usage, usageHistory } from '../../cluster/lists.js';
import { imageOf, isJob, rank, serviceState } from '../../cluster/objects.js';
import { href } from '../../ui/address.js';
import { h } from '../../ui/element.js';
import { bytes, processor, UNKNOWN } from '../../ui/format.js';
import { link, muted, status } from '../../ui/parts.js';
import { sparkline } from '../../ui/plot.js';
import { table } from '../../ui/table.js';

const SPARKLINE_SECONDS = 1800;

/** @param {Api.Service} service */
export function replicas(service) {
  const { RunningTasks, DesiredTasks } = service.ServiceStatus;
  return isJob(service) || serviceState(service).text === 'completed' ? UNKNOWN : `${RunningTasks} / ${DesiredTasks}`;
}

/** @param {Api.Route} route */
export const routeName = ({ URL }) => URL.replace(/^https:\/\/|\/$/g, '');

/**
 * A link to the site that a route serves. Patterns such as `*.example.com` stay text.
 * @param {Api.Route} route
 */
export function routeLink(route) {
  const [{ URL }, text] = [route, routeName(route)];
  return /^https?:\/\/[^*$]+$/.test(URL) ? h('a', { href: URL, target: '_blank', rel: 'noreferrer' }, text) : text;
}

/**
 * The routes and published ports of services.
 * @param {Api.Service[]} services
 * @returns {Children}
 */
export function addresses(services) {
  const ids = new Set(services.map(({ ID }) => ID));
  const ports = services.flatMap(({ Endpoint }) => Endpoint.Ports ?? []).filter((port) => port.PublishedPort);
  return [
    ...(routes().value?.Routes ?? []).filter(({ ServiceID }) => ids.has(ServiceID)).map(routeLink),
    ...ports.map(({ PublishedPort, TargetPort }) => `:${PublishedPort} → ${TargetPort}`),
  ];
}

/**
 * The first item, and how many follow.
 * @param {Children} items
 */
export const firstOf = (items) => [items[0], items.length > 1 && muted(` +${items.length - 1}`)];

/** @param {Api.Service[]} services */
export function serviceTable(services) {
  const used = usage('services');
  const series = usageHistory('services', services, SPARKLINE_SECONDS).value?.Series;
  /**
   * @param {string} title
   * @param {'NanoCPUs' | 'MemoryBytes'} figure
   * @param {(value?: number) => string} format
   * @returns {import('../../ui/table.js').Column<Api.Service>}
   */
  const figureColumn = (title, figure, format) => ({
    title, class: 'number minor', width: series ? 9.5 : 6.5, sort: ({ ID }) => used.get(ID)?.[figure],
    cell: ({ ID }) => [
      sparkline(series?.find((row) => row.ID === ID)?.[figure]), h('span.figure', format(used.get(ID)?.[figure])),
    ],
  });
  return table({
    name: 'Services', rows: services, key: ({ ID }) => ID, whenEmpty: 'There are no services.',
    text: (service) => `${service.Spec.Name} ${imageOf(service.Spec)} ${serviceState(service).text}`,
    columns: [
      {
        title: 'Service', sort: ({ Spec }) => Spec.Name,
        cell: ({ Spec }) => link(href('services', Spec.Name), Spec.Name),
      },
      {
        title: 'State', width: 10, sort: (service) => -rank(serviceState(service).tone),
        cell: (service) => status(serviceState(service)),
      },
      {
        title: 'Replicas', width: 6, class: 'number', sort: (service) => service.ServiceStatus.DesiredTasks,
        cell: replicas,
      },
      { title: 'Image', class: 'minor', cell: ({ Spec }) => h('span.muted', { title: imageOf(Spec) }, imageOf(Spec)) },
      { title: 'Address', class: 'minor', cell: (service) => firstOf(addresses([service])) },
      figureColumn('CPU', 'NanoCPUs', processor),
      figureColumn('Memory', 'MemoryBytes', bytes),
    ],
  });
}
