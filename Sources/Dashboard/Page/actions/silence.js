// Silencing an alert.

import { post } from '../cluster/client.js';
import { h } from '../ui/element.js';
import { clusterctl } from '../ui/format.js';

/** @param {Api.Alert} alert @returns {import('./dialog.js').Action} */
export const silence = (alert) => ({
  title: `Silence the alert about ${alert.Object.Name}`,
  verb: 'Silence',
  fields: [{ name: 'hours', label: 'For', options: [['2', '2 hours'], ['24', '1 day'], ['168', '1 week']] }],
  command: ({ hours }) => clusterctl('alert', 'silence', alert.ID, '--for', `${hours}h`),
  plan: async ({ hours }) => ({
    view: h('p', 'The alert stays in the list, and is not sent to receivers during this time.'),
    async apply() {
      await post('/cluster/alerts/silences', { Match: alert.ID, Seconds: Number(hours) * 3600 });
      return () => ({ tone: 'good', text: 'done: the alert is silenced' });
    },
  }),
});
