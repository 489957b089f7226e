// Actions on a service. Each is applied to the version that was planned, so it cannot undo somebody else's change.

import { exactly, get, path, post } from '../cluster/client.js';
import { imageOf } from '../cluster/objects.js';
import { clusterctl } from '../ui/format.js';
import { throughOverride } from './override.js';
import { differenceList, differences, stepList } from './plan.js';
import { serviceProgress } from './progress.js';

/** @typedef {import('./dialog.js').Action} Action */

/** The warnings of RouteProtections.swift. */
const HAZARD =
  /^the route \S+ (loses its|gets a(nother| wider)) | without the \S+ of its route | database servers under one name\./;

/** @param {Api.Service} service @returns {Action} */
export const restart = (service) => ({
  title: `Restart ${service.Spec.Name}`,
  verb: 'Restart',
  command: () => clusterctl('service', 'update', service.Spec.Name, '--force'),
  plan: () => planChange(service, ({ TaskTemplate }) => {
    TaskTemplate.ForceUpdate = (TaskTemplate.ForceUpdate ?? 0) + 1;
    // As `--force` does: the managers look up which image the tag means now.
    TaskTemplate.ContainerSpec.Image = TaskTemplate.ContainerSpec.Image.replace(/(:[^/@]+)@.*/, '$1');
  }),
});

/** @param {Api.Service} service @returns {Action} */
export const scale = (service) => ({
  title: `Scale ${service.Spec.Name}`,
  verb: 'Scale',
  fields: [{
    name: 'replicas', label: 'Replicas', value: `${service.Spec.Mode?.Replicated?.Replicas ?? 1}`,
    input: { type: 'number', min: 0, required: true },
  }],
  command: ({ replicas }) => clusterctl('service', 'scale', `${service.Spec.Name}=${replicas}`),
  plan: ({ replicas }) => planChange(service, (spec) => {
    if (!/^\d+$/.test(replicas)) throw new Error('enter a number of replicas');
    spec.Mode = { Replicated: { Replicas: Number(replicas) } };
  }, { parameters: '&scale=1' }),
});

/** @param {Api.Service} service @returns {Action} */
export const changeImage = (service) => throughOverride({
  title: `Change the image of ${service.Spec.Name}`,
  verb: 'Update',
  fields: [{ name: 'image', label: 'Image', value: imageOf(service.Spec), input: { required: true } }],
  command: ({ image }) => clusterctl('service', 'update', service.Spec.Name, '--image', image.trim()),
  plan: ({ image }) => planChange(service, (spec) => {
    spec.TaskTemplate.ContainerSpec.Image = image.trim();
  }),
}, service, ({ image }) => [['--image', image.trim()]]);

/** @param {Api.Service} service @returns {Action} */
export const promote = (service) => ({
  title: `Promote the canaries of ${service.Spec.Name}`,
  verb: 'Promote',
  command: () => clusterctl('service', 'promote', service.Spec.Name),
  plan: () => planChange(service, () => {}, { verb: 'promote' }),
});

/**
 * @param {Api.Service} service
 * @param {number} [number] The version to return to; by default the last one that worked before the present one.
 * @returns {Action}
 */
export function rollBack(service, number) {
  let target = number;
  return {
    title: `Roll back ${service.Spec.Name}`,
    verb: 'Roll back',
    command: () => clusterctl('service', 'rollback', service.Spec.Name, ...(target ? ['--to', `${target}`] : [])),
    async plan() {
      /** @type {Api.ServiceVersion[]} */
      const earlier = (await get(path`/cluster/services/${service.ID}/versions`)).slice(0, -1).reverse();
      const version = earlier.find((candidate) => (number ? candidate.Number === number : candidate.Worked));
      if (!version) throw new Error('no earlier version of this service has worked');
      target = version.Number;
      return planChange(service, (spec) => ({ ...version.Spec, Mode: spec.Mode }),
        { verb: 'rollback', parameters: path`&to=${target}` });
    },
  };
}

/**
 * @param {Api.Service} service
 * @param {(spec: Api.ServiceSpec) => Api.ServiceSpec | void} edit Changes a copy of the settings, or returns others.
 * @param {{verb?: 'promote' | 'rollback', parameters?: string}} request Without a verb it is an update.
 * @returns {Promise<import('./dialog.js').Plan>}
 */
export async function planChange({ ID }, edit, { verb, parameters = '' } = {}) {
  /** @type {Api.Service} */
  const before = await exactly('GET', path`/services/${ID}?insertDefaults=false`);
  const shownBefore = JSON.parse(JSON.stringify(before.Spec));
  const spec = edit(before.Spec) ?? before.Spec;
  /** @type {Api.ServicePlan} */
  const plan = await post(path`/cluster/services/plan?service=${ID}`, spec);

  const shownAfter = JSON.parse(JSON.stringify(spec));
  const container = shownAfter.TaskTemplate.ContainerSpec;
  container.Image = plan.Image ?? container.Image;
  const changes = differences(shownBefore, shownAfter).filter(({ Path }) => Path !== 'ForceUpdate');
  const startsTasks = plan.Steps.some(({ Action }) => Action !== 'stay' && Action !== 'stop');
  const isImageUnknown = startsTasks && plan.Image?.includes('@') === false;
  const apply = async () => {
    const route = verb ? path`/cluster/services/${ID}/${verb}` : path`/services/${ID}/update`;
    await post(`${route}?version=${before.Version.Index}${parameters}`, verb ? undefined : spec);
    const replacesTasks = plan.Steps.some(({ Action }) => Action === 'replace');
    return () => serviceProgress(before, { replacesTasks, isRollback: verb === 'rollback' });
  };
  const changesAnything = verb || changes.length || plan.Steps.some(({ Action }) => Action !== 'stay');
  return {
    hazards: plan.Warnings.filter((text) => HAZARD.test(text)),
    view: [differenceList(changes), stepList(plan.Steps)],
    warnings: [
      ...plan.Warnings.filter((text) => !HAZARD.test(text)),
      ...(isImageUnknown ? [`the image ${plan.Image} was found neither on a node nor in its registry`] : []),
    ],
    apply: changesAnything ? apply : undefined,
  };
}
