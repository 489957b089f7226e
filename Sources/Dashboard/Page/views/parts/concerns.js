// What needs a person: the cluster's alerts, and services that are not well but have no alert yet.

import { actionButton } from '../../actions/dialog.js';
import { runJob } from '../../actions/job.js';
import { promote, rollBack } from '../../actions/service.js';
import { silence } from '../../actions/silence.js';
import { alerts } from '../../cluster/lists.js';
import { isJob, nodeName, rank, serviceState, troubledTasks } from '../../cluster/objects.js';
import { may } from '../../cluster/rights.js';
import { cluster } from '../../cluster/state.js';
import { filteredHref, href } from '../../ui/address.js';
import { h } from '../../ui/element.js';
import { capitalized, relative } from '../../ui/format.js';
import { command, muted, status, time } from '../../ui/parts.js';

/**
 * @typedef {object} Concern
 * @property {string} key
 * @property {Tone} tone
 * @property {string} kind
 * @property {string} name
 * @property {string} address
 * @property {string} reason
 * @property {Api.Service} [service]
 * @property {Api.Alert} [alert]
 */

const MOST_SHOWN = 20;

/** The most urgent first. */
export function concerns() {
  const alerted = alerts().value ?? [];
  const covered = new Set(alerted.map((alert) => alert.Object.ID));
  const services = cluster.service.all()
    .filter(({ ID, UpdateStatus }) => !covered.has(ID) || UpdateStatus?.AwaitsPromotion);
  const nodes = cluster.node.all().filter(({ ID, Status }) => !covered.has(ID) && Status.State === 'down');
  return [...alerted.map(ofAlert), ...nodes.map(ofLostNode), ...services.flatMap(ofService)]
    .sort((a, b) => rank(a.tone) - rank(b.tone));
}

/** @param {Api.Alert} alert @returns {Concern} */
function ofAlert(alert) {
  const { Type, ID, Name } = alert.Object;
  const address = {
    service: href('services', Name), node: href('nodes', ID), stack: href('stacks', Name, 'releases'),
    volume: filteredHref('volumes', Name), route: filteredHref('routes', Name),
  }[Type] ?? href(alert.Kind.startsWith('backup') ? 'backups' : 'nodes');
  const tone = alert.SilencedUntil ? 'idle' : alert.Severity === 'critical' ? 'bad' : 'warning';
  const kind = alert.Kind.replaceAll('-', ' ');
  const service = cluster.service.get(ID);
  return { key: alert.ID, tone, kind, name: Name, address, reason: alert.Reason, service, alert };
}

/** @param {Api.Node} node @returns {Concern} */
function ofLostNode({ ID, Status }) {
  const reason = Status.Message ?? '';
  return { key: ID, tone: 'bad', kind: 'node down', name: nodeName(ID), address: href('nodes', ID), reason };
}

/** @param {Api.Service} service @returns {Concern[]} */
function ofService(service) {
  const { tone, text } = serviceState(service);
  if (tone === 'good' || tone === 'idle' || (isJob(service) && tone === 'busy')) return [];
  const { Spec, ServiceStatus, UpdateStatus, JobRuns } = service;
  const reason = (UpdateStatus?.State.endsWith('paused') && UpdateStatus.Message) || JobRuns?.[0]?.Message
    || troubledTasks(service)[0]?.Err || `${ServiceStatus.RunningTasks} of ${ServiceStatus.DesiredTasks} tasks run`;
  const address = href('services', Spec.Name);
  return [{ key: service.ID, tone, kind: text, name: Spec.Name, address, reason, service }];
}

/** @param {Concern[]} list */
export function concernList(list) {
  return list.length > 0 && h('ul.concerns.card',
    list.slice(0, MOST_SHOWN).map(({ key, tone, kind, name, address, reason, service, alert }) => h('li', { key },
      h('div.what',
        h('div.title',
          h('a.row-link', { href: address }, name), status({ tone, text: kind }), alert && muted(time(alert.Since)),
          alert?.SilencedUntil && muted(`silence ends ${relative(alert.SilencedUntil)}`)),
        h('p', reason),
        !service && alert?.Action && h('p.muted', capitalized(alert.Action)),
        !service && alert?.Command && command(alert.Command)),
      h('div.tools',
        service && remedies(service, tone),
        alert && !alert.SilencedUntil && may('write', 'cluster') && actionButton('Silence', () => silence(alert))))),
    list.length > MOST_SHOWN && h('li.muted', `and ${list.length - MOST_SHOWN} more`));
}

/** @param {Api.Service} service @param {Tone} tone */
function remedies(service, tone) {
  const update = service.UpdateStatus;
  return [
    tone !== 'busy' && !update?.AwaitsPromotion
      && h('a.button', { href: href('services', service.Spec.Name) }, 'See why'),
    may('write', 'service', service.Spec.Labels) && [
      update?.AwaitsPromotion && actionButton('Promote', () => promote(service)),
      update?.State === 'paused' && actionButton('Roll back', () => rollBack(service)),
      isJob(service) && actionButton('Run again', () => runJob(service)),
    ],
  ];
}
