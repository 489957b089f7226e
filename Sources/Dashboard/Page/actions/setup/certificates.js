// Setting up Let's Encrypt or another ACME authority, and following its orders.

import { get, post } from '../../cluster/client.js';
import { query } from '../../cluster/query.js';
import { h } from '../../ui/element.js';
import { clusterctl, count } from '../../ui/format.js';
import { warnings } from '../../ui/parts.js';
import { filled, TEXT_FILE } from '../dialog.js';

export const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory';
const TERMS = { href: 'https://letsencrypt.org/repository/', target: '_blank', rel: 'noreferrer' };

const isOther = (/** @type {Labels} */ { authority }) => authority === 'other';

/** @param {Api.ProxySettings} present @returns {import('../dialog.js').Action} */
export function configureCertificates(present) {
  const other = present.Directory === LETS_ENCRYPT ? '' : present.Directory;
  return {
    title: 'Set up certificates',
    verb: 'Accept the terms and order',
    fields: [
      { name: 'email', label: 'Email address for the CA (optional)', value: present.Email },
      {
        name: 'authority', label: 'Certificate authority (CA)', value: other && 'other',
        options: [['', 'Let’s Encrypt'], ['other', 'Another ACME CA']],
      },
      { name: 'directory', label: 'URL of its directory', value: other, when: isOther },
      { name: 'root', label: 'Root certificate of that URL (optional)', when: isOther, input: TEXT_FILE },
    ],
    command: ({ email, directory, root }) => clusterctl('proxy', 'update', '--accept-terms', ...Object.entries(filled({
      '--email': email, '--acme-directory': directory || (other && LETS_ENCRYPT), '--acme-ca': root && 'root.pem',
    })).flat()),
    async plan({ email, authority, directory, root }) {
      const Directory = authority ? directory.trim() : LETS_ENCRYPT;
      if (!Directory) return { view: h('p', 'Enter the URL of the directory.') };
      return {
        hazards: present.AcceptTerms && Directory !== present.Directory ? ['all certificates are ordered again'] : [],
        view: h('p', 'You accept ', authority ? 'its terms' : h('a', TERMS, 'the terms of Let’s Encrypt'),
          '. The leader orders a certificate for each public name of a route.',
          present.Challenge !== 'dns' && ' Port 80 of that name must reach a node with a proxy.'),
        async apply() {
          await post('/cluster/proxy/update',
            { AcceptTerms: true, Email: email.trim(), Directory, ...filled({ DirectoryRoots: root }) });
          // A query of its own, because that of the view still has the problems of the former settings.
          const options = { load: () => get('/cluster/routes'), everyMs: 2000 };
          return () => orderProgress(Directory, query('orders', options).value?.Routes);
        },
      };
    },
  };
}

/**
 * Whether the authority has issued the certificates of all public names.
 * @param {string} directory
 * @param {Api.Route[]} [routes]
 * @returns {import('../dialog.js').Progress}
 */
export function orderProgress(directory, routes) {
  if (!routes) return { tone: 'busy', text: 'checking' };
  const orders = [...new Map(routes.flatMap(({ URL, Certificate }) =>
    (Certificate && !/^(cluster$|secret )/.test(Certificate.Issuer) ? [[URL.split('/')[2], Certificate]] : [])))];
  if (!orders.length) return { tone: 'idle', text: 'set up, but untested: no route has a public name yet' };
  const problems = orders.flatMap(([host, { Problem }]) => (Problem ? `for ${host}: ${Problem}` : []));
  const issued = orders.filter(([, { Issuer, ExpiresAt }]) => ExpiresAt && Issuer === directory.split('/')[2]).length;
  return {
    tone: problems.length ? 'bad' : issued < orders.length ? 'busy' : 'good',
    text: `${issued} of ${count(orders.length, 'certificate')} issued`,
    view: warnings(problems),
  };
}
