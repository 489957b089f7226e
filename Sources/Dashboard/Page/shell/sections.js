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
const isAdministrator = () => may('admin', 'cluster');
/** @param {string} group @param {Section[]} members */
const grouped = (group, members) => members.map((section) => ({ ...section, group }));

/** @type {Section[]} */
const sections = [
  { name: '', title: 'Overview', key: '1', isAllowed: () => true },
  ...grouped('Applications', [
    { name: 'stacks', title: 'Stacks', key: '2', isAllowed: readsSome('service') },
    { name: 'services', title: 'Services', key: '3', isAllowed: readsSome('service') },
    { name: 'jobs', title: 'Jobs', key: '4', isAllowed: readsSome('service') },
    { name: 'routes', title: 'Routes', key: '6', isAllowed: readsSome('service') },
    { name: 'logs', title: 'Logs', key: '8', isAllowed: readsSome('service') },
    { name: 'timeline', title: 'Timeline', key: '9', isAllowed: () => true },
  ]),
  ...grouped('Data', [
    { name: 'volumes', title: 'Volumes', key: '7', isAllowed: readsSome('volume') },
    { name: 'backups', title: 'Backups', isAllowed: readsAll('volume') },
    { name: 'images', title: 'Images', isAllowed: readsAll('image') },
    { name: 'secrets', title: 'Secrets', isAllowed: readsSome('secret') },
    { name: 'configs', title: 'Configs', isAllowed: readsSome('config') },
  ]),
  ...grouped('Cluster', [
    { name: 'nodes', title: 'Nodes', key: '5', isAllowed: () => cluster.node.all().length > 0 },
    { name: 'capacity', title: 'Capacity', isAllowed: readsAll('cluster') },
    { name: 'keys', title: 'Key-value store', isAllowed: readsAll('key') },
    { name: 'catalog', title: 'Service catalog', isAllowed: readsAll('catalog') },
  ]),
  ...grouped('Administration', [
    { name: 'setup', title: 'Setup', isAllowed: isAdministrator },
    { name: 'users', title: 'Users', isAllowed: isAdministrator },
    { name: 'audit', title: 'Audit log', isAllowed: isAdministrator },
  ]),
];

export const visibleSections = () => sections.filter((section) => section.isAllowed());
