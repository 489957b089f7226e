// What surrounds every view: the navigation, and the notice of a lost connection.

import { alerts } from '../cluster/lists.js';
import { logOut } from '../cluster/session.js';
import { cluster } from '../cluster/state.js';
import { href, segments } from '../ui/address.js';
import { redraw, retain } from '../ui/draw.js';
import { h } from '../ui/element.js';
import { button, empty, header, loading } from '../ui/parts.js';
import { openKeyHelp } from './keys.js';
import { openSearch } from './search.js';
import { sections, visibleSections } from './sections.js';
import { toggleTheme } from './theme.js';

export function frame() {
  const [name = '', id, part = ''] = segments();
  const section = sections.find((candidate) => candidate.name === name);
  const view = () => (id ? section?.detail?.(id, part) : section?.list?.())
    ?? [header('Not found'), empty('This address names no view.')];
  return [
    h('button.skip', { type: 'button', onclick: () => document.querySelector('main')?.focus() }, 'Skip to the content'),
    sidebar(name === 'tasks' ? 'services' : name === 'deploy' ? 'stacks' : name),
    h('div.connection', { role: 'status' }, connectionNotice()),
    h('main', { key: `${name}/${id}`, tabindex: -1 }, cluster.hasOverview ? view() : loading()),
  ];
}

function connectionNotice() {
  const age = cluster.hasOverview ? ' What you see may be out of date.' : '';
  if (cluster.problem) return h('p', h('strong', 'Connection lost'), ` (${cluster.problem}). Reconnecting…${age}`);
  return !cluster.hasLeader && h('p', h('strong', 'The cluster has no leader.'), ` Tasks keep running.${age}`);
}

/** @param {string} present */
function sidebar(present) {
  const menu = retain(`menu ${location.hash}`, () => ({ isOpen: false }));
  const toggleMenu = () => {
    menu.isOpen = !menu.isOpen;
    redraw();
  };
  const alertCount = alerts().value?.filter((alert) => !alert.SilencedUntil).length;
  return h('aside.sidebar', { class: menu.isOpen && 'open' },
    h('a.brand', { href: href() }, h('img', { src: 'icon.svg', alt: '' }), 'Martlet'),
    h('button.find', { type: 'button', onclick: openSearch, 'data-key': '/' }, h('span', 'Search'), h('kbd', '/')),
    h('button.menu', { type: 'button', onclick: toggleMenu, 'aria-expanded': `${menu.isOpen}` }, 'Menu'),
    h('nav', { 'aria-label': 'Sections' }, visibleSections().map(({ name, title, group, key }, index, all) => [
      group && group !== all[index - 1].group && h('p', group),
      h('a', { href: href(name), 'aria-current': name === present && 'page', 'data-key': key },
        h('span', title), !name && Boolean(alertCount) && h('span.badge', alertCount)),
    ])),
    h('div.account',
      h('p.muted', cluster.caller?.Name, cluster.caller?.ReadOnly && ' (read-only)'),
      button('Theme', toggleTheme), button('Keys', openKeyHelp, { key: '?' }), button('Log out', logOut)));
}
