// The buttons beside an alert, or beside a service that is not ready.

import { actionButton } from '../../actions/dialog.js';
import { runJob } from '../../actions/job.js';
import { promote, rollBack } from '../../actions/service.js';
import { silence, unsilence } from '../../actions/silence.js';
import { rollBackStack, rollbackTargets } from '../../actions/stack.js';
import { isJob, servicesOf } from '../../cluster/objects.js';
import { may } from '../../cluster/rights.js';
import { href, segments } from '../../ui/address.js';
import { h } from '../../ui/element.js';

/** @param {import('./concerns.js').Concern} concern */
export function remedies({ tone, name, address, service, alert }) {
  return [
    service && serviceRemedies(service, tone),
    alert?.Kind === 'release-failed' && releaseRemedies(name, address),
    alert && may('write', 'cluster') && (alert.SilencedUntil
      ? actionButton('End silence', () => unsilence(alert)) : actionButton('Silence', () => silence(alert))),
  ];
}

/** @param {string} stack @param {string} address */
function releaseRemedies(stack, address) {
  const mayChange = servicesOf(stack).every(({ Spec }) => may('write', 'service', Spec.Labels));
  return [
    h('a.button', { href: address }, 'See why'),
    mayChange && rollbackTargets(stack).length > 0 && actionButton('Roll back', () => rollBackStack(stack)),
  ];
}

/** @param {Api.Service} service @param {Tone} tone */
function serviceRemedies(service, tone) {
  const update = service.UpdateStatus;
  return [
    tone !== 'busy' && !update?.AwaitsPromotion && segments()[0] !== 'services'
      && h('a.button', { href: href('services', service.Spec.Name) }, 'See why'),
    may('write', 'service', service.Spec.Labels) && [
      update?.AwaitsPromotion && actionButton('Promote', () => promote(service)),
      update?.State === 'paused' && actionButton('Roll back', () => rollBack(service)),
      isJob(service) && actionButton('Run again', () => runJob(service)),
    ],
  ];
}
