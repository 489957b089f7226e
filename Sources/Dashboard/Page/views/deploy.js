// An editor for a Compose file, with errors at their line and the plan beside it.

import { actionButton } from '../actions/dialog.js';
import { changeList, deployStack } from '../actions/stack.js';
import { exactly, path } from '../cluster/client.js';
import { servicesOf } from '../cluster/objects.js';
import { query } from '../cluster/query.js';
import { stackSource } from '../cluster/source.js';
import { href, parameter } from '../ui/address.js';
import { redraw, retain } from '../ui/draw.js';
import { h, withText } from '../ui/element.js';
import { header, link, loaded, notice } from '../ui/parts.js';
import { SOURCE_NOTES } from './parts/stack-source.js';

const TYPING_PAUSE_MS = 400;
/** The name that plans have for the merged files, which the user does not see. */
const MERGED_FILE = '/source';
const EXAMPLE = 'services:\n  web:\n    image: nginx:1.27\n    ports: ["8080:80"]';

/**
 * @typedef {object} Draft
 * @property {string} name
 * @property {string} text
 * @property {string} variables
 * @property {boolean} prunes
 * @property {string} [replaces] The path of the stored file that the text replaces. The stack keeps its other files.
 * @property {string} [original] The deployed text that the user began with.
 */

/** @type {Map<string, Draft>} By the stack and file of the address. Only in memory, because a file may have secrets. */
const drafts = new Map();

/** @param {string} [stack] */
export function deployView(stack = '') {
  const title = stack ? `Deploy ${stack}` : 'Deploy a stack';
  const parents = [stack ? link(href('stacks', stack), stack) : link(href('stacks'), 'Stacks')];
  const { value: source, error } = stackSource(stack);
  if (!source) return [header(title, { parents }), loaded({ error }, () => null)];
  const editable = SOURCE_NOTES[source.kind] ? [] : source.files;
  const file = editable.find((one) => one.path === parameter('file')) ?? editable[0];
  const key = `${stack} ${file?.path}`;
  const draft = drafts.get(key) ?? { name: stack, text: '', variables: '', prunes: false };
  drafts.set(key, draft);
  // A new release replaces a draft that the user has not changed, or has deployed.
  if (file && file.text !== draft.original && [draft.original ?? '', file.text].includes(draft.text)) {
    Object.assign(draft, { text: file.text, original: file.text, replaces: file.path });
    draft.variables = source.variables ?? '';
  }
  const editor = retain(`editor ${key} ${draft.original}`, () => ({ planned: { ...draft }, timer: 0 }));
  const edit = (/** @type {Partial<Draft>} */ change) => {
    Object.assign(draft, change);
    if (change.text && !draft.name) draft.name = /^name: *["']?([\w-]+)["']?\s*\n/m.exec(change.text)?.[1] ?? '';
    clearTimeout(editor.timer);
    editor.timer = setTimeout(() => {
      editor.planned = { ...draft };
      redraw();
    }, TYPING_PAUSE_MS);
    redraw();
  };
  const plan = editor.planned.text.trim() && editor.planned.name
    ? planOf(editor.planned, file?.nameInPlans) : undefined;
  const isCurrent = JSON.stringify(draft) === JSON.stringify(editor.planned);
  const ready = isCurrent && plan?.value?.Release && plan.value.Changes?.length ? plan.value : undefined;
  return [
    header(title, {
      parents,
      tools: ready
        && actionButton('Deploy', () => deployStack(draft.name, ready, draft.prunes, variablesOf(draft)),
          { key: 'd', isPrimary: true }),
    }),
    file?.path && h('p.muted', `This is the cluster’s copy of ${file.name}. `,
      'Make the same change in your project, or its next deployment undoes it.'),
    !editable.length && servicesOf(stack).length > 0
      && notice('warning', SOURCE_NOTES[source.kind], ' A file that you deploy here becomes its source.'),
    h('div.deploy',
      h('div', fields(draft, edit), textEditor(draft.text, plan?.value, (text) => edit({ text }))),
      h('section.card', { 'aria-busy': `${!isCurrent}` }, h('h2', 'Plan'),
        plan ? loaded(plan, planView)
          : h('p.muted', 'Name the stack and paste its Compose file. Nothing changes until you deploy.'))),
  ];
}

/**
 * Reads assignments as a shell does: `TAG=2 GREETING="good day"`.
 * @param {Draft} draft
 * @returns {Labels}
 */
function variablesOf({ variables }) {
  const assignment = /(\w+)=(?:"([^"]*)"|'([^']*)'|([^\s"']*))(?:\s+|$)/g;
  const rest = variables.replace(assignment, '').trim();
  if (rest) throw new Error(`“${rest}” in the variables is not NAME=VALUE. Put a value with spaces into quotes`);
  return Object.fromEntries([...variables.matchAll(assignment)]
    .map(([, name, double, single, bare]) => [name, double ?? single ?? bare]));
}

/** @param {Draft} draft @param {string} [fileName] @returns {Query<Api.StackPlan>} */
function planOf(draft, fileName = 'compose.yaml') {
  /** @param {Api.Remark} remark The lines of other files, such as the override, are not those of the editor. */
  const placed = ({ File = fileName, Line, Message }) => (File === fileName ? { Line, Message }
    : { Message: File === MERGED_FILE ? Message : `${File}:${Line}: ${Message}` });
  const load = async () => {
    /** @type {Api.StackPlan} */
    const plan = await exactly('POST', path`/cluster/stacks/${draft.name}/plan`,
      { Compose: draft.text, Variables: variablesOf(draft), Prune: draft.prunes, Replaces: draft.replaces });
    return { ...plan, Errors: plan.Errors?.map(placed), Warnings: plan.Warnings?.map(placed) };
  };
  return query(`plan ${JSON.stringify(draft)}`, { load, on: ['release'], everyMs: Infinity });
}

/** @param {Draft} draft @param {(change: Partial<Draft>) => void} edit */
function fields(draft, edit) {
  const openFile = async (/** @type {{target: HTMLInputElement}} */ { target }) => {
    const text = await target.files?.[0]?.text();
    target.value = '';
    if (text) edit({ text });
  };
  return h('div.toolbar',
    !draft.replaces && h('label.field', h('span', 'Stack'),
      h('input', { value: draft.name, oninput: withText((name) => edit({ name })) })),
    !draft.replaces && h('label.field.spread', h('span', 'Variables'), h('input', {
      value: draft.variables, placeholder: 'TAG=2 MODE=fast', oninput: withText((variables) => edit({ variables })),
    })),
    h('label.button', 'Open a file', h('input.unseen', { type: 'file', accept: '.yaml,.yml', onchange: openFile })),
    h('label.check',
      h('input', { type: 'checkbox', checked: draft.prunes, onchange: () => edit({ prunes: !draft.prunes }) }),
      'Remove services that are not in the file'));
}

/** @param {string} text @param {Api.StackPlan | undefined} plan @param {(text: string) => void} accept */
function textEditor(text, plan, accept) {
  const isNamed = (/** @type {Api.Remark[] | undefined} */ remarks, /** @type {number} */ line) =>
    remarks?.some(({ Line }) => Line === line);
  const numbers = text.split('\n').map((_, index) => index + 1);
  return h('div.editor.card',
    h('div.gutter', { 'aria-hidden': 'true' }, numbers.map((line) =>
      h('div', { class: isNamed(plan?.Errors, line) ? 'bad' : isNamed(plan?.Warnings, line) && 'warning' }, line))),
    h('textarea', {
      'aria-label': 'Compose file', placeholder: EXAMPLE, spellcheck: 'false', autocapitalize: 'off', wrap: 'off',
      rows: numbers.length + 1, value: text, oninput: withText(accept),
    }));
}

/** @param {Api.StackPlan} plan */
function planView({ Errors = [], Hazards = [], Warnings = [], Changes = [] }) {
  /** @param {Tone} tone @param {Api.Remark[]} remarks */
  const list = (tone, remarks) => remarks.map(({ Line, Message }) => notice(tone,
    Line && h('button.line', { type: 'button', onclick: () => selectLine(Line) }, `Line ${Line}`), ' ', Message));
  return [
    list('bad', Errors), Hazards.map((hazard) => notice('bad', hazard)), list('warning', Warnings),
    !Errors.length && changeList(Changes),
  ];
}

/** @param {number} line Counted from 1. */
function selectLine(line) {
  const field = /** @type {HTMLTextAreaElement} */ (document.querySelector('.editor textarea'));
  const lines = field.value.split('\n');
  const end = lines.slice(0, line).join('\n').length;
  field.focus({ preventScroll: true });
  field.setSelectionRange(end - (lines[line - 1]?.length ?? 0), end);
  document.querySelector('.gutter')?.children[line - 1]?.scrollIntoView({ block: 'center' });
}
