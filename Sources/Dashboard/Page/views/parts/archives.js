// The archives that services keep of their own data.

import { section, status, time, warnings } from '../../ui/parts.js';
import { table } from '../../ui/table.js';
import { lastDrill } from './data-table.js';

/** @param {Api.Archive[] | undefined} rows */
export const archives = (rows) => rows && section('Archives',
  warnings(rows.flatMap(({ Warning }) => Warning ?? [])),
  table({
    name: 'Archives', rows, key: ({ Service }) => Service, whenEmpty: 'No service keeps an archive.',
    columns: [
      { title: 'Service', width: 9, cell: ({ Service }) => Service },
      {
        title: 'State', width: 8,
        cell: ({ State }) => status(State === 'ok' ? { tone: 'good', text: 'OK' } : { tone: 'warning', text: State }),
      },
      { title: 'Target', class: 'minor wrap', cell: ({ Target }) => Target },
      { title: 'From', width: 8, class: 'minor', cell: ({ Since }) => time(Since) },
      { title: 'Until', width: 8, cell: ({ Until }) => time(Until) },
      { title: 'Last drill', width: 10, class: 'minor wrap', cell: lastDrill },
      { title: 'Notes', class: 'minor wrap', cell: ({ Problem, DrillError }) => Problem ?? DrillError },
    ],
  }));
