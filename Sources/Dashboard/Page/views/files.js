// Secrets and configs. The API never returns the content of a secret.

import { files } from '../cluster/lists.js';
import { cluster } from '../cluster/state.js';
import { href } from '../ui/address.js';
import { capitalized, decodedText } from '../ui/format.js';
import { facts, filterField, header, link, loaded, muted, notFound, preformatted, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @param {'secret' | 'config'} kind */
export function filesView(kind) {
  const title = capitalized(kind);
  return [header(`${title}s`, { tools: filterField() }), loaded(files(kind), (rows) => table({
    name: `${title}s`, rows, key: ({ ID }) => ID, text: ({ Spec }) => Spec.Name, whenEmpty: `There are no ${kind}s.`,
    columns: [
      {
        title, sort: ({ Spec }) => Spec.Name,
        cell: ({ Spec: { Name } }) => (kind === 'config' ? link(href('configs', Name), Name) : Name),
      },
      { title: 'Used by', class: 'wrap', cell: ({ Spec }) => users(kind, Spec.Name) },
      { title: 'Created', width: 8, class: 'minor', cell: (file) => time(file.CreatedAt) },
    ],
  }))];
}

/** @param {string} name */
export function configView(name) {
  return loaded(files('config'), (all) => {
    const config = all.find(({ Spec }) => Spec.Name === name);
    if (!config) return notFound('config', name);
    return [
      header(name, { parents: [link(href('configs'), 'Configs')] }),
      facts([['Used by', users('config', name)], ['Created', time(config.CreatedAt)]]),
      preformatted(decodedText(config.Spec.Data ?? '')),
    ];
  });
}

/** @param {'secret' | 'config'} kind @param {string} name */
function users(kind, name) {
  const services = cluster.service.all().filter(({ Spec: { TaskTemplate: { ContainerSpec } } }) => (kind === 'secret'
    ? ContainerSpec.Secrets?.some(({ SecretName }) => SecretName === name)
    : ContainerSpec.Configs?.some(({ ConfigName }) => ConfigName === name)));
  if (!services.length) return muted('no service');
  return services.map(({ Spec }, index) => [index > 0 && ', ', link(href('services', Spec.Name), Spec.Name)]);
}
