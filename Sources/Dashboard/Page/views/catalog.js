// The services that DNS and Consul's API know, and their instances.

import { path } from '../cluster/client.js';
import { query } from '../cluster/query.js';
import { href } from '../ui/address.js';
import { filterField, header, link, loaded, status } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @param {string} [name] */
export function catalogView(name) {
  if (name) return [header(name, { parents: [link(href('catalog'), 'Service catalog')] }), instanceTable(name)];
  /** @type {Query<Record<string, string[]>>} */
  const services = query('/v1/catalog/services', { on: ['service'] });
  return [header('Service catalog', { tools: filterField() }), loaded(services, (tags) => table({
    name: 'Catalog', rows: Object.keys(tags).sort(), key: String, text: (service) => `${service} ${tags[service]}`,
    whenEmpty: 'The catalog is empty.',
    columns: [
      { title: 'Service', cell: (service) => link(href('catalog', service), service) },
      { title: 'Tags', cell: (service) => tags[service].join(', ') },
    ],
  }))];
}

/** @param {string} name */
function instanceTable(name) {
  /** @type {Query<Api.Instance[]>} */
  const instances = query(path`/v1/health/service/${name}`, { on: ['task'] });
  const failing = (/** @type {Api.Instance} */ { Checks }) =>
    Checks.find(({ Status }) => Status === 'critical') ?? Checks.find(({ Status }) => Status !== 'passing');
  /** @param {Api.Instance} instance @returns {State} */
  const health = (instance) => {
    const text = failing(instance)?.Status ?? 'passing';
    return { tone: text === 'passing' ? 'good' : text === 'critical' ? 'bad' : 'warning', text };
  };
  return loaded(instances, (rows) => table({
    name: 'Instances', rows, key: ({ Node, Service }) => `${Node.Node} ${Service.ID}`,
    whenEmpty: 'It has no instances.',
    columns: [
      {
        title: 'Address',
        cell: ({ Node, Service }) => [Service.Address || Node.Address, Service.Port > 0 && `:${Service.Port}`],
      },
      { title: 'Health', width: 8, cell: (instance) => status(health(instance)) },
      { title: 'Node', cell: ({ Node }) => Node.Node },
      { title: 'Output', class: 'minor wrap', cell: (instance) => failing(instance)?.Output },
    ],
  }));
}
