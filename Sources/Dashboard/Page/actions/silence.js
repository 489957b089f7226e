// Silencing an alert, and ending its silences.

import { get, path, post, send } from '../cluster/client.js';
import { h } from '../ui/element.js';
import { clusterctl } from '../ui/format.js';
import { simplePlan } from './dialog.js';

/** @param {Api.Alert} alert @returns {import('./dialog.js').Action} */
export const silence = (alert) => ({
  title: `Silence the alert about ${alert.Object.Name}`,
  verb: 'Silence',
  fields: [{ name: 'hours', label: 'For', options: [['2', '2 hours'], ['24', '1 day'], ['168', '1 week']] }],
  command: ({ hours }) => clusterctl('alert', 'silence', alert.ID, '--for', `${hours}h`),
  plan: simplePlan('The alert stays in the list, and is not sent to receivers during this time.',
    ({ hours }) => post('/cluster/alerts/silences', { Match: alert.ID, Seconds: Number(hours) * 3600 }),
    'the alert is silenced'),
});

/** @param {Api.Alert} alert @returns {import('./dialog.js').Action} */
export function unsilence(alert) {
  let matches = [alert.ID];
  return {
    title: `End the silence of the alert about ${alert.Object.Name}`,
    verb: 'End silence',
    command: () => clusterctl('alert', 'unsilence', ...matches),
    async plan() {
      /** @type {{Match: string}[]} */
      const silences = await get('/cluster/alerts/silences');
      const names = ['*', alert.ID, alert.Kind, alert.Object.Name, alert.Object.Stack];
      matches = silences.map(({ Match }) => Match).filter((match) => names.includes(match));
      return {
        view: h('p', `The silence of ${matches.join(' and ')} ends, and the alerts that it covers are sent.`),
        async apply() {
          for (const match of matches) await send('DELETE', path`/cluster/alerts/silences?match=${match}`);
          return () => ({ tone: 'good', text: 'done: the silence has ended' });
        },
      };
    },
  };
}
