// Reducers that apply stream updates to snapshots. Unchanged items keep their object identity.
/** @import * as v1 from 'mure/v1' */

/**
 * @typedef {{summary: v1.ClusterSummaryJson, services: v1.ServiceSummaryJson[], nodes: v1.NodeSummaryJson[], index: string}} ClusterSnapshot
 */

/**
 * @typedef {object} ServiceSnapshot
 * @property {v1.ServiceViewJson} service
 * @property {v1.ServiceSummaryJson} summary
 * @property {v1.RolloutViewJson} [rollout]
 * @property {v1.RolloutCourseJson} [course]
 * @property {v1.TaskViewJson[]} tasks one per slot, sorted by slot number
 * @property {string} index
 */

const NAME_COLLATOR = new Intl.Collator('en', { numeric: true });

/** @param {{name?: string}} a @param {{name?: string}} b */
export const byName = (a, b) => NAME_COLLATOR.compare(a.name ?? '', b.name ?? '');

/**
 * @template T, K
 * @param {T[]} base @param {T[] | undefined} changed @param {K[] | undefined} removed
 * @param {(item: T) => K | undefined} keyOf @param {(a: T, b: T) => number} compare
 */
function merge(base, changed, removed, keyOf, compare) {
  if (!changed && !removed) return base;
  const items = new Map([...base, ...(changed ?? [])].map((item) => [keyOf(item), item]));
  for (const key of removed ?? []) items.delete(key);
  return [...items.values()].sort(compare);
}

/** @param {ClusterSnapshot | undefined} previous @param {v1.WatchClusterResponseJson} message @returns {ClusterSnapshot} */
export function applyClusterUpdate(previous, message) {
  const base = message.whole ? undefined : previous;
  return {
    summary: message.cluster ?? base?.summary ?? {},
    services: merge(base?.services ?? [], message.services, message.removedServiceIds, (item) => item.id, byName),
    nodes: merge(base?.nodes ?? [], message.nodes, message.removedNodeIds, (item) => item.id, byName),
    index: message.index ?? '0',
  };
}

/** @param {v1.TaskViewJson} view */
const slotOf = (view) => view.task?.slot ?? 0;

/** @param {ServiceSnapshot | undefined} previous @param {v1.ServiceProgressJson} message @returns {ServiceSnapshot} */
export function applyServiceUpdate(previous, message) {
  const base = message.partial ? previous : undefined;
  const service = message.service ?? base?.service ?? {};
  return {
    service,
    summary: message.summary ?? base?.summary ?? {},
    rollout: service.rollout && (message.rollout ?? base?.rollout),
    course: service.rollout && (message.course ?? base?.course),
    tasks: merge(base?.tasks ?? [], message.tasks, message.removedSlots, slotOf, (a, b) => slotOf(a) - slotOf(b)),
    index: message.index ?? '0',
  };
}
