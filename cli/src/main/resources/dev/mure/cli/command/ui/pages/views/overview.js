// The overview page. Lists each service once, starting with those that need attention.
/** @import * as v1 from 'mure/v1' */
/** @import { ClusterSnapshot } from '../cluster/snapshots.js' */
/** @import { FoundService } from '../search.js' */
import { call, STALE } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { useCluster, useQuery, useUsage } from '../cluster/hooks.js';
import { Cells, Legend } from '../components/cells.js';
import { Loading, PageHeader, Section } from '../components/panels.js';
import { Matches, onRowClick, ProblemRow, replicaCount, ServiceLink, ServiceRow } from '../components/rows.js';
import {
  clusterHeading,
  formatNumber,
  formatRunningTasks,
  formatUsage,
  imageVersion,
  joinNonEmpty,
  pluralize,
  stackRollback,
} from '../format.js';
import { html, useLayoutEffect } from '../preact.js';
import { routeTo } from '../routes.js';
import { searchNodes, searchServices } from '../search.js';
import { groupByStack, isStopped } from '../services.js';
import { INDICATORS, Nodes } from './nodes.js';

const GROUPS = /** @type {const} */ ([
  ['GROUP_BROKEN', 'Broken', 'URGENCY_BROKEN'],
  ['GROUP_WAITS', 'Waiting for you', 'URGENCY_WAITS'],
  ['GROUP_ROLLING_OUT', 'Rolling out', undefined],
]);

/** A running or stopped service, shown without status text. @param {{service: FoundService}} props */
function CompactRow({ service }) {
  const { name, desired, nextRun, removed, cells, matches } = service;
  const note = removed ? 'being removed' : !isStopped(service) && nextRun;
  return html`
    <li data-service=${name} data-count=${replicaCount(service)} onClick=${onRowClick}>
      <span class="name"><${ServiceLink} service=${service} /> <code>${imageVersion(service)}</code></span>
      ${note ? html`<span class="muted">${note}</span>` : desired && html`<${Cells} cells=${cells} limit=${12} showCount />`}
      <${Matches} matches=${matches} />
    </li>`;
}

/** Returns the list items of services, under a heading for each stack. @param {FoundService[]} services @param {unknown} Row */
const rowsByStack = (services, Row) =>
  groupByStack(services).flatMap(({ stack, services: members }) => [
    ...(stack ? [html`<li key="stack ${stack}" class="stack-heading"><h3><a href=${routeTo('stacks', stack)}>${stack}</a></h3></li>`] : []),
    ...members.map((service) => html`<${Row} key=${service.id} service=${service} />`),
  ]);

/** @param {{title: string, indicator: string, services: FoundService[]}} props */
const CompactGroup = ({ title, indicator, services }) =>
  services.length > 0 &&
  html`
    <${Section} title=${title} note=${formatNumber(services.length)} indicator=${indicator}>
      <ul class="sheet compact">${rowsByStack(services, CompactRow)}</ul>
    <//>`;

/** @param {{services: v1.ServiceSummaryJson[], index?: string}} props */
function Stacks({ services, index }) {
  const names = [...new Set(services.flatMap((service) => service.stack ?? []))];
  const { data } = useQuery((signal) => (names.length ? call('ListStacks', STALE, signal) : undefined), [index, names.length]);
  if (!names.length) return null;
  return html`
    <${Section} title="Stacks" note=${formatNumber(names.length)}>
      <ul class="sheet lines">
        ${names.map((name) => {
          const stackServices = services.filter((service) => service.stack === name);
          const rollback = stackRollback(data?.stacks?.find((stack) => stack.name === name) ?? {}, wallNow());
          const groups = [rollback?.group, ...stackServices.map((service) => service.group)];
          const worst = GROUPS.find(([group]) => groups.includes(group))?.[0] ?? 'GROUP_RUNS';
          const stopped = stackServices.filter(isStopped).length;
          const indicator = worst === 'GROUP_RUNS' && stopped === stackServices.length ? 'idle' : INDICATORS[worst];
          return html`
            <li key=${name} data-stack=${name} onClick=${onRowClick}>
              <i class="dot ${indicator}" /><a class="name" data-row href=${routeTo('stacks', name)}>${name}</a>
              <span class="end">${joinNonEmpty([pluralize(stackServices.length, 'service'), stopped && `${formatNumber(stopped)} stopped`])}</span>
              ${rollback && html`<p class="muted">${rollback.note}</p>`}
            </li>`;
        })}
      </ul>
    <//>`;
}

/**
 * @typedef {object} Search
 * @property {string} query
 * @property {(route: string | undefined) => void} [onOpen] set once the user has pressed Enter; gets the best result when all are known
 */

/** @param {{snapshot: ClusterSnapshot} & Search} props */
function OverviewContent({ snapshot: { summary, ...all }, query, onOpen }) {
  const usage = useUsage({}, summary.runningTasks ?? 0);
  const isSearching = Boolean(query);
  const { data, error } = useQuery((signal) => (isSearching ? call('ListDomains', STALE, signal) : undefined), [isSearching && all.index]);
  const services = searchServices(all.services, data?.domains ?? [], query);
  const nodes = searchNodes(all.nodes, query);
  const [exactService, exactNode] = [services.find((service) => service.exact), nodes.find((node) => node.exact)];
  const hasAllResults = Boolean(data ?? error);
  useLayoutEffect(() => {
    if (!onOpen || !hasAllResults) return;
    const exactRoute = exactService ? routeTo('services', exactService.name) : exactNode && routeTo('nodes', exactNode.id);
    onOpen(exactRoute ?? /** @type {HTMLAnchorElement | null} */ (document.querySelector('[data-row]'))?.hash);
  }, [onOpen, hasAllResults]);
  const running = services.filter((service) => service.group === 'GROUP_RUNS' && !isStopped(service));
  const stopped = services.filter(isStopped);
  const tasks = `${formatRunningTasks(summary.runningTasks, summary.desiredTasks)}, on ${formatNumber(summary.nodesWithTasks)} of ${pluralize(summary.nodes, 'node')}.`;
  const title = query
    ? `${pluralize(services.length, 'service')} and ${pluralize(nodes.length, 'node')} match “${query}”.`
    : clusterHeading(summary, stopped.length);
  const exact = isSearching && (exactService ?? exactNode);
  return html`
    <${PageHeader} title=${title} subtitle=${exact ? `Enter opens ${exact.name}.` : joinNonEmpty([tasks, formatUsage(usage)], ' ')} />
    <div class="columns">
      <div>
        ${GROUPS.map(([group, name, urgency]) => {
          const problems = [
            ...(query || !urgency ? [] : (summary.explanations ?? []))
              .filter((item) => item.urgency === urgency)
              .map((item) => html`<${ProblemRow} key=${item.cause} explanation=${item} />`),
            ...nodes.filter((item) => item.group === group).map((item) => html`<${ProblemRow} key=${item.id} node=${item} />`),
          ];
          const members = services.filter((item) => item.group === group);
          const count = problems.length + members.length;
          return (
            count > 0 &&
            html`
              <${Section} key=${group} title=${name} note=${formatNumber(count)} indicator=${INDICATORS[group]}>
                <ul class="sheet">${problems}${rowsByStack(members, ServiceRow)}</ul>
              <//>`
          );
        })}
        <${CompactGroup} title="Running" indicator="runs" services=${running} />
        <${CompactGroup} title="Stopped" indicator="idle" services=${stopped} />
        ${
          !all.services.length &&
          html`
            <${Section} title="Create your first service">
              <div class="panel">
                <pre class="output">mure service create --name redis --replicas 3 redis:7</pre>
                <p class="muted">The service appears here immediately, as do stacks from <code>mure stack deploy -c compose.yml NAME</code>.</p>
              </div>
            <//>`
        }
      </div>
      <div>
        <${Stacks} services=${services} index=${all.index} />
        ${nodes.length > 0 && html`<${Nodes} nodes=${nodes} summary=${summary} usage=${usage} query=${query} />`}
        <${Legend} />
      </div>
    </div>`;
}

/** @param {Search} search */
export function Overview(search) {
  const snapshot = useCluster();
  return snapshot ? html`<${OverviewContent} snapshot=${snapshot} ...${search} />` : html`<${Loading} />`;
}
