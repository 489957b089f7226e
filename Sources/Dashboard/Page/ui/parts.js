// Small parts that views share.

import { parameter, setParameters } from './address.js';
import { redraw, retain } from './draw.js';
import { h, withText } from './element.js';
import { capitalized, relative, UNKNOWN } from './format.js';

const COPIED_MS = 2000;

/** @param {string} address @param {Child} text */
export const link = (address, text) => h('a', { href: address }, text);

/**
 * A state in words, with a mark whose colour and shape show its tone.
 * @param {State} state
 */
export const status = ({ tone, text }) => h('span.status', { class: tone }, capitalized(text));

/** @param {Child} text */
export const muted = (text) => h('span.muted', text);

/** @param {string | number | undefined} when */
export const time = (when) => (when ? h('time', { title: new Date(when).toLocaleString() }, relative(when)) : UNKNOWN);

/**
 * @param {string} label
 * @param {() => void} onclick
 * @param {{key?: string, isPrimary?: boolean}} options `key` presses the button from anywhere on the page.
 */
export function button(label, onclick, { key, isPrimary } = {}) {
  const props = { type: 'button', onclick, class: isPrimary && 'primary', title: key && `Key: ${key}` };
  return h('button', { ...props, key: label, 'data-key': key }, label);
}

/**
 * The top of a view.
 * @param {string} title
 * @param {{parents?: Children, state?: State, tools?: Child}} options
 */
export function header(title, { parents = [], state, tools } = {}) {
  return h('header.heading',
    h('div.title',
      parents.filter(Boolean).map((parent) => h('span.parent', parent)),
      h('h1', title),
      state && status(state)),
    h('div.tools', tools));
}

/**
 * Links to the parts of an object's view.
 * @param {string} base The address of the first part.
 * @param {string} present
 * @param {([name: string, title: string, key?: string] | false)[]} parts
 */
export function tabs(base, present, parts) {
  return h('nav.tabs', { 'aria-label': 'Parts' }, parts.map((part) => part && h('a', {
    href: part[0] ? `${base}/${part[0]}` : base,
    'aria-current': part[0] === present && 'page',
    'data-key': part[2],
  }, part[1])));
}

/** @param {string} title @param {Children} content */
export const section = (title, ...content) => h('section', { key: title }, h('h2', title), content);

/** @param {string} title @param {Child} tools @param {Children} content */
export const toolSection = (title, tools, ...content) =>
  h('section', { key: title }, h('div.heading', h('h2', title), h('div.tools', tools)), content);

/**
 * Labelled values. Those without a value are left out.
 * @param {[string, Child][]} entries
 */
export function facts(entries) {
  const present = entries.filter(([, value]) => (Array.isArray(value) ? value.length : value));
  return h('dl.facts.card', present.map(([name, value]) => h('div', { key: name }, h('dt', name), h('dd', value))));
}

/** @param {Children} items */
export const lines = (items) => items.map((item) => h('div', item));

/** @param {Tone} tone @param {Children} content */
export const notice = (tone, ...content) => h('div.notice', { class: tone }, content);

/** @param {string[] | undefined} texts */
export const warnings = (texts) => texts?.map((text) => notice('warning', capitalized(text)));

/** @param {Children} content */
export const empty = (...content) => h('div.empty.card', content);

/** The style sheet shows it only after a moment, so that quick answers cause no flicker. */
export const loading = () => h('p.loading', 'Loading…');

/** @param {string} kind @param {string} name */
export function notFound(kind, name) {
  return [header('Not found'), empty(`There is no ${kind} “${name}”, or you may not see it.`)];
}

/**
 * The view of a query's value, or why there is none.
 * @template T
 * @param {{value?: T, error?: Error}} query
 * @param {(value: T) => Child} view
 */
export function loaded({ value, error }, view) {
  if (value !== undefined) return view(value);
  return error ? notice('bad', capitalized(error.message)) : loading();
}

/** @param {Child} text */
export const preformatted = (text) => h('pre', { tabindex: 0 }, text);

/**
 * A command line with a button that copies it.
 * @param {string} text
 */
export function command(text) {
  const state = retain(`command ${text}`, () => ({ copiedAt: 0 }));
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    state.copiedAt = Date.now();
    redraw();
  };
  const label = Date.now() - state.copiedAt < COPIED_MS ? 'Copied' : 'Copy';
  return h('div.command', h('code', text), isSecureContext && h('button', { type: 'button', onclick: copy }, label));
}

/**
 * The field for the address's parameter `q`.
 * @param {string} [label]
 */
export function filterField(label = 'Filter') {
  return h('input.filter', {
    type: 'search', placeholder: label, 'aria-label': label, 'data-key': 'f', value: parameter('q'),
    oninput: withText((q) => setParameters({ q })),
  });
}

/**
 * @param {Record<string, any>} props
 * @param {[value: string, title: string][]} options
 * @param {(value: string) => void} accept
 */
export function select(props, options, accept) {
  const choices = options.map(([value, title]) => h('option', { value }, title));
  return h('select', { ...props, oninput: withText(accept) }, choices);
}

/**
 * A bar that shows how much of a limit is used.
 * @param {number | undefined} used
 * @param {number | undefined} limit
 */
export function meter(used, limit) {
  const share = Math.min((used ?? 0) / (limit || Infinity), 1);
  return h('div.meter', h('div', { class: share > 0.9 && 'warning', style: { width: `${share * 100}%` } }));
}
