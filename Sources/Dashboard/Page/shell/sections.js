// The sections of the page: their addresses, views and places in the navigation.

import { may, maySome } from '../cluster/rights.js';
import { backupsView } from '../views/backups.js';
import { catalogView } from '../views/catalog.js';
import { deployView } from '../views/deploy.js';
import { eventsView } from '../views/events.js';
import { configView, filesView } from '../views/files.js';
import { imagesView } from '../views/images.js';
import { jobsView } from '../views/jobs.js';
import { keysView } from '../views/keys.js';
import { mapView } from '../views/map.js';
import { nodeView } from '../views/node.js';
import { overviewView } from '../views/overview.js';
import { routesView } from '../views/routes.js';
import { serviceView } from '../views/service.js';
import { servicesView } from '../views/services.js';
import { stackView } from '../views/stack.js';
import { stacksView } from '../views/stacks.js';
import { taskView } from '../views/task.js';
import { volumeView } from '../views/volume.js';
import { volumesView } from '../views/volumes.js';

/**
 * @typedef {object} Section
 * @property {string} name The first segment of its addresses.
 * @property {string} title
 * @property {() => Child} [list] The view at `#/NAME`.
 * @property {(id: string, part: string) => Child} [detail] The view at `#/NAME/ID/PART`.
 * @property {string} [group] Its heading in the navigation. Without one it is not listed.
 * @property {string} [reads] It is listed if the caller may read some objects of this kind.
 * @property {string} [readsAll] It is listed if the caller may read all objects of this kind.
 * @property {string} [key]
 */

/** @type {Section[]} */
export const sections = [
  { name: '', title: 'Overview', group: '', key: '1', list: overviewView },
  { name: 'stacks', title: 'Stacks', group: '', key: '2', reads: 'service', list: stacksView, detail: stackView },
  {
    name: 'services', title: 'Services', group: '', key: '3', reads: 'service', list: servicesView, detail: serviceView,
  },
  { name: 'jobs', title: 'Jobs', group: '', key: '4', reads: 'service', list: jobsView },
  { name: 'nodes', title: 'Nodes', group: '', key: '5', reads: 'node', list: mapView, detail: nodeView },
  { name: 'routes', title: 'Routes', group: '', key: '6', reads: 'service', list: routesView },
  {
    name: 'volumes', title: 'Volumes', group: 'Data', key: '7', reads: 'volume', list: volumesView, detail: volumeView,
  },
  { name: 'backups', title: 'Backups', group: 'Data', readsAll: 'volume', list: backupsView },
  { name: 'images', title: 'Images', group: 'Data', readsAll: 'image', list: imagesView },
  { name: 'secrets', title: 'Secrets', group: 'Data', reads: 'secret', list: () => filesView('secret') },
  {
    name: 'configs', title: 'Configs', group: 'Data', reads: 'config',
    list: () => filesView('config'), detail: configView,
  },
  { name: 'keys', title: 'Keys', group: 'Cluster', readsAll: 'key', list: keysView, detail: keysView },
  { name: 'catalog', title: 'Catalog', group: 'Cluster', readsAll: 'catalog', list: catalogView, detail: catalogView },
  { name: 'events', title: 'Events', group: 'Cluster', readsAll: 'cluster', list: eventsView },
  { name: 'deploy', title: 'Deploy', list: deployView, detail: deployView },
  { name: 'tasks', title: 'Tasks', detail: taskView },
];

export function visibleSections() {
  return sections.filter(({ group, reads, readsAll }) =>
    group !== undefined && (!reads || maySome('read', reads)) && (!readsAll || may('read', readsAll)));
}
