// Everything that the first picture of the overview does not need. `frame.js` loads it, and `later.js` holds it.

import { auditView } from '../views/audit.js';
import { backupsView } from '../views/backups.js';
import { capacityView } from '../views/capacity.js';
import { catalogView } from '../views/catalog.js';
import { deployView } from '../views/deploy.js';
import { configView, filesView } from '../views/files.js';
import { imagesView } from '../views/images.js';
import { jobsView } from '../views/jobs.js';
import { keysView } from '../views/keys.js';
import { logsView } from '../views/logs.js';
import { mapView } from '../views/map.js';
import { newApplicationView, templatesView } from '../views/new-application.js';
import { nodeView } from '../views/node.js';
import { routesView, routeView } from '../views/routes.js';
import { serviceView } from '../views/service.js';
import { servicesView } from '../views/services.js';
import { setupView } from '../views/setup.js';
import { stackView } from '../views/stack.js';
import { stacksView } from '../views/stacks.js';
import { taskView } from '../views/task.js';
import { timelineView } from '../views/timeline.js';
import { accountView, usersView, userView } from '../views/users.js';
import { volumeView } from '../views/volume.js';
import { volumesView } from '../views/volumes.js';

export { applicationChoices } from '../views/new-application.js';
export { remedies } from '../views/parts/remedies.js';
export { productionSection } from '../views/setup.js';

/**
 * By the name of their section: the view at `#/NAME`, and the one at `#/NAME/ID/PART`.
 * @type {Record<string, {list?: () => Child, detail?: (id: string, part: string) => Child} | undefined>}
 */
export const views = {
  stacks: { list: stacksView, detail: stackView },
  services: { list: servicesView, detail: serviceView },
  tasks: { detail: taskView },
  jobs: { list: jobsView },
  nodes: { list: mapView, detail: nodeView },
  capacity: { list: capacityView },
  routes: { list: routesView, detail: routeView },
  volumes: { list: volumesView, detail: volumeView },
  backups: { list: backupsView },
  images: { list: imagesView },
  secrets: { list: () => filesView('secret') },
  configs: { list: () => filesView('config'), detail: configView },
  keys: { list: keysView, detail: keysView },
  catalog: { list: catalogView, detail: catalogView },
  logs: { list: logsView },
  timeline: { list: timelineView },
  // The address of the page that the timeline has replaced.
  events: { list: timelineView },
  setup: { list: setupView },
  users: { list: usersView, detail: userView },
  account: { list: accountView },
  audit: { list: auditView },
  new: { list: newApplicationView, detail: templatesView },
  deploy: { list: deployView, detail: deployView },
};
