// The Compose source that the managers store for a stack. Only those who may deploy the stack can read it.

import { decodedText } from '../ui/format.js';
import { ApiError, get, path, send } from './client.js';
import { releasesOf } from './objects.js';
import { query } from './query.js';

/**
 * @typedef {object} SourceFile
 * @property {string} name
 * @property {string} [nameInPlans]
 * @property {string} text
 * @property {string} [path] For `Replaces` in a plan. Absent if the file cannot be edited.
 */
/**
 * @typedef {object} Source
 * @property {'files' | 'text' | 'template' | 'merged' | 'none'} kind `text` was pasted into the dashboard.
 * @property {SourceFile[]} files The main file first.
 * @property {string} [variables] The assignments that a text was deployed with, besides the stack's variables.
 */

/** The project directory of a pasted text (ComposeText.swift). */
const TEXT_FOLDER = '/project';

/** @param {string} stack @returns {Query<Source>} Not polled, because each read is audited. */
export function stackSource(stack) {
  const release = releasesOf(stack).find(({ State }) => State === 'done') ?? releasesOf(stack)[0];
  if (!release) return { value: { kind: 'none', files: [] } };
  const route = path`/cluster/stacks/${stack}/releases/${release.Number}`;
  return query(`${route}/source`, { load: () => loadSource(stack, route), everyMs: Infinity, isExpensive: true });
}

/** @param {unknown} error */
function ignoreMissing(error) {
  if (!(error instanceof ApiError && error.status === 404)) throw error;
  return undefined;
}

/** @param {string} stack @param {string} route That of the release. @returns {Promise<Source>} */
async function loadSource(stack, route) {
  /** @type {[Api.StackSource | undefined, Api.StackSettings]} */
  const [source, { Stack: { Variables } }] =
    await Promise.all([get(`${route}/source`).catch(ignoreMissing), get(path`/cluster/stacks/${stack}/settings`)]);
  const text = (!source?.Inputs || source.Inputs.Folder === TEXT_FOLDER)
    && await send('GET', `${route}/compose`).then((response) => response.text(), ignoreMissing);
  if (text) {
    const variables = Object.entries(source?.Inputs?.Variables ?? {})
      .filter(([name]) => !Variables[name] && name !== 'COMPOSE_PROJECT_NAME')
      .map(([name, value]) => `${name}=${/[\s"']/.test(value) ? quote(value) : value}`).join(' ');
    return { kind: 'text', files: [{ name: 'compose.yaml', text }], variables };
  }
  if (!source) return { kind: 'none', files: [] };
  if (source.Template) {
    const { Compose, Settings } = source.Template;
    return {
      kind: 'template',
      files: [{ name: 'docker-compose.yml', text: Compose }, { name: 'template.toml', text: Settings }],
    };
  }
  const files = source.Inputs ? composeFiles(source.Inputs) : [];
  if (files.length) return { kind: 'files', files };
  const secrets = [...source.HiddenValues, ...Object.values(Variables).flatMap((one) => (one.Secret ? one.Value : []))];
  return { kind: 'merged', files: [{ name: 'Merged Compose files', text: masked(source.Project, secrets) }] };
}

/** @param {string} value */
const quote = (value) => (value.includes('"') ? `'${value}'` : `"${value}"`);

/**
 * The inputs also have env files, which may contain passwords.
 * @param {Api.ProjectInputs} inputs
 * @returns {SourceFile[]}
 */
function composeFiles({ Folder, Request, Files }) {
  /** @param {string} file @param {string} folder */
  const relative = (file, folder) =>
    (file === '-' ? 'standard input' : file.startsWith(`${folder}/`) ? file.slice(folder.length + 1) : file);
  const position = (/** @type {string} */ file) =>
    Request.Files.findIndex((given) => `/${file}`.endsWith(`/${given.replace(/^[./]*\//, '')}`));
  const rank = (/** @type {string} */ file) =>
    position(file) + 1 || (/\/(docker-)?compose\.ya?ml$/.test(file) ? 1000 : 2000) + file.length;
  return Object.keys(Files).filter((file) => position(file) >= 0 || /\.ya?ml$/.test(file))
    .sort((a, b) => rank(a) - rank(b))
    .map((file, _, [main]) => ({
      name: file === '-' ? 'compose.yaml' : relative(file, main.replace(/\/[^/]*$/, '')),
      nameInPlans: relative(file, Folder), text: decodedText(Files[file]), path: file,
    }));
}

/**
 * A merged project has the values of its variables, either plain or in double quotes.
 * @param {string} project
 * @param {string[]} secrets
 */
const masked = (project, secrets) => secrets.filter(Boolean).sort((a, b) => b.length - a.length)
  .flatMap((value) => [JSON.stringify(value).slice(1, -1).replaceAll('$', () => '$$'), value])
  .reduce((text, value) => text.replaceAll(value, '(secret)'), project);
