// Groups and counts the services of a list.
/** @import * as v1 from 'mure/v1' */

/** True if the service is scaled to 0. A global job has no slots between its runs, but is not stopped. @param {v1.ServiceSummaryJson} service */
export const isStopped = ({ group, desired, removed, global, nextRun }) =>
  group === 'GROUP_RUNS' && !desired && !removed && !(global && nextRun);

/** Returns the name without its stack's prefix. @param {{name?: string, stack?: string}} service */
export const nameInStack = ({ name = '', stack }) => (stack && name.startsWith(`${stack}_`) && name.slice(stack.length + 1)) || name;

/**
 * Groups services by stack. The first group, named '', has those without a stack.
 * @template {v1.ServiceSummaryJson} Service
 * @param {Service[]} services
 */
export const groupByStack = (services) =>
  [...new Set(services.map(({ stack = '' }) => stack))]
    .sort()
    .map((stack) => ({ stack, services: services.filter((service) => (service.stack ?? '') === stack) }));

/**
 * Counts a stack's tasks. Leaves out jobs, as the cluster's totals do.
 * @param {v1.StackServiceViewJson[]} steps @param {v1.ServiceSummaryJson[]} services
 */
export function countTasks(steps, services) {
  const counted = steps.filter((step) => !services.some(({ name, job }) => job && name === step.name));
  return {
    running: counted.reduce((sum, step) => sum + (step.goodTasks ?? 0), 0),
    desired: counted.reduce((sum, step) => sum + (step.desiredTasks ?? 0), 0),
  };
}
