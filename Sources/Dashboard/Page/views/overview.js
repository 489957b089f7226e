// Is everything well? What needs a person comes first.

import { alerts, usage } from '../cluster/lists.js';
import { isJob, releaseState, serviceState, stackNames, stackOf } from '../cluster/objects.js';
import { maySome } from '../cluster/rights.js';
import { cluster } from '../cluster/state.js';
import { href } from '../ui/address.js';
import { h } from '../ui/element.js';
import { bytes, count, rounded, UNKNOWN } from '../ui/format.js';
import { later } from '../ui/later.js';
import { empty, header, link, meter, muted, notice, section, status, time } from '../ui/parts.js';
import { alertConcerns, concernList, serviceConcerns } from './parts/concerns.js';
import { serviceTable } from './parts/service-table.js';
import { deployLink, newApplicationLink, stackTable } from './stacks.js';

const RECENT_RELEASES = 5;

export function overviewView() {
  const [alerted, unready] = [alertConcerns(), serviceConcerns()];
  const single = cluster.service.all().filter((service) => !stackOf(service));
  const { error } = alerts();
  return [
    header('Overview', { tools: [deployLink(), newApplicationLink()] }),
    verdict(alerted, unready),
    error && !cluster.problem && cluster.hasLeader && notice('warning', `The alerts cannot be read: ${error.message}`),
    concernList(alerted),
    unready.length > 0 && section('Changing or not ready', concernList(unready)),
    h('div.tiles', serviceTile(), cluster.node.all().length > 0 && nodeTiles()),
    stackNames().length > 0 && section('Stacks', stackTable()),
    single.length > 0 && section('Services without a stack', serviceTable(single)),
    !cluster.service.all().length && (maySome('write', 'service')
      ? [section('Nothing runs here yet', later()?.applicationChoices()), later()?.productionSection()]
      : empty('Nothing runs here yet.')),
    recentReleases(),
  ];
}

/** @param {ReturnType<alertConcerns>} alerted @param {ReturnType<alertConcerns>} unready */
function verdict(alerted, unready) {
  const urgent = alerted.filter(({ tone }) => tone !== 'idle');
  /** @type {State} */
  let state = { tone: 'good', text: alerted.length ? 'All alerts are silenced' : 'No problems' };
  if (urgent.length) {
    const text = `${count(urgent.length, 'alert')} ${urgent.length === 1 ? 'needs' : 'need'} attention`;
    state = { tone: urgent[0].tone, text };
  } else if (cluster.problem || !cluster.hasLeader || alerts().error) {
    state = { tone: 'idle', text: 'The current state is unknown' };
  } else if (!alerts().value) {
    state = { tone: 'idle', text: 'Checking…' };
  } else if (unready.length) {
    const text = `${count(unready.length, 'service')} ${unready.length === 1 ? 'is' : 'are'} changing or not ready`;
    state = { tone: unready[0].tone, text };
  }
  return h('p.verdict', { role: 'status' }, status(state));
}

/** @param {string} address @param {string} title @param {string} value @param {string} detail @param {Child} bar */
function tile(address, title, value, detail, bar) {
  return h('a.tile.card', { href: address }, muted(title), h('div', h('strong', value), ' ', muted(detail)), bar);
}

function serviceTile() {
  const services = cluster.service.all().filter((service) => !isJob(service) && serviceState(service).tone !== 'idle');
  const running = services.reduce((sum, { ServiceStatus }) => sum + ServiceStatus.RunningTasks, 0);
  const desired = services.reduce((sum, { ServiceStatus }) => sum + ServiceStatus.DesiredTasks, 0);
  return tile(href('services'), 'Tasks', rounded(running), `of ${rounded(desired)} running`, null);
}

function nodeTiles() {
  const nodes = cluster.node.all();
  const up = nodes.filter((node) => node.Status.State === 'ready');
  const rows = up.flatMap((node) => usage('nodes').get(node.ID) ?? []);
  const total = (/** @type {Exclude<keyof Api.Usage, 'ID'>} */ figure) =>
    rows.reduce((sum, row) => sum + (row[figure] ?? 0), 0);
  const isMeasured = rows.some((row) => row.MemoryBytes !== undefined);
  return [
    tile(href('nodes'), 'Nodes', `${up.length}`, `of ${nodes.length} up`, null),
    tile(href('nodes'), 'CPU', isMeasured ? rounded(total('NanoCPUs') / 1e9) : UNKNOWN,
      `of ${count(total('CPULimit') / 1e9, 'core')}`, meter(total('NanoCPUs'), total('CPULimit'))),
    tile(href('nodes'), 'Memory', isMeasured ? bytes(total('MemoryBytes')) : UNKNOWN,
      `of ${bytes(total('MemoryLimit'))}`, meter(total('MemoryBytes'), total('MemoryLimit'))),
  ];
}

function recentReleases() {
  const releases = [...cluster.release.all()].sort((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt));
  return releases.length > 0 && section('Recent releases',
    h('ul.rows.card', releases.slice(0, RECENT_RELEASES).map((release) => h('li', { key: release.ID },
      link(href('stacks', release.Stack, 'releases'), `${release.Stack} #${release.Number}`),
      muted([release.Reason, release.Author && ` by ${release.Author}`, ', ', time(release.CreatedAt)]),
      status(releaseState(release))))));
}
