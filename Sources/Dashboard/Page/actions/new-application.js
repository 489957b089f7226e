// The four ways to a new stack: a template, a repository, a Compose project and an image.

import { exactly, get, path, post } from '../cluster/client.js';
import { releasesOf, servicesOf, stackNames } from '../cluster/objects.js';
import { query } from '../cluster/query.js';
import { href } from '../ui/address.js';
import { h } from '../ui/element.js';
import { clusterctl, count } from '../ui/format.js';
import { lines, link } from '../ui/parts.js';
import { addresses } from '../views/parts/service-table.js';
import { planCommand, runCommand } from './command.js';
import { TEXT_FILE } from './dialog.js';
import { planList } from './plan.js';
import { releaseProgress } from './progress.js';
import { changeList, startRelease } from './stack.js';

/** @typedef {import('./dialog.js').Action} Action */

const DOMAIN = { name: 'domain', label: 'Domain', input: { placeholder: 'app.example.com', autofocus: true } };
const VARIABLES =
  { name: 'variables', label: 'Variables (optional)', input: { ...TEXT_FILE, placeholder: 'NAME=VALUE' } };

/** @type {Labels} The usual variables of the built-in templates. */
const EXAMPLES = { postgres: 'For example: members=3\nmemory=2g' };

/** @param {string} value */
const nameField = (value) => ({ name: 'name', label: 'Stack', value, input: { required: true } });

/** @param {string} stack */
const result = (stack) =>
  h('div.result', lines(addresses(servicesOf(stack))), link(href('stacks', stack), `Open the page of ${stack}`));

/** @param {string} name */
function checkName(name) {
  if (!/^\w[\w-]*$/.test(name)) throw new Error('enter a name for the stack, of letters, digits, - and _');
}

/** @param {Api.Template} template @returns {Action} */
export const installTemplate = ({ ID, Name = ID, BuiltIn }) => ({
  title: `Install ${Name}`,
  verb: 'Install',
  fields: [
    ...(BuiltIn ? [] : [DOMAIN]), nameField(ID.replaceAll('.', '-')),
    { ...VARIABLES, input: { ...TEXT_FILE, placeholder: (BuiltIn && EXAMPLES[ID]) || 'NAME=VALUE' } },
  ],
  command: ({ name, domain, variables }) =>
    clusterctl('app', 'install', ID, '--name', name, domain && '--domain', domain,
    variables && '--env-file', variables && '.env'),
  async plan({ name, domain, variables }) {
    checkName(name);
    const Options = [Boolean(domain) && `--domain=${domain.trim()}`, '--yes'];
    return planCommand(name, { Command: 'app install', Options, Arguments: [ID], Input: variables }, () => result(name))
      .catch((error) => {
        if (!error.message.includes('needs a domain')) throw error;
        return { view: h('p', 'Enter its domain. To try it without DNS, use a name that ends with .test.') };
      });
  },
});

/** @param {string} folder @param {Labels} files Their content in Base64, by their paths. @returns {Action} */
export const deployProject = (folder, files) => ({
  title: `Deploy ${count(Object.keys(files).length, 'file')}`,
  verb: 'Deploy',
  fields: [nameField(folder.toLowerCase().replace(/[^\w-]/g, ''))],
  command: ({ name }) => clusterctl('stack', 'deploy', name, '--files', 'send'),
  async plan({ name }) {
    checkName(name);
    return planCommand(name, { Command: 'stack deploy', Input: JSON.stringify(files) }, () => result(name));
  },
});

/** @returns {Action} */
export const deployImage = () => ({
  title: 'Run an image',
  verb: 'Deploy',
  fields: [
    { name: 'image', label: 'Image', isHalf: true, input: { placeholder: 'nginx:1.27', required: true } },
    { name: 'name', label: 'Stack', isHalf: true, input: { placeholder: 'The name of the image' } },
    { ...DOMAIN, isHalf: true, input: { placeholder: 'app.example.com' } },
    { name: 'port', label: 'Port of the container', isHalf: true, input: { placeholder: 'The one that it exposes' } },
    VARIABLES,
    { name: 'volumes', label: 'Volumes (optional)', input: { ...TEXT_FILE, placeholder: '/PATH or NAME:/PATH' } },
  ],
  command: (values) => clusterctl('stack', 'deploy', nameOf(values), '-c', 'compose.yaml'),
  async plan(values) {
    const name = nameOf(values);
    if (!values.image) return { view: h('p', 'Enter the name of an image.') };
    checkNew(name);
    /** @type {Api.StackPlan} */
    const { Errors, Hazards, Warnings, Changes = [], Release } =
      await exactly('POST', path`/cluster/stacks/${name}/plan`, { Compose: composeFile(values) });
    if (Errors?.length) throw new Error(Errors.map((error) => error.Message).join('\n'));
    return {
      hazards: Hazards,
      view: changeList(Changes),
      warnings: Warnings?.map((warning) => warning.Message),
      apply: async () => withResult(name, await startRelease(path`/cluster/stacks/${name}/releases`, Release)),
    };
  },
});

/** @param {Labels} values The fields of `deployImage`. */
function composeFile({ image, domain, port, variables, volumes }) {
  const entries = (/** @type {string} */ text) => text.match(/^[ \t]*[^\s#].*/gm)?.map((line) => line.trim()) ?? [];
  // Compose would read a single dollar sign as a variable.
  const literal = (/** @type {string} */ text) => JSON.stringify(text).replaceAll('$', () => '$$');
  const environment = entries(variables).map((line, index) => {
    const [, name, , value] = /^(?:export +)?([^\s=]+)=(["']?)(.*)\2$/.exec(line) ?? [];
    if (!name) throw new Error(`variable ${index + 1} is not NAME=VALUE`);
    return `${name}=${value}`;
  });
  const mounts = entries(volumes).map((line) => {
    if (!/^([^:]+:)?\/./.test(line)) throw new Error(`the volume “${line}” is neither /PATH nor NAME:/PATH`);
    return line.includes(':/') ? line : `${line.split(':')[0].match(/[a-z\d]+/gi)?.join('-') ?? 'data'}:${line}`;
  });
  const names = [...new Set(mounts.flatMap((line) => /^\w[^:]*/.exec(line) ?? []))];
  const labels = domain ? [`martlet.route=${domain.trim()}${port && `:${port}`}`] : [];
  return [
    'services:', '  web:', `    image: ${literal(image.trim())}`,
    ...Object.entries({ labels, environment, volumes: mounts }).flatMap(([key, items]) =>
      (items.length ? [`    ${key}:`, ...items.map((item) => `      - ${literal(item)}`)] : [])),
    ...(names.length ? ['volumes:', ...names.map((name) => `  ${literal(name)}:`)] : []), '',
  ].join('\n');
}

/** @returns {Action} */
export const followRepository = () => ({
  title: 'Deploy from a git repository',
  verb: 'Follow',
  fields: [
    { name: 'url', label: 'Address', input: { placeholder: 'https://git.example.com/shop.git', required: true } },
    { name: 'branch', label: 'Branch', value: 'main' },
    { name: 'domain', label: 'Domain that its Compose file has routes for (optional)' },
    { name: 'name', label: 'Stack', input: { placeholder: 'The name of the repository' } },
  ],
  command: (values) => [
    clusterctl('token', 'create', `follow-${nameOf(values)}`, '--role', 'deployer', '--stack', nameOf(values),
      values.domain && '--domain', values.domain, '-q'),
    clusterctl('stack', 'configure', nameOf(values), '--follow', values.url, '--branch', values.branch, '--token-file',
      '-'),
  ].join(' | '),
  async plan(values) {
    const [name, { url, branch, domain }] = [nameOf(values), values];
    if (!url) return { view: h('p', 'Enter the address of a repository.') };
    checkNew(name);
    const { Domain } = await get('/cluster/git');
    return {
      view: planList([
        { action: 'create', subject: 'token', text: `that can deploy only ${name}` },
        { action: 'create', subject: `stack ${name}`, text: `is built and deployed whenever ${branch} changes` },
      ]),
      warnings: Domain ? [] : ['without routes, it gets a host name only after \'clusterctl git configure --domain\''],
      async apply() {
        const Role = { Name: 'deployer', Stacks: [name], Domains: domain ? [domain.trim()] : undefined };
        const { Token } = await post('/tokens/create', { Name: `follow-${name}-${Date.now().toString(36)}`, Role });
        const Options = [`--follow=${url.trim()}`, `--branch=${branch}`];
        const configured = await runCommand(name, { Command: 'stack configure', Options, Input: Token });
        return withResult(name, () =>
          (configured().tone === 'good' ? firstCommit(name, configured().view) : configured()));
      },
    };
  },
});

/** @param {string} stack @param {Child} view @returns {import('./dialog.js').Progress} */
function firstCommit(stack, view) {
  const [release] = releasesOf(stack);
  if (release) return releaseProgress(release);
  /** @type {Query<Api.StackSettings>} */
  const settings = query(path`/cluster/stacks/${stack}/settings`, { everyMs: 3000 });
  const problem = settings.value?.Stack.Upstream?.Problem;
  return problem ? { tone: 'bad', text: problem, view } : { tone: 'busy', text: 'fetching and building', view };
}

/** @param {string} stack @param {() => import('./dialog.js').Progress} progress */
const withResult = (stack, progress) => () => {
  const present = progress();
  return present.tone === 'good' ? { ...present, view: [result(stack), present.view] } : present;
};

/** @param {Labels} values */
const nameOf = ({ name, image, url }) =>
  name || ((image ?? url).trim().replace(/\/+$/, '').split('/').pop() ?? '').replace(/[:@.].*/, '').toLowerCase();

/** @param {string} name */
function checkNew(name) {
  checkName(name);
  if (stackNames().includes(name)) throw new Error(`the stack ${name} exists. Enter another name`);
}
