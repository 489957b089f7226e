// The sections of the page, in the order of the navigation.

import { may, maySome } from '../cluster/rights.js';
import { cluster } from '../cluster/state.js';

/**
 * @typedef {object} Section
 * @property {string} name The first segment of its addresses.
 * @property {string} title
 * @property {string} [group] Its heading in the navigation.
 * @property {string} [key]
 * @property {() => boolean} isAllowed
 */

const readsSome = (/** @type {string} */ kind) => () => maySome('read', kind);
const readsAll = (/** @type {string} */ kind) => () => may('read', kind);

/** @type {Section[]} */
const sections = [
  { name: '', title: 'Overview', key: '1', isAllowed: () => true },
  { name: 'stacks', title: 'Stacks', key: '2', isAllowed: readsSome('service') },
  { name: 'services', title: 'Services', key: '3', isAllowed: readsSome('service') },
  { name: 'jobs', title: 'Jobs', key: '4', isAllowed: readsSome('service') },
  { name: 'nodes', title: 'Nodes', key: '5', isAllowed: () => cluster.node.all().length > 0 },
  { name: 'capacity', title: 'Capacity', isAllowed: readsAll('cluster') },
  { name: 'routes', title: 'Routes', key: '6', isAllowed: readsSome('service') },
  { name: 'volumes', title: 'Volumes', group: 'Data', key: '7', isAllowed: readsSome('volume') },
  { name: 'backups', title: 'Backups', group: 'Data', isAllowed: readsAll('volume') },
  { name: 'images', title: 'Images', group: 'Data', isAllowed: readsAll('image') },
  { name: 'secrets', title: 'Secrets', group: 'Data', isAllowed: readsSome('secret') },
  { name: 'configs', title: 'Configs', group: 'Data', isAllowed: readsSome('config') },
  { name: 'logs', title: 'Logs', group: 'History', key: '8', isAllowed: readsSome('service') },
  { name: 'timeline', title: 'Timeline', group: 'History', key: '9', isAllowed: () => true },
  { name: 'setup', title: 'Set-up', group: 'Cluster', isAllowed: () => may('admin', 'cluster') },
  { name: 'keys', title: 'Keys', group: 'Cluster', isAllowed: readsAll('key') },
  { name: 'catalog', title: 'Catalog', group: 'Cluster', isAllowed: readsAll('catalog') },
  { name: 'users', title: 'Users', group: 'Cluster', isAllowed: () => may('admin', 'cluster') },
  { name: 'audit', title: 'Audit log', group: 'Cluster', isAllowed: () => may('admin', 'cluster') },
];

export const visibleSections = () => sections.filter((section) => section.isAllowed());
