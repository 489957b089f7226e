// All stacks.

import { usage } from '../cluster/lists.js';
import { rank, releasesOf, servicesOf, stackNames, stackState } from '../cluster/objects.js';
import { maySome } from '../cluster/rights.js';
import { href } from '../ui/address.js';
import { h } from '../ui/element.js';
import { bytes, processor, UNKNOWN } from '../ui/format.js';
import { filterField, header, link, muted, status, time } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { addresses, firstOf } from './parts/service-table.js';

export const stacksView = () =>
  [header('Stacks', { tools: [filterField(), deployLink(), newApplicationLink()] }), stackTable()];

export const newApplicationLink = () =>
  maySome('write', 'service') && h('a.button.primary', { href: href('new') }, 'New application');

/** @param {string} [stack] */
export function deployLink(stack) {
  const address = stack ? href('deploy', stack) : href('deploy');
  return maySome('write', 'service') && h('a.button', { href: address, 'data-key': 'd' }, 'Deploy');
}

export function stackTable() {
  const used = usage('services');
  /** @param {'NanoCPUs' | 'MemoryBytes'} figure @returns {(stack: string) => number | undefined} */
  const total = (figure) => (stack) => {
    const values = servicesOf(stack).flatMap(({ ID }) => used.get(ID)?.[figure] ?? []);
    return values.length ? values.reduce((sum, value) => sum + value) : undefined;
  };
  const [cpu, memory] = [total('NanoCPUs'), total('MemoryBytes')];
  return table({
    name: 'Stacks', rows: stackNames(), key: String, text: String,
    whenEmpty: 'There are no stacks. A stack is a set of services from one Compose file.',
    columns: [
      { title: 'Stack', sort: String, cell: (stack) => link(href('stacks', stack), stack) },
      {
        title: 'State', width: 10, sort: (stack) => -rank(stackState(stack).tone),
        cell: (stack) => status(stackState(stack)),
      },
      { title: 'Services', width: 6, class: 'number', cell: (stack) => servicesOf(stack).length },
      { title: 'Release', class: 'minor', cell: (stack) => releaseText(releasesOf(stack)[0]) },
      { title: 'Address', class: 'minor', cell: (stack) => firstOf(addresses(servicesOf(stack))) },
      { title: 'CPU', width: 7, class: 'number minor', sort: cpu, cell: (stack) => processor(cpu(stack)) },
      { title: 'Memory', width: 7, class: 'number minor', sort: memory, cell: (stack) => bytes(memory(stack)) },
    ],
  });
}

/** @param {Api.Release | undefined} release */
export function releaseText(release) {
  if (!release) return UNKNOWN;
  return link(href('stacks', release.Stack, 'releases'), [`#${release.Number} `, muted(time(release.CreatedAt))]);
}
