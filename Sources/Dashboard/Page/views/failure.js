// Why a task has ended: its last lines, its memory before the end, and what changed just before.

import { path } from '../cluster/client.js';
import { query } from '../cluster/query.js';
import { foundLines } from '../logs/found.js';
import { logsHref } from '../ui/address.js';
import { h } from '../ui/element.js';
import { clock, day } from '../ui/format.js';
import { empty, link, section, time, warnings } from '../ui/parts.js';
import { historyChart, logsAction, SIZE } from './parts/charts.js';
import { exitText } from './parts/diagnosis.js';
import { entryList } from './timeline.js';

/**
 * The API answers also when the task is gone from the state.
 * @param {string} taskID
 * @returns {Query<Api.Failure>}
 */
export const taskFailure = (taskID) => query(path`/cluster/tasks/${taskID}/failure`);

/** @param {Api.Failure} failure */
export function failureReport(failure) {
  const { TaskID, Node, EndedAt, Reason, ExitCode, Lines, Changes, Warnings } = failure;
  return [
    h('section.diagnosis.card', { class: ExitCode === 0 ? 'idle' : 'bad' },
      h('h2', 'Why did it exit?'), h('p.reason', Reason),
      h('p.muted', Node && `On ${Node}, `, `${day(EndedAt)} at ${clock(EndedAt)} (`, time(EndedAt), ')',
        ExitCode !== undefined && `. ${exitText(ExitCode)}`)),
    warnings(Warnings?.map((text) => `this report is incomplete: ${text}`)),
    h('section',
      h('div.heading', h('h2', 'Last lines'), link(logsHref({ task: TaskID, range: 'all' }), 'All its logs')),
      Lines.length ? foundLines('Last lines', Lines, Lines) : empty('None of its log lines are stored.')),
    section('Memory before the exit', memoryChart(failure) ?? empty('Its memory was not measured.')),
    section('What changed just before', entryList(Changes) ?? empty('The timeline has no changes for that time.')),
  ];
}

/** @param {Api.Failure} failure */
function memoryChart({ TaskID, Memory, MemoryLimit, Changes }) {
  const values = Memory?.Series[0]?.MemoryBytes;
  const marks = Changes.filter(({ Kind }) => Kind === 'release')
    .map(({ Time, Release }) => ({ time: Date.parse(Time), label: `#${Release}` }));
  return Memory && values && historyChart(Memory, {
    title: 'Highest measurement of each minute', series: [{ values }], unit: SIZE, limit: MemoryLimit, marks,
    action: logsAction({ task: TaskID }),
  });
}
