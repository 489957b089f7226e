// The dialog of every action: its fields, its plan, the command that does the same, and then its progress.

import { markChanged } from '../cluster/state.js';
import { closeDialog, openDialog } from '../ui/dialog.js';
import { drawNow, redraw } from '../ui/draw.js';
import { h, withText } from '../ui/element.js';
import { capitalized, errorText } from '../ui/format.js';
import { button, command, loading, notice, select, status, warnings } from '../ui/parts.js';

/**
 * @typedef {object} Action
 * @property {string} title
 * @property {string} verb The label of the button that starts it.
 * @property {boolean} [isDestructive]
 * @property {boolean} [isWide] Whether the plan stands beside the fields.
 * @property {Field[]} [fields]
 * @property {(values: Labels) => string} [command]
 * @property {(values: Labels) => Promise<Plan>} plan Changes nothing.
 */
/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {string} [value]
 * @property {[value: string, title: string][]} [options]
 * @property {Record<string, unknown>} [input] Attributes of its input element. With `rows`, it takes several lines.
 * @property {(values: Labels) => boolean} [when] Whether it is shown. A hidden field counts as empty.
 * @property {boolean} [isHalf] Whether it shares its row with another field.
 */
/**
 * @typedef {object} Plan
 * @property {Child} view
 * @property {string[]} [hazards] They stand first, and the user has to agree to them.
 * @property {string[]} [warnings]
 * @property {() => Promise<() => Progress>} [apply] Does what was planned. Absent if there is nothing to do.
 */
/** @typedef {State & {view?: Child}} Progress It is computed in each draw. The tone is `busy` until the end. */

const TYPING_PAUSE_MS = 250;

export const PASSWORD = { type: 'password', autocomplete: 'new-password' };
/** Some browsers send text to a server to check its spelling. */
export const TEXT_FILE = { rows: 2, spellcheck: 'false' };

/** @param {Labels} texts @returns {Labels} Those that are not empty, without the space around them. */
export const filled = (texts) =>
  Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, text.trim()]).filter(([, text]) => text));

/**
 * The plan of an action that has ended when its requests are answered.
 * @param {string} effect
 * @param {(values: Labels) => Promise<unknown>} request
 * @param {string} outcome
 * @returns {Action['plan']}
 */
export const simplePlan = (effect, request, outcome) => async (values) => ({
  view: h('p', effect),
  apply: () => request(values).then(() => () => ({ tone: 'good', text: `done: ${outcome}` })),
});

/** @param {Action} action */
export function openAction(action) {
  const run = new ActionRun(action);
  openDialog(() => run.view());
}

/**
 * A button that opens an action.
 * @param {string} label
 * @param {() => Action} action
 * @param {Parameters<button>[2]} [options]
 */
export const actionButton = (label, action, options) => button(label, () => openAction(action()), options);

/** @param {Progress} progress */
const progressView = (progress) => [h('p.outcome', { role: 'status' }, status(progress)), progress.view];

class ActionRun {
  /** @param {Action} action */
  constructor(action) {
    this.action = action;
    this.values = Object.fromEntries((action.fields ?? []).map((field) =>
      [field.name, field.value ?? field.options?.[0]?.[0] ?? '']));
    /** @type {Plan | undefined} */
    this.plan = undefined;
    /** @type {(() => Progress) | undefined} */
    this.progress = undefined;
    this.problem = '';
    /** While a plan is made, the one that is shown cannot be applied. */
    this.isBusy = true;
    this.isApplying = false;
    this.timer = 0;
    /** The hazards that the user has agreed to. A plan with others needs a new agreement. */
    this.agreed = '';
    this.replan(0);
  }

  /** @param {number} delayMs @param {string} [problem] Why the last plan was not applied. */
  replan(delayMs, problem = '') {
    clearTimeout(this.timer);
    this.isBusy = true;
    const timer = setTimeout(async () => {
      const outcome = await this.action.plan(this.shownValues)
        .then((plan) => ({ plan, problem }), (error) => ({ plan: undefined, problem: errorText(error) }));
      if (timer === this.timer) Object.assign(this, outcome, { isBusy: false });
      drawNow();
      if (problem) document.querySelector('.action [role=alert]')?.scrollIntoView({ block: 'nearest' });
    }, delayMs);
    this.timer = timer;
    redraw();
  }

  get fields() {
    return this.action.fields?.filter(({ when }) => when?.(this.values) ?? true) ?? [];
  }

  get shownValues() {
    return Object.fromEntries(Object.entries(this.values).map(([name, value]) =>
      [name, this.fields.some((field) => field.name === name) ? value : '']));
  }

  get isReady() {
    const hazards = this.plan?.hazards?.join('\n');
    return !this.isBusy && !this.isApplying && (!hazards || hazards === this.agreed);
  }

  async apply() {
    if (!this.isReady || !this.plan?.apply) return;
    this.isApplying = true;
    this.problem = '';
    redraw();
    try {
      this.progress = await this.plan.apply();
      markChanged('action');
    } catch (error) {
      // The object may have changed since the plan, so the user gets a new one.
      this.replan(0, errorText(error));
    }
    this.isApplying = false;
  }

  view() {
    const { action, plan } = this;
    const progress = this.progress?.();
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      if (progress) closeDialog();
      else this.apply();
    };
    const columns = [this.fields.map((field) => this.field(field)), [
      h('div', { role: 'alert' }, this.problem && notice('bad', capitalized(this.problem))),
      plan ? h('div', { 'aria-busy': `${this.isBusy || this.isApplying}` },
        h('h3', 'Plan'), this.agreement(plan.hazards ?? []), plan.view, warnings(plan.warnings))
        : this.isBusy && loading(),
    ]];
    return h('form.action', { onsubmit, class: action.isWide && !progress && 'wide' },
      h('h2', { id: 'dialog-title' }, action.title),
      h('div.body', { tabindex: 0 },
        progress ? progressView(progress) : columns.map((column) => (action.isWide ? h('div.body', column) : column))),
      action.command && command(action.command(this.shownValues)),
      h('footer',
        this.isApplying && h('span.muted', 'Waiting for the cluster…'),
        !progress && button('Cancel', closeDialog),
        progress?.tone === 'busy' && h('span.muted', 'It continues if you close this.'),
        // The same element in both phases, and never `disabled`, so that it keeps the focus.
        h('button.primary', {
          class: !progress && action.isDestructive && 'destructive',
          'aria-disabled': `${!progress && (!this.isReady || !plan?.apply)}`,
        }, progress ? 'Close' : action.verb)));
  }

  /** @param {string[]} hazards */
  agreement(hazards) {
    const text = hazards.join('\n');
    const onchange = () => {
      this.agreed = this.agreed === text ? '' : text;
      redraw();
    };
    return text && h('div', hazards.map((hazard) => notice('bad', capitalized(hazard))),
      h('label.check', h('input', { type: 'checkbox', checked: this.agreed === text, onchange }), 'Yes, do it anyway'));
  }

  /** @param {Field} field */
  field({ name, label, options, input, isHalf }) {
    const accept = (/** @type {string} */ value) => {
      this.values[name] = value;
      this.replan(options ? 0 : TYPING_PAUSE_MS);
    };
    const props = { value: this.values[name], name };
    const onfocus = (/** @type {{target: HTMLInputElement}} */ { target }) =>
      target.type === 'number' && target.select();
    return h('label.field', { key: name, class: isHalf && 'half' }, h('span', label), options
      ? select(props, options, accept)
      : h(input?.rows ? 'textarea' : 'input',
        { ...props, autocomplete: 'off', ...input, onfocus, oninput: withText(accept) }));
  }
}
