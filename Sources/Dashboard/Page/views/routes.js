// Routes and their certificates, and one route with its charts.

import { routes, usage } from '../cluster/lists.js';
import { stackOf } from '../cluster/objects.js';
import { REFRESH_MS } from '../cluster/query.js';
import { cluster } from '../cluster/state.js';
import { href, logsHref } from '../ui/address.js';
import { h } from '../ui/element.js';
import { count, relative, rounded, UNKNOWN } from '../ui/format.js';
import { facts, filterField, header, lines, link, loaded, muted, notFound, status, warnings } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { routeCharts } from './parts/charts.js';
import { routeLink, routeName } from './parts/service-table.js';

/** The service ID in the dashboard's own route. */
const DASHBOARD = 'dashboard';

export function routesView() {
  const used = usage('routes');
  /**
   * @param {string} title
   * @param {'Requests' | 'Errors'} figure
   * @returns {import('../ui/table.js').Column<Api.Route>}
   */
  const rate = (title, figure) => ({
    title, width: 7, class: 'number minor', sort: ({ Route }) => used.get(Route)?.[figure],
    cell: ({ Route }) => (used.has(Route) ? `${rounded(used.get(Route)?.[figure] ?? 0)}/s` : UNKNOWN),
  });
  return [header('Routes', { tools: filterField() }), loaded(routes(REFRESH_MS), ({ Routes, Warnings }) => [
    warnings(Warnings),
    table({
      name: 'Routes', rows: Routes, key: (route) => `${route.Route} ${route.ServiceID}`,
      text: (route) => `${route.URL} ${route.Service}`,
      whenEmpty: 'The reverse proxy has no routes. The label martlet.route gives a service a host name with HTTPS.',
      columns: [
        { title: 'Route', sort: routeName, cell: (route) => link(href('routes', route.Route), routeName(route)) },
        { title: 'Service', width: 11, cell: serviceLink },
        { title: 'State', class: 'wrap', cell: (route) => status(routeState(route)) },
        { title: 'Certificate', class: 'minor wrap', cell: certificate },
        rate('Requests', 'Requests'),
        rate('Failed', 'Errors'),
      ],
    }),
  ])];
}

/** @param {string} id */
export function routeView(id) {
  return loaded(routes(REFRESH_MS), ({ Routes }) => {
    // Several services can ask for one address.
    const named = Routes.filter(({ Route }) => Route === id);
    const route = named.find(({ Problem }) => !Problem) ?? named[0];
    if (!route) return notFound('route', id);
    const service = cluster.service.get(route.ServiceID);
    // A pattern is the host of no request.
    const host = /^https?:\/\/([\w.-]+)([:/]|$)/.exec(route.URL)?.[1];
    const requests = { of: 'routes', host, service: service?.Spec.Name };
    return [
      header(routeName(route), {
        parents: [link(href('routes'), 'Routes')],
        tools: h('a.button', { href: logsHref(requests), 'data-key': 'l' }, 'Search its requests'),
      }),
      facts([
        ['State', status(routeState(route))], ['Address', routeLink(route)],
        ['Service', serviceLink(route)], ['Tasks', lines(route.Tasks)], ['Certificate', certificate(route)],
        ['Protection', route.Protections?.join(', ')],
      ]),
      !route.Problem && routeCharts(route, requests, service && stackOf(service)),
    ];
  });
}

/** @param {Api.Route} route */
const serviceLink = ({ Service, ServiceID }) =>
  (ServiceID === DASHBOARD ? muted('This dashboard') : link(href('services', Service), Service));

/** @param {Api.Route} route @returns {State} */
function routeState({ Problem, Maintenance, Redirect, Asleep, Waking, Tasks, ServiceID }) {
  if (Problem) return { tone: 'bad', text: Problem };
  if (ServiceID === DASHBOARD) return { tone: 'good', text: 'served by the managers' };
  if (Maintenance) return { tone: 'warning', text: 'maintenance' };
  if (Redirect) return { tone: 'idle', text: `redirects to ${Redirect}` };
  if (Asleep) return { tone: 'idle', text: 'asleep' };
  if (Waking) return { tone: 'busy', text: 'waking' };
  return { tone: Tasks.length ? 'good' : 'bad', text: count(Tasks.length, 'task') };
}

/** @param {Api.Route} route */
function certificate({ Certificate }) {
  if (!Certificate) return UNKNOWN;
  if (Certificate.Problem) return status({ tone: 'warning', text: Certificate.Problem });
  return [Certificate.Issuer, Certificate.ExpiresAt && muted(`, expires ${relative(Certificate.ExpiresAt)}`)];
}
