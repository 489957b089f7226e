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

/** @param {Api.Image} a @param {Api.Image} b */
const namedFirst = ({ RepoTags: [a = ''] }, { RepoTags: [b = ''] }) => Number(!a) - Number(!b) || compareText(a, b);

export function imagesView() {
  /** @param {Api.Image} image */
  const users = ({ RepoTags }) =>
    cluster.service.all().filter(({ Spec }) => RepoTags.includes(imageOf(Spec))).map(({ Spec }) => Spec.Name);
  return [
    header('Images', { tools: filterField() }),
    loaded(images(), (rows) => table({
      name: 'Images', rows: [...rows].sort(namedFirst), key: ({ Id, RepoTags }) => `${Id} ${RepoTags}`,
      whenEmpty: 'There are no images.',
      text: ({ Id, RepoTags, Nodes }) => `${RepoTags} ${Id} ${Nodes.map(nodeName)}`,
      columns: [
        {
          title: 'Image', sort: ({ RepoTags }) => RepoTags[0],
          cell: ({ RepoTags }) => RepoTags.join(', ') || muted('no name'),
        },
        { title: 'ID', width: 9, class: 'minor', cell: ({ Id }) => h('code', Id.replace('sha256:', '').slice(0, 12)) },
        { title: 'Used by', class: 'minor', cell: (image) => users(image).join(', ') },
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
