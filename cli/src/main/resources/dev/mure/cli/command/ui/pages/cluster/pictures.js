// What streams of changes add up to. What did not change stays the same object.
/** @import * as v1 from 'mure/v1' */

/** @typedef {{sums: v1.ClusterSummaryJson, services: v1.ServiceSummaryJson[], nodes: v1.NodeSummaryJson[], index: string}} ClusterPicture */

/**
 * @typedef {object} ServicePicture
 * @property {v1.ServiceViewJson} service
 * @property {v1.ServiceSummaryJson} summary
 * @property {v1.RolloutViewJson} [rollout]
 * @property {v1.RolloutCourseJson} [course]
 * @property {v1.TaskViewJson[]} tasks one for each slot, by number
 * @property {string} index
 */

const NAMES = new Intl.Collator('en', { numeric: true });

/** @param {{name?: string}} one @param {{name?: string}} other */
export const byName = (one, other) => NAMES.compare(one.name ?? '', other.name ?? '');

/**
 * @template T, K
 * @param {T[]} known @param {T[] | undefined} changed @param {K[] | undefined} removed
 * @param {(item: T) => K | undefined} keyOf @param {(one: T, other: T) => number} order
 */
function merged(known, changed, removed, keyOf, order) {
  if (!changed && !removed) return known;
  const items = new Map([...known, ...(changed ?? [])].map((item) => [keyOf(item), item]));
  for (const key of removed ?? []) items.delete(key);
  return [...items.values()].sort(order);
}

/** @param {ClusterPicture | undefined} before @param {v1.WatchClusterResponseJson} message @returns {ClusterPicture} */
export function clusterAfter(before, message) {
  const known = message.whole ? undefined : before;
  return {
    sums: message.cluster ?? known?.sums ?? {},
    services: merged(known?.services ?? [], message.services, message.removedServiceIds, (it) => it.id, byName),
    nodes: merged(known?.nodes ?? [], message.nodes, message.removedNodeIds, (it) => it.id, byName),
    index: message.index ?? '0',
  };
}

/** @param {v1.TaskViewJson} view */
const slotOf = (view) => view.task?.slot ?? 0;

/** @param {ServicePicture | undefined} before @param {v1.ServiceProgressJson} message @returns {ServicePicture} */
export function serviceAfter(before, message) {
  const known = message.partial ? before : undefined;
  const service = message.service ?? known?.service ?? {};
  return {
    service,
    summary: message.summary ?? known?.summary ?? {},
    rollout: service.rollout && (message.rollout ?? known?.rollout),
    course: service.rollout && (message.course ?? known?.course),
    tasks: merged(known?.tasks ?? [], message.tasks, message.removedSlots, slotOf, (a, b) => slotOf(a) - slotOf(b)),
    index: message.index ?? '0',
  };
}
