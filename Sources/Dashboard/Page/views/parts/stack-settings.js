// The services, domains, variables and registry logins of a stack.

import {
  applyVariables, changeDomain, pendingText, setVariables, unsetVariable,
} from '../../actions/stack-settings.js';
import { actionButton } from '../../actions/dialog.js';
import { editService } from '../../actions/service-form.js';
import { addLogin, mayTestLogins, removeLogin, testLogin } from '../../actions/setup/logins.js';
import { path } from '../../cluster/client.js';
import { routes } from '../../cluster/lists.js';
import { servicesOf } from '../../cluster/objects.js';
import { query } from '../../cluster/query.js';
import { settingsOf } from '../../cluster/settings.js';
import { href } from '../../ui/address.js';
import { redraw, retain } from '../../ui/draw.js';
import { h } from '../../ui/element.js';
import { UNKNOWN } from '../../ui/format.js';
import { button, link, loaded, notice, section, toolSection } from '../../ui/parts.js';
import { table } from '../../ui/table.js';
import { routeLink } from './service-table.js';

/** @param {string} stack @returns {Query<Api.StackSettings>} Not polled, because each reading is audited. */
export const stackSettings = (stack) =>
  query(path`/cluster/stacks/${stack}/settings`, { on: ['release'], everyMs: Infinity });

/** @param {string} stack */
export const settingsPart = (stack) => loaded(stackSettings(stack), (settings) => {
  const { Stack: { Variables, Logins } } = settings;
  const pending = pendingText(settings);
  return [
    section('Services', serviceTable(stack)),
    section('Domains', loaded(routes(), ({ Routes }) => domainTable(stack, Routes, Variables))),
    toolSection('Variables', actionButton('Add, or paste a .env file', () => setVariables(stack, Variables)),
      pending && notice('warning', pending, ' ', actionButton('Apply', () => applyVariables(stack))),
      variableTable(stack, settings)),
    toolSection('Registry logins', actionButton('Add a login', () => addLogin(stack)), loginTable(stack, Logins)),
  ];
});

/** @param {string} stack */
function serviceTable(stack) {
  /** @param {string} title @param {string} key */
  const column = (title, key) => ({
    title, class: 'minor', cell: (/** @type {Api.Service} */ { Spec }) =>
      settingsOf(Spec).find((setting) => setting.key === key)?.read(Spec) || UNKNOWN,
  });
  return table({
    name: 'Services', rows: servicesOf(stack), key: ({ ID }) => ID, whenEmpty: 'This stack has no services.',
    columns: [
      { title: 'Service', cell: ({ Spec }) => link(href('services', Spec.Name, 'settings'), Spec.Name) },
      { ...column('Replicas', 'deploy.replicas'), width: 6 },
      { ...column('Memory limit', 'deploy.resources.limits.memory'), width: 8 },
      { ...column('CPU limit', 'deploy.resources.limits.cpus'), width: 7 },
      column('Health check', 'healthcheck.test'),
      {
        title: 'Action', width: 7, class: 'number',
        cell: (service) => actionButton('Edit', () => editService(service)),
      },
    ],
  });
}

/** @param {string} stack @param {Labels} logins */
const loginTable = (stack, logins = {}) => table({
  name: 'Logins', rows: Object.keys(logins).sort(), key: String, whenEmpty: 'Only private images need a login.',
  columns: [
    { title: 'Registry', cell: String },
    {
      title: 'Action', width: 11, class: 'number wrap',
      cell: (registry) => [
        mayTestLogins() && actionButton('Test', () => testLogin(registry, logins[registry])), ' ',
        actionButton('Remove', () => removeLogin(stack, registry)),
      ],
    },
  ],
});

/** @param {string} stack @param {Api.Route[]} all @param {Record<string, Api.Variable>} variables */
function domainTable(stack, all, variables) {
  const rows = servicesOf(stack).flatMap((service) =>
    all.filter(({ ServiceID }) => ServiceID === service.ID).map((route) =>
      ({ service, route, host: /^https?:\/\/([^/:]+\.[^/:]+)/.exec(route.URL)?.[1] })));
  return table({
    name: 'Domains', rows, key: ({ route }) => route.Route,
    whenEmpty: 'This stack has no routes. Edit a service to give it a host name with HTTPS.',
    columns: [
      { title: 'Service', width: 11, class: 'minor', cell: ({ service }) => service.Spec.Name },
      { title: 'Address', class: 'wrap', cell: ({ route }) => routeLink(route) },
      {
        title: 'Action', width: 7, class: 'number',
        cell: ({ service, host }) => host
          && actionButton('Change', () => changeDomain(stack, service, host, variables)),
      },
    ],
  });
}

/** @param {string} stack @param {Api.StackSettings} settings */
function variableTable(stack, { Stack: { Variables: variables }, VariableStatuses }) {
  const shown = retain(`secrets ${stack}`, () => new Set());
  const value = (/** @type {string} */ name) => (variables[name].Secret && !shown.has(name)
    ? button('Show', () => shown.add(name) && redraw()) : h('code', variables[name].Value));
  /** @param {string} name Double quotes keep any value, if these signs are escaped. */
  const line = (name) => `${name}="${variables[name].Secret ? '' : variables[name].Value.replace(/["$\\]/g, '\\$&')}"`;
  return table({
    name: 'Variables', rows: Object.keys(variables).sort(), key: String,
    whenEmpty: 'This stack has no variables of its own. Its Compose file reads them as ${NAME}.',
    columns: [
      { title: 'Name', class: 'wrap', cell: String },
      { title: 'Value', class: 'wrap', cell: value },
      { title: 'Status', width: 7, cell: (name) => VariableStatuses?.[name] },
      {
        title: 'Action', width: 11, class: 'number wrap',
        cell: (name) => [
          actionButton('Edit', () => setVariables(stack, variables, line(name))), ' ',
          actionButton('Remove', () => unsetVariable(stack, name, variables[name])),
        ],
      },
    ],
  });
}
