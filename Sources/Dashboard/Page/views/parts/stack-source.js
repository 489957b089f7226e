// The Compose files of a stack, and its override.

import { actionButton } from '../../actions/dialog.js';
import { editOverride, unsetCommandValue } from '../../actions/override.js';
import { stackSource } from '../../cluster/source.js';
import { href, withParameters } from '../../ui/address.js';
import { h } from '../../ui/element.js';
import { loaded, preformatted, section, toolSection } from '../../ui/parts.js';
import { table } from '../../ui/table.js';
import { stackSettings } from './stack-settings.js';

/** @type {Labels} Why a source has no editor, by its kind. */
export const SOURCE_NOTES = {
  template: 'This stack comes from a template. Change it with its variables or with the override.',
  merged: 'The cluster stores only the merged files of this stack, with the values of their variables. '
    + 'To change them, push a commit or deploy the project again.',
  none: 'The cluster does not have the Compose files of this stack. It stores them with the next deployment '
    + 'by clusterctl or by the dashboard.',
};

/** @param {string} stack */
export const sourcePart = (stack) => [
  loaded(stackSource(stack), ({ kind, files }) => [
    SOURCE_NOTES[kind] && h('p.muted', SOURCE_NOTES[kind]),
    files.map(({ name, text, path }) => {
      const address = withParameters(href('deploy', stack), { file: path !== files[0].path && path });
      return toolSection(name, !SOURCE_NOTES[kind] && h('a.button', { href: address }, 'Edit'), preformatted(text));
    }),
  ]),
  loaded(stackSettings(stack), ({ OverrideFile, CommandValues = [] }) => [
    OverrideFile !== undefined
      && toolSection('Override', actionButton('Edit the override', () => editOverride(stack, OverrideFile)),
        OverrideFile ? preformatted(OverrideFile)
          : h('p.muted', 'An override adds settings, volumes or services. Deployments and upgrades keep it.')),
    commandValues(stack, CommandValues),
  ]),
];

/** @param {string} stack @param {Api.CommandValue[]} rows */
const commandValues = (stack, rows) => rows.length > 0 && section('Values from commands and the dashboard',
  h('p.muted', 'These take precedence over the files above. Unset one to return to the value of the files.'),
  table({
    name: 'Values', rows, key: ({ Service, Path }) => [Service, ...Path].join(' '), whenEmpty: 'None.',
    columns: [
      { title: 'Service', width: 11, cell: ({ Service }) => Service },
      { title: 'Setting', class: 'wrap', cell: ({ Path }) => Path.join('.') },
      { title: 'Value', class: 'wrap', cell: ({ Value }) => h('code', Value) },
      {
        title: 'Action', width: 7, class: 'number',
        cell: (value) => actionButton('Unset', () => unsetCommandValue(stack, value)),
      },
    ],
  }));
