// Actions on a node.

import { get, path, post } from '../cluster/client.js';
import { isLive, isWanted, taskName, tasksOn } from '../cluster/objects.js';
import { cluster } from '../cluster/state.js';
import { clusterctl, count } from '../ui/format.js';
import { planList } from './plan.js';
import { taskList } from './progress.js';
import { operationItems, operationProgress } from './volume.js';

/** @typedef {import('./dialog.js').Action} Action */

/** @param {Api.Node} node @returns {Action} */
export const drain = (node) => ({
  title: `Drain ${node.Description.Hostname}`,
  verb: 'Drain',
  fields: [{
    name: 'volumes', label: 'Tasks with volumes on this node',
    options: [['', 'Keep running here'], ['move', 'Move with their volumes']],
  }],
  command: ({ volumes }) => clusterctl('node', 'drain', node.Description.Hostname, volumes && '--move-volumes'),
  async plan({ volumes }) {
    const moveRoute = path`/cluster/nodes/${node.ID}/move-volumes`;
    /** @type {[Api.TaskDetail[], Api.VolumeOperation[]]} */
    const [details, moves] = await Promise.all([
      get(path`/tasks?filters=${JSON.stringify({ node: [node.ID], 'desired-state': ['running'] })}`),
      volumes ? post(moveRoute, { Plan: true }) : [],
    ]);
    const staying = new Map(volumes ? [] : details.map((task) => [task.ID, task.BoundVolumes]));
    const steps = tasksOn(node.ID).filter(isWanted).map((task) => {
      const [subject, bound] = [taskName(task), staying.get(task.ID)];
      if (bound) return { action: 'wait', subject, text: `keeps running with its volume ${bound.join(', ')}` };
      return task.Slot ? { action: 'replace', subject, text: 'is replaced on another node that fits, if there is one' }
        : { action: 'stop', subject, text: 'stops' };
    });
    const own = { action: 'update', subject: node.Description.Hostname, text: 'takes no new tasks' };
    return {
      view: planList([own, ...operationItems(moves), ...steps]),
      async apply() {
        await setAvailability(node, 'drain');
        const begun = volumes ? await post(moveRoute, {}) : [];
        return () => drainProgress(node, staying, begun);
      },
    };
  },
});

/** @param {Api.Node} node @returns {Action} */
export const activate = (node) => ({
  title: `Activate ${node.Description.Hostname}`,
  verb: 'Activate',
  command: () => clusterctl('node', 'activate', node.Description.Hostname),
  plan: async () => ({
    view: planList([{
      action: 'update', subject: node.Description.Hostname,
      text: 'takes new tasks again. Running tasks do not move back',
    }]),
    async apply() {
      await setAvailability(node, 'active');
      return () => ({ tone: 'good', text: 'done: the node is active' });
    },
  }),
});

/** @param {Api.Node} node @param {Api.Node['Spec']['Availability']} Availability */
async function setAvailability({ ID }, Availability) {
  /** @type {Api.Node} */
  const { Spec, Version } = await get(path`/nodes/${ID}`);
  // Left by an earlier `node drain --stop-all`, it would stop the tasks that the plan keeps.
  delete Spec.Labels?.['martlet.drain.stop-all'];
  await post(path`/nodes/${ID}/update?version=${Version.Index}`, { ...Spec, Availability });
}

/**
 * @param {Api.Node} node
 * @param {Map<string, string[] | undefined>} staying The volumes that keep tasks on the node, by task ID.
 * @param {Api.VolumeOperation[]} moves
 * @returns {import('./dialog.js').Progress}
 */
function drainProgress(node, staying, moves) {
  const moving = moves.length ? operationProgress(moves) : undefined;
  if (moving && moving.tone !== 'good') return moving;
  const present = tasksOn(node.ID).filter(isLive);
  const leaving = present.filter((task) => !staying.get(task.ID));
  if (leaving.length || cluster.node.get(node.ID)?.Spec.Availability !== 'drain') {
    return { tone: 'busy', text: `${count(leaving.length, 'task')} left`, view: taskList(leaving) };
  }
  const text = present.length ? 'only tasks with volumes remain' : 'the node runs no tasks';
  return { tone: 'good', text: `done: ${text}`, view: taskList(present) };
}
