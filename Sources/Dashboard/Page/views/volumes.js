// The volumes of all nodes.

import { volumes } from '../cluster/lists.js';
import { volumeState } from '../cluster/objects.js';
import { volumeHref } from '../ui/address.js';
import { bytes } from '../ui/format.js';
import { filterField, header, link, loaded, status } from '../ui/parts.js';
import { table } from '../ui/table.js';

export function volumesView() {
  return [header('Volumes', { tools: filterField() }), loaded(volumes(), (rows) => table({
    name: 'Volumes', rows, key: ({ NodeID, Name }) => `${NodeID}/${Name}`, whenEmpty: 'There are no volumes.',
    text: ({ Name, Node, Users }) => `${Name} ${Node} ${Users}`,
    columns: [
      { title: 'Volume', sort: ({ Name }) => Name, cell: (volume) => link(volumeHref(volume), volume.Name) },
      { title: 'State', width: 11, cell: (volume) => status(volumeState(volume)) },
      { title: 'Node', width: 9, sort: ({ Node }) => Node, cell: ({ Node }) => Node },
      { title: 'Used by', class: 'minor', cell: ({ Users }) => Users.join(', ') },
      { title: 'Driver', width: 7, class: 'minor', cell: ({ Driver }) => Driver },
      { title: 'Size', width: 7, class: 'number minor', sort: ({ Size }) => Size, cell: ({ Size }) => bytes(Size) },
    ],
  }))];
}
