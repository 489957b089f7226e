// What needs a person: the cluster's alerts, and services that are not ready.

import { alerts } from '../../cluster/lists.js';
import { isJob, rank, serviceState, startingTask, troubledTasks } from '../../cluster/objects.js';
import { cluster } from '../../cluster/state.js';
import { filteredHref, href } from '../../ui/address.js';
import { h } from '../../ui/element.js';
import { capitalized, relative } from '../../ui/format.js';
import { later } from '../../ui/later.js';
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

/** The list of `clusterctl alert ls`. */
export const alertConcerns = () => (alerts().value ?? []).map(ofAlert);

/** The services without an alert that start, update, wait for a promotion or have just failed. The worst first. */
export function serviceConcerns() {
  const covered = new Set(alerts().value?.map((alert) => alert.Object.ID));
  return cluster.service.all().filter(({ ID, UpdateStatus }) => !covered.has(ID) || UpdateStatus?.AwaitsPromotion)
    .flatMap(ofService).sort((a, b) => rank(a.tone) - rank(b.tone));
}

/** @param {Api.Alert} alert @returns {Concern} */
function ofAlert(alert) {
  const { Type, ID, Name } = alert.Object;
  const address = alert.Kind === 'drill-failed' ? href('backups') : {
    service: href('services', Name), node: href('nodes', ID), stack: href('stacks', Name, 'releases'),
    volume: filteredHref('volumes', Name), route: filteredHref('routes', Name),
  }[Type] ?? href(alert.Kind.startsWith('backup') ? 'backups' : 'nodes');
  const tone = alert.SilencedUntil ? 'idle' : alert.Severity === 'critical' ? 'bad' : 'warning';
  const kind = alert.Kind.replaceAll('-', ' ');
  const service = cluster.service.get(ID);
  return { key: alert.ID, tone, kind, name: Name, address, reason: alert.Reason, service, alert };
}

/** @param {Api.Service} service @returns {Concern[]} */
function ofService(service) {
  const { tone, text } = serviceState(service);
  if (tone === 'good' || tone === 'idle' || (isJob(service) && tone === 'busy')) return [];
  const { Spec, ServiceStatus, UpdateStatus, JobRuns } = service;
  const reason = (UpdateStatus?.State.endsWith('paused') && UpdateStatus.Message) || JobRuns?.[0]?.Message
    || troubledTasks(service)[0]?.Err || startingTask(service)?.Reason
    || `${ServiceStatus.RunningTasks} of ${ServiceStatus.DesiredTasks} tasks are running`;
  const address = href('services', Spec.Name);
  return [{ key: service.ID, tone, kind: text, name: Spec.Name, address, reason, service }];
}

/** @param {Concern[]} list */
export function concernList(list) {
  return list.length > 0 && h('ul.concerns.card',
    list.slice(0, MOST_SHOWN).map(concernRow),
    list.length > MOST_SHOWN && h('li.muted', `and ${list.length - MOST_SHOWN} more`));
}

/** @param {Concern} concern */
function concernRow(concern) {
  const { key, tone, kind, name, address, reason, alert } = concern;
  return h('li', { key },
    h('div.what',
      h('div.title',
        h('a.row-link', { href: address }, name), status({ tone, text: kind }), alert && muted(time(alert.Since)),
        alert?.SilencedUntil && muted(`silence ends ${relative(alert.SilencedUntil)}`)),
      h('p', reason),
      alert && advice(alert)),
    h('div.tools', later()?.remedies(concern)));
}

/**
 * The alert's own advice, unless the buttons beside it lead to the same.
 * @param {Api.Alert} alert
 */
function advice({ Kind, Object: { Type }, Action, Command }) {
  const hasButtons = Kind === 'release-failed' || (Type === 'service' && Kind !== 'out-of-memory');
  return !hasButtons && [Action && h('p.muted', capitalized(Action)), Command && command(Command)];
}
