// What happened to containers, images, volumes and networks on the node that answers.

import { path } from '../cluster/client.js';
import { localNodeName } from '../cluster/lists.js';
import { keepReading, lineSplitter, readStream } from '../cluster/stream.js';
import { redraw, retain } from '../ui/draw.js';
import { errorText } from '../ui/format.js';
import { filterField, header, time, warnings } from '../ui/parts.js';
import { table } from '../ui/table.js';

const MOST_EVENTS = 1000;
const RETRY_MS = 1000;
const FIRST_SECONDS = 3600;

export function eventsView() {
  const { events, problem } = retain('events', followEvents);
  const name = (/** @type {Api.Event} */ { Actor }) => Actor.Attributes?.name ?? Actor.ID;
  return [
    header(`Events on ${localNodeName()}`, { tools: filterField() }),
    problem && warnings([problem]),
    table({
      name: 'Events', rows: events, key: (event) => `${event.number}`, whenEmpty: 'Nothing happened in the last hour.',
      text: (event) => `${event.Type} ${event.Action} ${name(event)}`,
      columns: [
        { title: 'When', width: 8, cell: (event) => time(event.timeNano / 1e6) },
        { title: 'Kind', width: 8, class: 'minor', cell: (event) => event.Type },
        { title: 'Event', width: 14, cell: (event) => event.Action },
        { title: 'Object', cell: name },
      ],
    }),
  ];
}

/** @param {AbortSignal} lifetime */
function followEvents(lifetime) {
  /** @type {{events: (Api.Event & {number: number})[], problem: string}} The newest first. */
  const feed = { events: [], problem: '' };
  let number = 0;
  const read = (/** @type {AbortController} */ { signal }) => {
    const split = lineSplitter();
    return readStream(path`/events?since=${Math.floor(Date.now() / 1000) - FIRST_SECONDS}`, signal, (bytes) => {
      const events = split(bytes).filter(Boolean).map((line) => ({ ...JSON.parse(line), number: number++ }));
      // Health checks would bury everything else.
      const kept = events.filter(({ Action }) => !Action.startsWith('exec_'));
      feed.events = [...kept.reverse(), ...feed.events].slice(0, MOST_EVENTS);
      redraw();
    }, () => Object.assign(feed, { events: [], problem: '' }));
  };
  keepReading(lifetime, RETRY_MS, read, (error) => Object.assign(feed, { problem: errorText(error) }));
  return feed;
}
