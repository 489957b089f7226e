// The places in which the services of a stack keep data.

import { query } from '../../cluster/query.js';
import { volumeHref } from '../../ui/address.js';
import { bytes } from '../../ui/format.js';
import { link, loaded, muted, status, time } from '../../ui/parts.js';
import { table } from '../../ui/table.js';
import { filesHref } from './place-files.js';

/** The nodes count the files of their containers for each answer. */
const REFRESH_MS = 60000;

/** @param {string} stack @returns {Query<Api.DataPlace[]>} */
export const dataPlaces = (stack) => query(`/cluster/data?${new URLSearchParams({ stack })}`, { everyMs: REFRESH_MS });

/** @param {string} stack */
export function dataTable(stack) {
  /** @param {Api.DataPlace} place */
  const pathCell = (place) => {
    const address = place.Kind !== 'file' && place.Path.startsWith('/') && filesHref(stack, place);
    return address ? link(address, place.Path) : place.Path;
  };
  return loaded(dataPlaces(stack), (rows) => table({
    name: 'Data', rows, key: ({ Service, Path, Node }) => `${Service} ${Path} ${Node}`,
    whenEmpty: 'The services of this stack keep no data.',
    columns: [
      { title: 'Service', width: 9, cell: ({ Service }) => Service },
      { title: 'Path', class: 'wrap', cell: pathCell },
      {
        title: 'Kind', class: 'minor wrap',
        cell: (place) => [`${place.Kind.replace('folder', 'directory')} `, source(place)],
      },
      { title: 'Node', width: 7, cell: ({ Node }) => Node },
      { title: 'Size', width: 6, class: 'number minor', cell: ({ Size }) => bytes(Size) },
      { title: 'Copies', width: 7, class: 'minor', cell: ({ Copies }) => Copies.join(', ') },
      { title: 'Last backup', width: 10, class: 'wrap', cell: lastBackup },
      { title: 'Last drill', width: 10, class: 'minor wrap', cell: lastDrill },
    ],
  }));
}

/** @param {Api.DataPlace} place */
function source({ Kind, Source, Node }) {
  const hasPage = Kind === 'volume' || Kind === 'folder' || Kind === 'file';
  return Source && Node && hasPage ? link(volumeHref({ Name: Source, Node }), Source) : Source;
}

/** @param {Api.DataPlace} place */
function lastBackup({ NotSaved, LastBackup, Archive }) {
  if (Archive && NotSaved) return status({ tone: 'warning', text: `not backed up: ${NotSaved}` });
  if (Archive) return [time(LastBackup), muted(`, archived to ${Archive.Target}`)];
  if (NotSaved) return muted(`not backed up: ${NotSaved}`);
  return LastBackup ? time(LastBackup) : muted('never');
}

/** @param {{LastDrill?: string, DrillResult?: string}} place */
export function lastDrill({ LastDrill, DrillResult = '' }) {
  if (!LastDrill) return muted('never');
  const tone = DrillResult === 'failed' ? 'bad' : DrillResult === 'ok' ? 'good' : 'warning';
  return [status({ tone, text: DrillResult.replace(/^ok$/, 'OK') }), ' ', time(LastDrill)];
}
