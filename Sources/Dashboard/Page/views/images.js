// The images of all nodes, and the disk use of the node that answers.

import { images, localNodeName } from '../cluster/lists.js';
import { imageOf, nodeName } from '../cluster/objects.js';
import { query } from '../cluster/query.js';
import { may } from '../cluster/rights.js';
import { cluster } from '../cluster/state.js';
import { h } from '../ui/element.js';
import { bytes, compareText } from '../ui/format.js';
import { facts, filterField, header, loaded, muted, section } from '../ui/parts.js';
import { table } from '../ui/table.js';

/**
 * An image with the services that run it. They name it by digest, because its tag may have moved to a newer build.
 * @param {Api.Image} image
 */
function withUse(image) {
  const { Id, Digest, RepoTags, RepoDigests = [] } = image;
  const digests = [Id, Digest, ...RepoDigests.map((origin) => origin.split('@')[1])];
  const specs = cluster.service.all().map(({ Spec }) => Spec).filter((spec) => {
    const [name, digest] = spec.TaskTemplate.ContainerSpec.Image.split('@');
    return digest ? digests.includes(digest) : RepoTags.includes(name) || RepoTags.includes(`${name}:latest`);
  });
  const names = [RepoTags, specs.map(imageOf), RepoDigests.map((origin) => origin.split('@')[0])]
    .find((candidates) => candidates.length);
  return { ...image, name: [...new Set(names)].join(', '), users: specs.map(({ Name }) => Name).join(', ') };
}

/** @param {{name: string}} a @param {{name: string}} b */
const namedFirst = ({ name: a }, { name: b }) => Number(!a) - Number(!b) || compareText(a, b);

export function imagesView() {
  return [
    header('Images', { tools: filterField() }),
    loaded(images(), (rows) => table({
      name: 'Images', rows: rows.map(withUse).sort(namedFirst), key: ({ Id, RepoTags }) => `${Id} ${RepoTags}`,
      whenEmpty: 'There are no images.',
      text: ({ Id, name, users, Nodes }) => `${name} ${users} ${Id} ${Nodes.map(nodeName)}`,
      columns: [
        { title: 'Image', class: 'wrap', sort: ({ name }) => name, cell: ({ name }) => name || muted('untagged') },
        { title: 'ID', width: 9, class: 'minor', cell: ({ Id }) => h('code', Id.replace('sha256:', '').slice(0, 12)) },
        { title: 'Used by', class: 'minor wrap', cell: ({ users }) => users },
        { title: 'Nodes', class: 'minor', cell: ({ Nodes }) => Nodes.map(nodeName).sort().join(', ') },
        { title: 'Size', width: 7, class: 'number', sort: ({ Size }) => Size, cell: ({ Size }) => bytes(Size) },
      ],
    })),
    may('read', 'cluster') && diskUse(),
  ];
}

function diskUse() {
  /** @type {Query<Api.DiskUse>} Counting files is slow, so it is not repeated. */
  const use = query('/system/df', { everyMs: Infinity });
  /** @param {(number | undefined)[]} [sizes] -1 is an unknown size. */
  const total = (sizes = []) =>
    bytes(sizes.reduce((/** @type {number} */ sum, size) => sum + Math.max(size ?? 0, 0), 0));
  const title = `Disk use of ${localNodeName()}`;
  return section(title, loaded(use, ({ LayersSize, Containers, Volumes, BuildCache }) => facts([
    ['Images', bytes(LayersSize)],
    ['Containers', total(Containers?.map((container) => container.SizeRw))],
    ['Volumes', total(Volumes?.map((volume) => volume.UsageData?.Size))],
    ['Build cache', total(BuildCache?.map((entry) => entry.Size))],
  ])));
}
