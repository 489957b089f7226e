// Starts the page: logs in, follows the cluster, and draws the view that the address names.

import { session, startSession } from './cluster/session.js';
import { followCluster } from './cluster/state.js';
import { frame } from './shell/frame.js';
import { handleKey } from './shell/keys.js';
import { applyTheme } from './shell/theme.js';
import { closeDialog, drawDialog } from './ui/dialog.js';
import { redraw, retain, startDrawing } from './ui/draw.js';
import { patch } from './ui/element.js';
import { loginView } from './views/login.js';

const page = /** @type {HTMLElement} */ (document.getElementById('page'));

function draw() {
  if (session.secret) {
    retain('cluster', followCluster);
    patch(page, frame());
  } else {
    closeDialog();
    patch(page, loginView());
  }
  drawDialog();
  document.title = [page.querySelector('h1')?.textContent, 'Martlet'].filter(Boolean).join(' · ');
}

async function navigate() {
  closeDialog();
  await startSession();
  scrollTo(0, 0);
  redraw();
}

applyTheme();
addEventListener('keydown', handleKey);
addEventListener('hashchange', navigate);
startSession().then(() => startDrawing(draw));
