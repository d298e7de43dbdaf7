// Finds services and nodes.
/** @import * as v1 from 'mure/v1' */
import { formatPort } from './format.js';

/**
 * `matches` are its domains and ports that match the search. `exact` is true if the search is its whole name or published port, or an
 * address that it serves.
 * @typedef {v1.ServiceSummaryJson & {matches: string[], exact: boolean}} FoundService
 */

const PORT = /^:?(?<port>\d+)(?:\/(?<protocol>tcp|udp))?$/;
const ADDRESS = /^(?<scheme>\w+:\/\/)?(?<host>\[.*\]|[^/:?#]+)(?::(?<port>\d+))?(?<path>\/[^?#]*)?(?:[?#].*)?$/;

/** @param {v1.DomainViewJson} view */
const addressOf = ({ url = '' }) => url.replace(/^\w+:\/\//, '');

/**
 * Returns the domain that gets the requests for an address as the proxy chooses it: the one with the longest matching path.
 * @param {v1.DomainViewJson[]} domains the domains of one name @param {string} path
 */
const servingDomain = (domains, path) =>
  domains
    .filter(({ domain }) => `${path}/`.startsWith(`${domain?.path ?? ''}/`))
    .sort((a, b) => (b.domain?.path?.length ?? 0) - (a.domain?.path?.length ?? 0))[0];

/** Returns the domains with the host's name, or else its wildcard. @param {v1.DomainViewJson[]} domains @param {string} host */
function domainsOfHost(domains, host) {
  const named = domains.filter(({ domain }) => domain?.name === host);
  return named.length ? named : domains.filter(({ domain }) => domain?.name === host.replace(/^[^.]+/, '*'));
}

/**
 * Finds services by name, image, domain, URL or port.
 * @param {v1.ServiceSummaryJson[]} services @param {v1.DomainViewJson[]} domains @param {string} query
 * @returns {FoundService[]}
 */
export function searchServices(services, domains, query) {
  const text = query.trim().toLowerCase();
  const { scheme, host = '', port: hostPort, path = '' } = ADDRESS.exec(query.trim())?.groups ?? {};
  const ofHost = domainsOfHost(domains, host.toLowerCase());
  const serving = servingDomain(ofHost, path);
  const part = text.slice(scheme?.length);
  const foundDomains = new Set([...ofHost, ...domains.filter((view) => part && addressOf(view).toLowerCase().includes(part))]);
  const typed = PORT.exec(text)?.groups;
  // The number in `redis:7` is a tag, and the port of a domain is the proxy's.
  const urlPort =
    !serving && (scheme || /[.[]|^localhost$/.test(host)) && (hostPort ?? { 'http://': '80', 'https://': '443' }[scheme ?? '']);
  /** @param {v1.IngressPortJson | v1.PortConfigJson} port */
  const hasProtocol = ({ protocol }) => !typed?.protocol || (protocol === 'UDP') === (typed.protocol === 'udp');
  /** @param {v1.IngressPortJson | v1.PortConfigJson} port */
  const isPublished = (port) => hasProtocol(port) && String(port.publishedPort) === (typed?.port ?? urlPort);
  /** @param {v1.IngressPortJson | v1.PortConfigJson} port */
  const hasDigits = (port) =>
    typed?.port && hasProtocol(port) && [port.publishedPort, port.targetPort].some((it) => String(it).startsWith(typed.port ?? ''));
  return services.flatMap((service) => {
    const { id, name = '', image = '', ports = [], hostPorts = [] } = service;
    const foundPorts = [...ports, ...hostPorts].filter((port) => isPublished(port) || hasDigits(port));
    const matches = [...[...foundDomains].filter((view) => view.serviceId === id).map(addressOf), ...foundPorts.map(formatPort)];
    const exact = name.toLowerCase() === text || (serving !== undefined && serving.serviceId === id) || foundPorts.some(isPublished);
    return matches.length || `${name} ${image}`.toLowerCase().includes(text) ? [{ ...service, matches, exact }] : [];
  });
}

/** @param {v1.NodeSummaryJson[]} nodes @param {string} query */
export function searchNodes(nodes, query) {
  const text = query.trim().toLowerCase();
  return nodes
    .filter(({ name = '' }) => name.toLowerCase().includes(text))
    .map((node) => ({ ...node, exact: node.name?.toLowerCase() === text }));
}
