// All services.

import { cluster } from '../cluster/state.js';
import { filterField, header } from '../ui/parts.js';
import { serviceTable } from './parts/service-table.js';

export const servicesView = () => [header('Services', { tools: filterField() }), serviceTable(cluster.service.all())];
