// Shows plans: settings that differ, and what happens to tasks.

import { h } from '../ui/element.js';
import { composeKey, isInternalPath, withUnits } from '../ui/words.js';

const MOST_LINES = 200;
/** @type {Record<string, string>} */
const SIGNS = { create: '+', replace: '~', update: '~', stop: '−', remove: '−', wait: '!' };

/**
 * A list of what happens to objects.
 * @param {{action: string, subject: string, text: Child, details?: Child}[]} items
 */
export function planList(items) {
  return h('ul.plan',
    items.slice(0, MOST_LINES).map(({ action, subject, text, details }) => h('li',
      h('span.sign', { class: action, 'aria-hidden': 'true' }, SIGNS[action] ?? '='),
      h('div', h('strong', subject), ' ', text, details))),
    items.length > MOST_LINES && h('li.muted', `and ${items.length - MOST_LINES} more`));
}

/** @param {Api.Step[]} steps */
export function stepList(steps) {
  const changes = steps.filter((step) => step.Action !== 'stay');
  return planList([...changes, ...steps.filter((step) => step.Action === 'stay')].map((step) => ({
    action: step.Action,
    subject: step.Task,
    text: [stepText(step), step.AfterPromotion && ' after the promotion', step.Reason && `: ${step.Reason}`],
  })));
}

/** @param {Api.Step} step */
function stepText({ Action, Node = 'no node', FormerNode = Node }) {
  const replace = FormerNode === Node ? `is replaced on ${Node}` : `moves from ${FormerNode} to ${Node}`;
  const texts = { create: `starts on ${Node}`, stop: `stops on ${Node}`, stay: `stays on ${Node}`, wait: 'waits' };
  return Action === 'replace' ? replace : texts[Action];
}

/** @param {Api.Difference[]} all */
export function differenceList(all) {
  const list = all.filter(({ Path }) => !isInternalPath(Path));
  return list.length > 0 && h('dl.differences',
    list.map(({ Path, Text }) => h('div', h('dt', composeKey(Path)),
      h('dd', withUnits(Path, Text).replace(' -> ', ' → ')))));
}

/**
 * The values that differ between two settings.
 * @param {any} before
 * @param {any} after
 * @param {string[]} [keys] The path to these values.
 * @returns {Api.Difference[]}
 */
export function differences(before, after, keys = []) {
  const isRecord = (/** @type {any} */ value) => value?.constructor === Object;
  if ([before, after].some(isRecord)) {
    return Object.keys({ ...before, ...after }).sort()
      .flatMap((key) => differences(before?.[key], after?.[key], [...keys, key]));
  }
  let [former, wanted] = [before, after].map(valueText);
  if ([before, after].every(Array.isArray) && former !== wanted) {
    const [items, others] = [before.map(valueText), after.map(valueText)];
    const only = (/** @type {string[]} */ these, /** @type {string[]} */ those) =>
      these.filter((item) => !those.includes(item)).join(', ') || 'none';
    if (only(items, others) !== only(others, items)) [former, wanted] = [only(items, others), only(others, items)];
  }
  const path = keys.filter((key) => key !== 'TaskTemplate').join('.');
  return former === wanted ? [] : [{ Path: path, Text: `${former} -> ${wanted}` }];
}

/**
 * With short digests.
 * @param {unknown} value
 */
function valueText(value) {
  const text = typeof value === 'string' ? value : JSON.stringify(value) ?? 'none';
  return text.replace(/@sha256:([0-9a-f]{12})[0-9a-f]+/g, '@$1');
}
