// The first part of a stack's page: is the application well, is its data safe, is it up to date?

import { upgradeImages } from '../../actions/application.js';
import { actionButton } from '../../actions/dialog.js';
import { path, post } from '../../cluster/client.js';
import { routes, usage } from '../../cluster/lists.js';
import { imageOf, releasesOf, releaseState, servicesOf } from '../../cluster/objects.js';
import { query } from '../../cluster/query.js';
import { markChanged } from '../../cluster/state.js';
import { href } from '../../ui/address.js';
import { redraw, retain } from '../../ui/draw.js';
import { h } from '../../ui/element.js';
import { bytes, count, errorText, rounded } from '../../ui/format.js';
import { button, facts, lines, link, muted, notice, section, status, time } from '../../ui/parts.js';
import { dataPlaces, lastDrill } from './data-table.js';
import { addresses } from './service-table.js';
import { stackSettings } from './stack-settings.js';

const RECENT_RELEASES = 3;

/** @param {string} stack @param {boolean} mayChange */
export function stackFacts(stack, mayChange) {
  const services = servicesOf(stack);
  const own = (routes().value?.Routes ?? []).filter(({ ServiceID }) => services.some(({ ID }) => ID === ServiceID));
  const rates = own.flatMap(({ Route }) => usage('routes').get(Route) ?? []);
  const total = (/** @type {'Requests' | 'Errors'} */ figure) =>
    rates.reduce((sum, row) => sum + (row[figure] ?? 0), 0);
  const [{ Template, Source } = { Template: undefined, Source: undefined }] = releasesOf(stack);
  const upstream = mayChange && Source ? stackSettings(stack).value?.Stack.Upstream : undefined;
  return facts([
    ['Address', lines(addresses(services))],
    ['Requests', rates.length > 0
      && [`${rounded(total('Requests'))}/s`, muted(`, ${rounded(total('Errors'))}/s fail`)]],
    ...dataFacts(stack),
    ['Template', Template],
    ['Repository', (upstream ?? Source) && lines([
      upstream?.URL ?? 'Deployed by git push',
      Source && muted(`${Source.Branch ?? ''} ${Source.Commit.slice(0, 8)}`),
      upstream?.Problem && status({ tone: 'bad', text: upstream.Problem }),
    ])],
  ]);
}

/**
 * The place with the oldest backup, and that with the worst drill, stand for the stack.
 * @param {string} stack
 * @returns {[string, Child][]}
 */
function dataFacts(stack) {
  const places = dataPlaces(stack).value ?? [];
  if (!places.length) return [];
  const unsaved = places.filter(({ LastBackup, NotSaved }) => NotSaved || !LastBackup).length;
  const [oldest] = places.flatMap(({ LastBackup }) => LastBackup ?? []).sort();
  const size = bytes(places.reduce((sum, { Size }) => sum + (Size ?? 0), 0));
  const drilled = places.find(({ DrillResult }) => DrillResult === 'failed')
    ?? places.find(({ DrillResult }) => DrillResult !== 'ok') ?? places[0];
  return [
    ['Data', link(href('stacks', stack, 'data'), `${size} in ${count(places.length, 'path')}`)],
    ['Last backup', unsaved ? status({ tone: 'warning', text: `none for ${count(unsaved, 'path')}` }) : time(oldest)],
    ['Last drill', lastDrill(drilled)],
  ];
}

/** @param {string} stack */
export function recentReleases(stack) {
  const releases = releasesOf(stack).slice(0, RECENT_RELEASES);
  return releases.length > 0 && section('Last releases', h('ul.rows.card', releases.map((release) =>
    h('li', { key: release.ID }, link(href('stacks', stack, 'releases'), `#${release.Number}`),
      muted([release.Reason, release.Author && ` by ${release.Author}`, ', ', time(release.CreatedAt)]),
      status(releaseState(release))))));
}

/** @param {string} stack @param {boolean} mayChange */
export function newerImages(stack, mayChange) {
  /** @type {Query<Api.NewerImages[]>} */
  const { value: all } = query(path`/cluster/stacks/${stack}/images`, { on: ['release', 'service'], everyMs: 60000 });
  const look = retain(`look ${stack}`, () => ({ isBusy: false, hasEnded: false, problem: '' }));
  const lookNow = async () => {
    Object.assign(look, { isBusy: true });
    redraw();
    const problem = await post(path`/cluster/stacks/${stack}/images/look`).then(() => '', errorText);
    Object.assign(look, { isBusy: false, hasEnded: true, problem });
    markChanged('action');
  };
  if (!all) return undefined;
  const rows = servicesOf(stack).flatMap((service) => all.filter(({ ID }) => ID === service.ID).map((row) =>
    h('li', { key: row.ID }, link(href('services', service.Spec.Name), service.Spec.Name),
      muted([imageOf(service.Spec), ', checked ', time(row.LookedAt), row.Obstacle
        && `. No automatic update: ${row.Obstacle}`]),
      status(imageState(row)))));
  const none = look.hasEnded ? 'No image of this stack comes from a registry.'
    : 'These images were not checked for updates yet.';
  return h('section', { key: 'Newer images' },
    h('div.heading', h('h2', 'Newer images'), mayChange && h('div.tools',
      all.some(({ Digest }) => Digest) && actionButton('Update images', () => upgradeImages(stack)),
      look.isBusy ? muted('Checking…') : button('Check now', lookNow))),
    look.problem && notice('bad', look.problem),
    rows.length ? h('ul.rows.images.card', rows) : h('p.muted', none));
}

/** @param {Api.NewerImages} row @returns {State} */
function imageState({ Digest, Tags, Problem, Update }) {
  const newer = [...(Digest ? ['a new build'] : []), ...Tags].join(', ');
  if (Update) return { tone: 'busy', text: `update pending: ${Update.split('@')[0]}` };
  if (newer) return { tone: 'warning', text: `newer: ${newer}` };
  return Problem ? { tone: 'idle', text: `unknown: ${Problem}` } : { tone: 'good', text: 'up to date' };
}
