// The logs of a task, service or stack. Only the visible lines exist as elements.

import { taskName } from '../cluster/objects.js';
import { cluster } from '../cluster/state.js';
import { href, logsHref, parameter, setParameters } from '../ui/address.js';
import { redraw, retain } from '../ui/draw.js';
import { h } from '../ui/element.js';
import { count } from '../ui/format.js';
import { button, filterField, warnings } from '../ui/parts.js';
import { rangeFields, timeRange } from '../ui/range.js';
import { coloured, literally, plain } from './ansi.js';
import { LogFeed } from './feed.js';
import { columnsOf, ROW_HEIGHT, visibleLines } from './layout.js';
import { logLine } from './line.js';

/** @typedef {import('./entries.js').LogLine} LogLine */

const UPWARD_KEYS = ['Home', 'PageUp', 'ArrowUp'];
/** @type {[string, string][]} */
const RANGES = [['', 'Latest lines'], ['5', 'Last 5 minutes'], ['60', 'Last hour'], ['1440', 'Last day']];

/**
 * @param {string[]} sources Paths such as `/services/ID`.
 * @param {Labels} scope The filters that find the same in the kept logs.
 */
export function logPane(sources, scope) {
  const [range, from, to, q] = ['range', 'from', 'to', 'q'].map(parameter);
  const pane = retain(`logs ${sources} ${range} ${from} ${to}`,
    (lifetime) => new LogPane(new LogFeed(sources, timeRange({ range, from, to }), lifetime)));
  const kept = logsHref({ ...scope, q, 'ignore-case': q && '1', range: range || 'all', from, to });
  return pane.view([
    filterField('Search'), rangeFields({ range, from, to }, RANGES, setParameters),
    h('a.button', { href: kept }, 'Search all stored logs'),
  ]);
}

class LogPane {
  /** @param {LogFeed} feed */
  constructor(feed) {
    this.feed = feed;
    /** @type {{lines: LogLine[], received: number} | undefined} What is shown while the user has paused. */
    this.paused = undefined;
    this.scrollTop = 0;
    /** The characters in a row. */
    this.columns = 100;
    /** @type {{key: string, lines: LogLine[]}} */
    this.matches = { key: '', lines: [] };
  }

  /** @param {Children} filters */
  view(filters) {
    const text = parameter('q');
    const wanted = text ? literally(text, true) : undefined;
    const lines = this.matching(wanted);
    const { visible, above, below } = visibleLines(lines, this.columns, this.paused ? this.scrollTop : Infinity);
    queueMicrotask(() => this.afterDraw());
    const isCut = this.feed.received > this.feed.buffer.length;
    const newLines = this.feed.received - (this.paused?.received ?? 0);
    const padding = { paddingTop: `${above}px`, paddingBottom: `${below}px` };
    return [
      h('div.toolbar',
        filters,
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
      h('div.log-lines', { style: padding }, visible.map((line) => lineView(line, wanted))),
      !lines.length && h('p.empty.loading', emptyText(Boolean(text)))),
    ];
  }

  /** @param {RegExp | undefined} wanted */
  matching(wanted) {
    const { lines, received } = this.paused ?? { lines: this.feed.lines(), received: this.feed.received };
    if (!wanted) return lines;
    const key = `${received} ${wanted}`;
    const isMatch = (/** @type {LogLine} */ { text }) => plain(text).search(wanted) >= 0;
    if (this.matches.key !== key) this.matches = { key, lines: lines.filter(isMatch) };
    return this.matches.lines;
  }

  /** Measures the width of a row, and follows the end of the log. */
  afterDraw() {
    const log = document.querySelector('.log');
    const text = log?.querySelector('.log-text');
    if (!log || !text) return;
    const columns = columnsOf(text);
    if (columns !== this.columns) redraw();
    this.columns = columns;
    if (this.paused) return;
    log.scrollTop = log.scrollHeight;
    this.scrollTop = log.scrollTop;
  }

  /**
   * Scrolling up pauses, and scrolling down to the end follows again.
   * @param {Element} log
   */
  scrolled(log) {
    const isAtEnd = log.scrollHeight - log.scrollTop - log.clientHeight < ROW_HEIGHT / 2;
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
  return isSearched ? 'None of the loaded lines matches.' : 'No lines so far.';
}

/** @param {string} taskID */
function sourceName(taskID) {
  const task = cluster.task.get(taskID);
  return task ? taskName(task) : taskID.slice(0, 12);
}

/** @param {LogLine} line @param {RegExp | undefined} wanted */
function lineView({ id, time, taskID, text }, wanted) {
  return logLine({ key: id, time, source: sourceName(taskID), address: href('tasks', taskID) }, coloured(text, wanted));
}

/** @param {LogLine[]} lines */
function download(lines) {
  const file = new Blob(lines.map(({ time, taskID, text }) => `${time} ${sourceName(taskID)} ${plain(text)}\n`));
  const address = URL.createObjectURL(file);
  Object.assign(document.createElement('a'), { href: address, download: 'logs.txt' }).click();
  URL.revokeObjectURL(address);
}
