// Groups, counts and searches the services of a list.
/** @import * as v1 from 'mure/v1' */
import { formatPort } from './format.js';

/** @typedef {v1.ServiceSummaryJson & {matches: string[]}} FoundService `matches` are its domains and ports that match the search */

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
 * Finds services by name, image, domain or port.
 * @param {v1.ServiceSummaryJson[]} services @param {v1.DomainViewJson[]} domains @param {string} query
 * @returns {FoundService[]}
 */
export function searchServices(services, domains, query) {
  const text = query.trim().toLowerCase();
  // A pasted URL usually has a path that is not part of the domain.
  const host = /^https?:\/\/([^/:]+)/.exec(text)?.[1] ?? text;
  const foundDomains = domains
    .map(({ serviceId, url = '' }) => ({ serviceId, address: url.replace(/^\w+:\/\//, '') }))
    .filter(({ address }) => text && address.toLowerCase().includes(host));
  const number = /^:?(\d+)$/.exec(text)?.[1];
  /** @param {v1.IngressPortJson | v1.PortConfigJson} port */
  const hasNumber = ({ publishedPort, targetPort }) => number && [publishedPort, targetPort].some((it) => String(it).startsWith(number));
  return services.flatMap((service) => {
    const { id, name = '', image = '', ports = [], hostPorts = [] } = service;
    const matches = [
      ...foundDomains.filter((domain) => domain.serviceId === id).map((domain) => domain.address),
      ...[...ports, ...hostPorts].filter(hasNumber).map(formatPort),
    ];
    return matches.length || `${name} ${image}`.toLowerCase().includes(text) ? [{ ...service, matches }] : [];
  });
}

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
