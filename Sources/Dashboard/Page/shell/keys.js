// Keyboard use. An element with `data-key` is pressed or focused by that key, so each view brings its own keys.

import { closeDialog, isDialogOpen, openDialog } from '../ui/dialog.js';
import { h } from '../ui/element.js';
import { button } from '../ui/parts.js';
import { openSearch } from './search.js';

/** @param {string} selector */
const all = (selector) => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);

/** @param {KeyboardEvent} event */
export function handleKey(event) {
  const target = /** @type {HTMLElement} */ (event.target);
  if (isDialogOpen() || target.closest('.terminal-box')) return;
  const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
  if (hasModifier) {
    if (event.key !== 'k' || event.altKey) return;
    openSearch();
  } else if (target.matches('input, textarea, select')) {
    if (event.key !== 'Escape') return;
    target.blur();
  } else if (event.key === 'j' || event.key === 'k') {
    moveRowFocus(event.key === 'j' ? 1 : -1);
  } else {
    const element = all('[data-key]').find(({ dataset }) => dataset.key === event.key);
    if (!element) return;
    if (element.matches('input')) element.focus();
    else element.click();
  }
  event.preventDefault();
}

/** @param {number} step */
function moveRowFocus(step) {
  const links = all('main td:first-child a, main .row-link');
  const index = links.findIndex((link) => link === document.activeElement);
  links[index < 0 ? 0 : index + step]?.focus();
}

export function openKeyHelp() {
  const keys = all('[data-key]').map((element) =>
    [element.dataset.key, element.ariaLabel ?? element.querySelector('span')?.textContent ?? element.textContent]);
  keys.push(['j', 'Next row'], ['k', 'Previous row'], ['Esc', 'Close, or leave a field']);
  openDialog(() => h('div.action',
    h('h2', { id: 'dialog-title' }, 'Keyboard shortcuts'),
    h('dl.keys.body', keys.map(([key, label]) => h('div', h('dt', h('kbd', key)), h('dd', label)))),
    h('footer', button('Close', closeDialog))));
}
