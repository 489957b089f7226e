// The page's one modal dialog. The browser traps the focus in it, closes it on Escape and restores the focus.

import { drawNow } from './draw.js';
import { patch } from './element.js';

const dialog = /** @type {HTMLDialogElement} */ (document.querySelector('dialog'));
/** @type {(() => Child) | undefined} */
let view;

/** @param {() => Child} content Its heading must have the ID `dialog-title`. */
export function openDialog(content) {
  closeDialog();
  patch(dialog, null);
  view = content;
  dialog.showModal();
  drawNow();
  /** @type {HTMLElement | null} */ (dialog.querySelector('input, select, .primary, button'))?.focus();
}

export const closeDialog = () => dialog.close();
export const isDialogOpen = () => dialog.open;
export const drawDialog = () => patch(dialog, dialog.open && view?.());
