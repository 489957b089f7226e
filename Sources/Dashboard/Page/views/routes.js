// Routes and their certificates.

import { routes, usage } from '../cluster/lists.js';
import { REFRESH_MS } from '../cluster/query.js';
import { href } from '../ui/address.js';
import { count, relative, rounded, UNKNOWN } from '../ui/format.js';
import { filterField, header, link, loaded, muted, status, warnings } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { routeLink } from './parts/service-table.js';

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
      whenEmpty: 'There are no routes. The label martlet.route gives a service a host name with HTTPS.',
      columns: [
        { title: 'Service', width: 11, cell: serviceLink },
        { title: 'Address', sort: (route) => route.URL, cell: routeLink },
        { title: 'State', class: 'wrap', cell: (route) => status(routeState(route)) },
        { title: 'Certificate', class: 'minor wrap', cell: certificate },
        rate('Requests', 'Requests'),
        rate('Failed', 'Errors'),
      ],
    }),
  ])];
}

/** @param {Api.Route} route */
const serviceLink = ({ Service, ServiceID }) =>
  (ServiceID === DASHBOARD ? muted('This dashboard') : link(href('services', Service), Service));

/** @param {Api.Route} route @returns {State} */
function routeState({ Problem, Maintenance, Redirect, Tasks, ServiceID }) {
  if (Problem) return { tone: 'bad', text: Problem };
  if (ServiceID === DASHBOARD) return { tone: 'good', text: 'served by the managers' };
  if (Maintenance) return { tone: 'warning', text: 'maintenance' };
  if (Redirect) return { tone: 'idle', text: `redirects to ${Redirect}` };
  return { tone: Tasks.length ? 'good' : 'bad', text: count(Tasks.length, 'task') };
}

/** @param {Api.Route} route */
function certificate({ Certificate }) {
  if (!Certificate) return UNKNOWN;
  if (Certificate.Problem) return status({ tone: 'warning', text: Certificate.Problem });
  return [Certificate.Issuer, Certificate.ExpiresAt && muted(`, expires ${relative(Certificate.ExpiresAt)}`)];
}
