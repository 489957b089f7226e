// The files in a place of data, as the container of one of its tasks sees them.

import { get, path, send } from '../../cluster/client.js';
import { nodeName, taskName, tasksOf } from '../../cluster/objects.js';
import { query } from '../../cluster/query.js';
import { may } from '../../cluster/rights.js';
import { cluster } from '../../cluster/state.js';
import { href, parameter } from '../../ui/address.js';
import { redraw, retain } from '../../ui/draw.js';
import { h } from '../../ui/element.js';
import { bytes, clusterctl, errorText } from '../../ui/format.js';
import { button, command, empty, link, loaded, muted, notice, time } from '../../ui/parts.js';
import { table } from '../../ui/table.js';

/** @typedef {{name: string, size: number, mode: number, mtime: string}} Entry `mode` is Go's `os.FileMode`. */

const MOST_ENTRIES = 5000;
const TAR_BLOCK = 512;

/** @param {Entry} entry */
const isFolder = ({ mode }) => mode >= 2 ** 31;
/** @param {Entry} entry Go has the types of other files in the bits 24 to 27. */
const isRegular = (entry) => !isFolder(entry) && !(entry.mode & 0xF000000);

/**
 * The running task that has a place; undefined if there is none, or the caller may not open its terminal.
 * @param {string} name The name of the service.
 * @param {string | undefined} node
 */
function taskOf(name, node) {
  const service = cluster.service.all().find(({ Spec }) => Spec.Name === name);
  if (!service || !may('write', 'container', service.Spec.Labels)) return undefined;
  return tasksOf(service).find((task) => task.State === 'running' && (!node || nodeName(task.NodeID) === node));
}

/** @param {string} stack @param {Api.DataPlace} place @param {string} [folder] */
export function filesHref(stack, { Service, Node = '', Path }, folder = Path) {
  const parameters = new URLSearchParams({ service: Service, node: Node, place: Path, path: folder });
  return taskOf(Service, Node) && `${href('stacks', stack, 'files')}?${parameters}`;
}

/** @param {string} stack */
export function filesPart(stack) {
  const place = /** @type {Api.DataPlace} */ ({ Service: parameter('service'), Node: parameter('node'),
    Path: parameter('path') });
  const [task, folder] = [taskOf(place.Service, place.Node), parameter('path')];
  if (!task) return empty('No task that you may open runs with this data.');
  const container = async () => (await get(path`/tasks/${task.ID}`)).Status.ContainerStatus?.ContainerID ?? '';
  const load = async () => get(path`/containers/${await container()}/files?path=${folder}`);
  /** @type {Query<Entry[]>} */
  const entries = query(`files ${task.ID} ${folder}`, { load, everyMs: Infinity });
  const transfer = retain('download', () => ({ text: '' }));
  const report = (/** @type {string} */ text) => {
    transfer.text = text;
    redraw();
  };
  const save = async (/** @type {Entry} */ entry) => {
    report(`Fetching ${entry.name}…`);
    report(await download(await container(), `${folder}/${entry.name}`, entry).then(() => '', errorText));
  };
  const folderLink = (/** @type {string} */ target, /** @type {string} */ text) =>
    link(filesHref(stack, place, target) ?? '', text);
  return [
    h('div.toolbar', h('strong', `${taskName(task)}: ${folder}`),
      folder !== place.Path && folderLink(folder.replace(/\/[^/]*$/, ''), 'Up'),
        h('span.muted', { role: 'status' }, transfer.text)),
    entries.value?.length === MOST_ENTRIES && notice('warning', 'Only the first 5,000 entries are listed.'),
    loaded(entries, (rows) => table({
      name: 'Files', rows, key: ({ name }) => name, whenEmpty: 'This directory is empty.',
      columns: [
        {
          title: 'Name', sort: ({ name }) => name,
          cell: (entry) => (isFolder(entry) ? folderLink(`${folder}/${entry.name}`, `${entry.name}/`) : entry.name),
        },
        {
          title: 'Size', width: 6, class: 'number', sort: ({ size }) => size, cell: (entry) => isRegular(entry)
            && bytes(entry.size),
        },
        { title: 'Changed', width: 8, class: 'minor', cell: ({ mtime }) => time(mtime) },
        {
          title: 'Action', width: 9.5, class: 'number wrap',
          cell: (entry) => (isFolder(entry) || isRegular(entry) ? button('Download', () => save(entry))
            : muted('no file')),
        },
      ],
    })),
    command(clusterctl('cp', `${taskName(task)}:${folder}`, '.')),
  ];
}

/**
 * Saves a folder as a tar archive, and a file as it is.
 * @param {string} container
 * @param {string} file
 * @param {Entry} entry
 */
async function download(container, file, entry) {
  const archive = await (await send('GET', path`/containers/${container}/archive?path=${file}`)).blob();
  const url = URL.createObjectURL(isFolder(entry) ? archive : await onlyFile(archive));
  Object.assign(document.createElement('a'),
    { href: url, download: entry.name + (isFolder(entry) ? '.tar' : '') }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}

/**
 * The content of the first file of a tar archive. Headers for long names and large sizes may come before it (pax(1)).
 * @param {Blob} archive
 */
async function onlyFile(archive) {
  let largeSize;
  for (let start = TAR_BLOCK; start <= archive.size;) {
    const field = (/** @type {number} */ from, /** @type {number} */ to) =>
      archive.slice(start - TAR_BLOCK + from, start - TAR_BLOCK + to).text();
    const [size, type] = [parseInt(await field(124, 136), 8), await field(156, 157)];
    // The type keeps a browser from showing the file as a page of the dashboard.
    if (type === '0') return archive.slice(start, start + Number(largeSize ?? size), 'application/octet-stream');
    if (type !== 'x') break;
    largeSize = /^\d+ size=(\d+)$/m.exec(await archive.slice(start, start + size).text())?.[1];
    start += TAR_BLOCK * (1 + Math.ceil(size / TAR_BLOCK));
  }
  throw new Error('It is no longer a regular file.');
}
