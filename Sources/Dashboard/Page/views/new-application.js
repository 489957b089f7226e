// The ways to a new application, and the templates.

import { bringBack } from '../actions/application.js';
import { actionButton, openAction } from '../actions/dialog.js';
import { deployImage, deployProject, followRepository, installTemplate } from '../actions/new-application.js';
import { path } from '../cluster/client.js';
import { query } from '../cluster/query.js';
import { may } from '../cluster/rights.js';
import { href, parameter } from '../ui/address.js';
import { redraw, retain } from '../ui/draw.js';
import { h } from '../ui/element.js';
import { bytes, count, errorText } from '../ui/format.js';
import { button, empty, filterField, header, link, loaded, muted, notice } from '../ui/parts.js';

/** Each shown template costs a request for its picture. */
const PAGE = 30;
/** A manager takes 16 MiB of Base64. */
const MOST_PROJECT_BYTES = 11e6;
const SKIPPED = /(^|\/)(\.git|node_modules)\//;

export const newApplicationView = () =>
  [header('New application', { parents: [link(href('stacks'), 'Stacks')] }), applicationChoices(),
    h('div.toolbar', actionButton('Restore a removed application', bringBack))];

export function applicationChoices() {
  const upload = retain('project upload', () => ({ problem: '' }));
  const onchange = (/** @type {{target: HTMLInputElement}} */ { target }) => openProject([...target.files ?? []])
    .then(() => '', errorText).then((problem) => {
      Object.assign(upload, { problem });
      target.value = '';
      redraw();
    });
  /** @param {string} title @param {string} text @param {Children} tools */
  const choice = (title, text, ...tools) => h('div.choice.card', h('h2', title), muted(text), h('div.tools', tools));
  return [
    h('div.choices',
      choice('Template', 'A ready application, with generated passwords and HTTPS.',
        h('a.button.primary', { href: href('new', 'templates') }, 'Choose a template')),
      choice('Git repository', 'Builds a repository, and deploys each new commit.',
        may('admin', 'cluster') ? button('Follow a repository', () => openAction(followRepository()))
          : muted('This needs an administrator.')),
      choice('Compose file', 'Your project, with the files that it mounts or builds.',
        h('label.button', 'Open a directory', h('input.unseen', { type: 'file', webkitdirectory: '', onchange })),
        h('a.button', { href: href('deploy') }, 'Paste a file')),
      choice('Image', 'One container behind a domain.', button('Run an image', () => openAction(deployImage())))),
    upload.problem && notice('bad', upload.problem),
  ];
}

/** @param {File[]} all The files of a folder. */
async function openProject(all) {
  const files = all.filter((file) => !SKIPPED.test(file.webkitRelativePath));
  if (!files.length) return;
  const size = files.reduce((sum, file) => sum + file.size, 0);
  if (size > MOST_PROJECT_BYTES) {
    throw new Error(`The directory has ${bytes(size)}, and a browser can send 10 MB. Use 'clusterctl stack deploy'.`);
  }
  const entries = await Promise.all(files.map(async (file) =>
    [file.webkitRelativePath.replace(/^[^/]*\//, ''), await base64(file)]));
  openAction(deployProject(files[0].webkitRelativePath.split('/')[0], Object.fromEntries(entries)));
}

/** @param {File} file @returns {Promise<string>} */
const base64 = (file) => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.onload = () => resolve(String(reader.result).split('base64,')[1] ?? '');
  reader.onerror = () => reject(reader.error);
  reader.readAsDataURL(file);
});

export function templatesView() {
  /** @type {Query<Api.Template[]>} */
  const templates = query('/cluster/templates', { everyMs: Infinity });
  /** @type {Query<Api.Template[]>} */
  const own = query('/cluster/templates?built-in=1', { everyMs: Infinity });
  const builtIn = (own.value ?? []).filter((template) => template.BuiltIn);
  const words = parameter('q').toLowerCase().split(/\s+/);
  const fits = (/** @type {Api.Template} */ { ID, Name, Description, Tags }) =>
    words.every((word) => `${ID} ${Name} ${Description} ${Tags}`.toLowerCase().includes(word));
  const first = builtIn.filter(fits);
  const list = retain(`templates ${words}`, () => ({ length: PAGE }));
  const showMore = () => {
    list.length += PAGE;
    redraw();
  };
  return [
    header('Templates', { parents: [link(href('new'), 'New application')], tools: filterField('Search') }),
    // The built-in templates can be installed while the catalog is unreachable.
    !templates.value && first.length > 0 && h('div.choices', first.map(templateCard)),
    loaded(templates, (all) => {
      const found = [...first, ...all.filter(fits).filter(({ ID }) => !builtIn.some((other) => other.ID === ID))];
      return [
        found.length ? h('div.choices', found.slice(0, list.length).map(templateCard)) : empty('No template matches.'),
        found.length > list.length && h('p', button(`Show more of ${count(found.length, 'template')}`, showMore)),
      ];
    }),
  ];
}

/** @param {Api.Template} template */
function templateCard(template) {
  // In an `img` element, a picture can run no script and load nothing.
  const source = template.BuiltIn ? '?built-in=1' : '';
  const logo = query(path`/cluster/templates/${template.ID}/logo` + source, { everyMs: Infinity }).value;
  return h('button.choice.template.card', { key: template.ID, onclick: () => openAction(installTemplate(template)) },
    h('span.title', logo && h('img', { src: `data:${logo.Type};base64,${logo.Data}`, alt: '' }),
      h('strong', template.Name ?? template.ID), muted(template.Version)),
    muted(template.Description));
}
