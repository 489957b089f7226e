// The logs of a task, service or stack. Only the visible lines exist as elements.

import { taskName } from '../cluster/objects.js';
import { cluster } from '../cluster/state.js';
import { href, parameter, setParameters } from '../ui/address.js';
import { redraw, retain } from '../ui/draw.js';
import { h, withText } from '../ui/element.js';
import { count } from '../ui/format.js';
import { button, filterField, muted, select, warnings } from '../ui/parts.js';
import { visibleRange } from '../ui/table.js';
import { coloured, plain } from './ansi.js';
import { LogFeed, MOST_LINES } from './feed.js';

/** @typedef {import('./entries.js').LogLine} LogLine */

/** As in `.log-line`. */
const LINE_HEIGHT = 20;
const UPWARD_KEYS = ['Home', 'PageUp', 'ArrowUp'];
const SOURCE_COLOURS = ['blue', 'magenta', 'cyan', 'green', 'yellow'];
/** @type {[string, string][]} */
const RANGES = [
  ['', 'Latest lines'], ['5', 'Last 5 minutes'], ['60', 'Last hour'], ['1440', 'Last day'], ['custom', 'From … to …'],
];

/** @param {string[]} sources Paths such as `/services/ID`. */
export function logPane(sources) {
  const [range, from, to] = ['range', 'from', 'to'].map(parameter);
  const pane = retain(`logs ${sources} ${range} ${from} ${to}`, (lifetime) => {
    const since = Number(range) ? Date.now() - Number(range) * 60000 : Date.parse(from) || undefined;
    return new LogPane(new LogFeed(sources, { since, until: Date.parse(to) || undefined }, lifetime));
  });
  return pane.view();
}

class LogPane {
  /** @param {LogFeed} feed */
  constructor(feed) {
    this.feed = feed;
    /** @type {{lines: LogLine[], received: number} | undefined} What is shown while the user has paused. */
    this.paused = undefined;
    this.scrollTop = 0;
    /** @type {{key: string, lines: LogLine[]}} */
    this.matches = { key: '', lines: [] };
  }

  view() {
    const text = parameter('q');
    const wanted = text ? new RegExp(`(${text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')})`, 'i') : undefined;
    const lines = this.matching(wanted);
    const top = this.paused ? this.scrollTop : Infinity;
    const [start, end] = visibleRange(top, LINE_HEIGHT, lines.length);
    if (!this.paused) queueMicrotask(() => this.scrollToEnd());
    const isCut = this.feed.received > MOST_LINES;
    const newLines = this.feed.received - (this.paused?.received ?? 0);
    const size = { height: `${lines.length * LINE_HEIGHT}px`, paddingTop: `${start * LINE_HEIGHT}px` };
    return [
      h('div.toolbar',
        filterField('Search'), rangeFields(),
        h('span.muted.spread', count(lines.length, 'line'), isCut && ' (older ones dropped)'),
        this.paused
          ? button(`Follow (${newLines} new)`, () => this.setPaused(false), { key: 'p' })
          : button('Pause', () => this.setPaused(true), { key: 'p' }),
        button('Download', () => download(lines))),
      warnings([...new Set(this.feed.problems.values())]),
      h('div.log.card', {
        key: 'log', tabindex: 0, role: 'region', 'aria-label': 'Log',
        onscroll: (/** @type {{target: Element}} */ { target }) => this.scrolled(target),
        onkeydown: (/** @type {KeyboardEvent} */ event) => this.keyPressed(event),
      },
      h('div.log-lines', { style: size }, lines.slice(start, end).map((line) => lineView(line, wanted))),
      !lines.length && h('p.empty.loading', emptyText(Boolean(text)))),
    ];
  }

  /** @param {RegExp | undefined} wanted */
  matching(wanted) {
    const { lines, received } = this.paused ?? { lines: this.feed.lines(), received: this.feed.received };
    if (!wanted) return lines;
    const key = `${received} ${wanted}`;
    if (this.matches.key !== key) this.matches = { key, lines: lines.filter(({ text }) => wanted.test(plain(text))) };
    return this.matches.lines;
  }

  scrollToEnd() {
    const log = document.querySelector('.log');
    if (!log) return;
    log.scrollTop = log.scrollHeight;
    this.scrollTop = log.scrollTop;
  }

  /**
   * Scrolling up pauses, and scrolling down to the end follows again.
   * @param {Element} log
   */
  scrolled(log) {
    const isAtEnd = log.scrollHeight - log.scrollTop - log.clientHeight < LINE_HEIGHT / 2;
    if (log.scrollTop < this.scrollTop && !isAtEnd) this.setPaused(true);
    if (log.scrollTop > this.scrollTop && isAtEnd) this.setPaused(false);
    if (log.scrollTop !== this.scrollTop) redraw();
    this.scrollTop = log.scrollTop;
  }

  /**
   * Pauses before a key scrolls up. The browser animates that scroll, and following would make it stop short.
   * @param {KeyboardEvent} event
   */
  keyPressed({ key, shiftKey }) {
    const scrollsUp = UPWARD_KEYS.includes(key) || (key === ' ' && shiftKey);
    if (scrollsUp && this.scrollTop > 0) this.setPaused(true);
  }

  /** @param {boolean} isPaused */
  setPaused(isPaused) {
    this.paused = isPaused ? this.paused ?? { lines: [...this.feed.lines()], received: this.feed.received } : undefined;
    redraw();
  }
}

/** @param {boolean} isSearched */
function emptyText(isSearched) {
  if (!cluster.hasLeader || cluster.problem) return 'Logs cannot be read at the moment.';
  return isSearched ? 'None of the loaded lines matches. A time range loads others.' : 'No lines so far.';
}

function rangeFields() {
  /**
   * The address has UTC, so that it means the same for everybody.
   * @param {'from' | 'to'} name
   */
  const timeField = (name) => {
    const time = new Date(parameter(name));
    const local = new Date(time.getTime() - time.getTimezoneOffset() * 60000).toJSON()?.slice(0, 16);
    return h('input', {
      type: 'datetime-local', 'aria-label': name, key: name, ...(local && { value: local }),
      onchange: withText((text) => setParameters({ [name]: new Date(text).toJSON() ?? '' })),
    });
  };
  const range = parameter('range');
  return [
    select({ 'aria-label': 'Time range', value: range }, RANGES,
      (to) => setParameters({ range: to, from: '', to: '' })),
    range === 'custom' && [timeField('from'), timeField('to')],
  ];
}

/** @param {string} taskID */
function sourceName(taskID) {
  const task = cluster.task.get(taskID);
  return task ? taskName(task) : taskID.slice(0, 12);
}

/** @param {LogLine} line @param {RegExp | undefined} wanted */
function lineView({ id, time, taskID, text }, wanted) {
  const name = sourceName(taskID);
  const checksum = [...name].reduce((sum, letter) => sum + letter.charCodeAt(0), 0);
  const colour = SOURCE_COLOURS[checksum % SOURCE_COLOURS.length];
  return h('div.log-line', { key: id },
    h('time', { title: time }, muted(new Date(time).toTimeString().slice(0, 8))),
    h('a', { href: href('tasks', taskID), class: `ansi-${colour}`, title: name, tabindex: -1 }, name),
    h('span', coloured(text, wanted)));
}

/** @param {LogLine[]} lines */
function download(lines) {
  const file = new Blob(lines.map(({ time, taskID, text }) => `${time} ${sourceName(taskID)} ${plain(text)}\n`));
  const address = URL.createObjectURL(file);
  Object.assign(document.createElement('a'), { href: address, download: 'logs.txt' }).click();
  URL.revokeObjectURL(address);
}
