// What surrounds every view: the navigation, and the notice of a lost connection.

import { alerts } from '../cluster/lists.js';
import { logOut } from '../cluster/session.js';
import { cluster } from '../cluster/state.js';
import { href, segments } from '../ui/address.js';
import { closeDialog, openDialog } from '../ui/dialog.js';
import { redraw, retain } from '../ui/draw.js';
import { h } from '../ui/element.js';
import { errorText } from '../ui/format.js';
import { later, loadLater } from '../ui/later.js';
import { button, empty, header, link, loading } from '../ui/parts.js';
import { overviewView } from '../views/overview.js';
import { openKeyHelp } from './keys.js';
import { openSearch } from './search.js';
import { visibleSections } from './sections.js';
import { toggleTheme } from './theme.js';

loadLater(() => import('./views.js'));

const openGroups = new Set(['Applications']);

export function frame() {
  const [name = '', id, part = ''] = segments();
  const view = () => {
    const views = later()?.views;
    if (!name) return overviewView();
    if (!views) return loading();
    return (id ? views[name]?.detail?.(id, part) : views[name]?.list?.())
      ?? [header('Not found'), empty('There is no page at this address.')];
  };
  return [
    h('button.skip', { type: 'button', onclick: () => document.querySelector('main')?.focus() }, 'Skip to the content'),
    sidebar(name === 'tasks' ? 'services' : ['deploy', 'new'].includes(name) ? 'stacks' : name),
    h('div.connection', { role: 'status' }, connectionNotice()),
    h('main', { key: `${name}/${id}`, tabindex: -1 }, cluster.hasOverview ? view() : loading()),
  ];
}

/** @param {unknown} error */
function showFailedLogout(error) {
  openDialog(() => h('div.action',
    h('h2', { id: 'dialog-title' }, 'You are still logged in'),
    h('p.body', `The session could not be ended: ${errorText(error)}. Try again when the cluster has a leader.`),
    h('footer', button('Close', closeDialog))));
}

function connectionNotice() {
  const age = cluster.hasOverview ? ' What you see may be out of date.' : '';
  if (cluster.problem) return h('p', h('strong', 'Connection lost'), ` (${cluster.problem}). Reconnecting…${age}`);
  return !cluster.hasLeader && h('p', h('strong', 'The cluster has no leader.'), ` Tasks keep running.${age}`);
}

/** @param {string} current */
function sidebar(current) {
  const menu = retain(`menu ${location.hash}`, () => ({ isOpen: false }));
  const toggleMenu = () => {
    menu.isOpen = !menu.isOpen;
    redraw();
  };
  const alertCount = alerts().value?.filter((alert) => !alert.SilencedUntil).length;
  return h('aside.sidebar', { class: menu.isOpen && 'open' },
    h('a.brand', { href: href() }, h('img', { src: 'icon.svg', alt: '' }), 'Martlet'),
    h('button.find', { type: 'button', onclick: openSearch, 'data-key': '/' }, h('span', 'Search'), h('kbd', '/')),
    h('button.menu', { type: 'button', onclick: toggleMenu, 'aria-expanded': `${menu.isOpen}` },
      'Menu', Boolean(alertCount) && h('span.badge', alertCount)),
    navigation(current, alertCount),
    h('div.account',
      cluster.caller?.Name.startsWith('user ') ? h('p', link(href('account'), cluster.caller.Name))
        : h('p.muted', cluster.caller?.Name, cluster.caller?.ReadOnly && ' (read-only)'),
      button('Theme', toggleTheme), button('Help', openKeyHelp, { key: '?' }),
      button('Log out', () => logOut().catch(showFailedLogout))));
}

/** @param {string} current @param {number | undefined} alertCount */
function navigation(current, alertCount) {
  const sections = visibleSections();
  // Opening a view unfolds its group once. The user may fold it again.
  const own = sections.find(({ name }) => name === current)?.group;
  retain(`group ${own}`, () => own && openGroups.add(own));
  const links = (/** @type {string | undefined} */ group) => sections.filter((section) => section.group === group)
    .map(({ name, title, key }) => h('a',
      { href: href(name), 'aria-current': name === current && 'page', 'data-key': key },
      h('span', title), !name && Boolean(alertCount) && h('span.badge', alertCount)));
  return h('nav', { 'aria-label': 'Sections' }, [...new Set(sections.map(({ group }) => group))].map((group) => {
    if (!group) return links(group);
    const ontoggle = (/** @type {{target: HTMLDetailsElement}} */ { target }) => {
      if (target.open) openGroups.add(group);
      else openGroups.delete(group);
      redraw();
    };
    return h('details', { key: group, open: openGroups.has(group), ontoggle }, h('summary', group), links(group));
  }));
}
