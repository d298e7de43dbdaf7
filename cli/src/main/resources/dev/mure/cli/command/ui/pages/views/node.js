// The node page: drain blockers, capacity, tasks by service, and host details.
/** @import * as v1 from 'mure/v1' */

import { ActionButton } from '../actions/button.js';
import { call, STALE } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { useCluster, useQuery, useUsage } from '../cluster/hooks.js';
import { byName } from '../cluster/snapshots.js';
import { Cells, countCells, describeCells, totalCells } from '../components/cells.js';
import { DetailList, Loading, NotFound, PageHeader, Panel, Problems, Section } from '../components/panels.js';
import { onRowClick } from '../components/rows.js';
import {
  formatAge,
  formatBytes,
  formatCpus,
  formatDiskSpace,
  formatLabels,
  formatNumber,
  formatResources,
  formatUsage,
  joinNonEmpty,
  nodeState,
  pluralize,
} from '../format.js';
import { html } from '../preact.js';
import { routeTo } from '../routes.js';

/** @typedef {{name: string, cells: v1.CellsJson, memoryBytes: number, nanoCpus: number, used?: v1.UsageJson}} ServiceLoad */

/** @param {v1.TaskViewJson} view */
const hasTerminated = (view) => /COMPLETE|SHUTDOWN|FAILED|REJECTED|ORPHANED/.test(view.task?.status?.state ?? '');

/** @param {v1.TaskViewJson[]} tasks @param {v1.GetUsageResponseJson | undefined} usage @returns {ServiceLoad[]} */
function groupByService(tasks, usage) {
  const current = tasks.filter((view) => view.cell);
  return [...new Set(current.map((view) => view.serviceName ?? ''))]
    .map((name) => {
      const serviceTasks = current.filter((view) => view.serviceName === name);
      const reserving = serviceTasks.filter((view) => !hasTerminated(view));
      /** @param {'memoryBytes' | 'nanoCpus'} resource */
      const sum = (resource) => reserving.reduce((total, view) => total + Number(view.spec?.resources?.reservations?.[resource] ?? 0), 0);
      const used = usage?.services?.find((service) => service.serviceName === name)?.usage;
      return {
        name,
        cells: countCells(serviceTasks.flatMap((view) => view.cell ?? [])),
        memoryBytes: sum('memoryBytes'),
        nanoCpus: sum('nanoCpus'),
        used,
      };
    })
    .sort((a, b) => totalCells(b.cells) - totalCells(a.cells) || byName(a, b));
}

/**
 * @param {{title: string, resource: 'memoryBytes' | 'nanoCpus', format: (amount: number) => string}
 *   & {node: v1.NodeSummaryJson, services: ServiceLoad[], used?: v1.UsageJson}} props
 */
function CapacityBar({ title, resource, format, node, services, used }) {
  const total = Number(node.capacity?.[resource] ?? 0);
  const free = Math.max(0, total - Number(node.reserved?.[resource] ?? 0));
  const reservers = services.filter((service) => service[resource] > 0).sort((a, b) => b[resource] - a[resource]);
  /** @param {number} amount */
  const widthStyle = (amount) => ({ width: `${Math.min(100, (100 * amount) / total)}%` });
  return html`
    <div class="capacity">
      <p class="muted"><span>${title}</span>${used && html`<small>${format(Number(used[resource] ?? 0))} in use</small>`}</p>
      <div role="img" aria-label=${joinNonEmpty([...reservers.map((service) => `${service.name} ${format(service[resource])}`), `${format(free)} free`])}>
        ${reservers.map(
          (service) => html`
            <span key=${service.name} class="tile ${service.cells.older ? 'older' : 'runs'}" style=${widthStyle(service[resource])} title="${service.name}: ${format(service[resource])}">
              <b>${service.name}</b><span>${format(service[resource])}</span>
            </span>`,
        )}
        <span class="tile free"><b>${format(free)}</b><span>free</span></span>
      </div>
      ${used && html`<span class="meter"><span><i style=${widthStyle(Number(used[resource] ?? 0))} /></span></span>`}
    </div>`;
}

/** @param {{services: ServiceLoad[], tasks: number, terminated: number}} props */
const ServiceTable = ({ services, tasks, terminated }) => html`
  <${Panel} title="Tasks" note=${joinNonEmpty([formatNumber(tasks), terminated && `and ${formatNumber(terminated)} terminated`])}>
    <table>
      <thead><tr><th>Service</th><th>Tasks</th><th>State</th><th class="wide">Reserved</th><th class="wide">In use</th></tr></thead>
      <tbody>
        ${services.map(
          (service) => html`
            <tr key=${service.name} data-service=${service.name} onClick=${onRowClick}>
              <th scope="row"><a class="name" data-row href=${routeTo('services', service.name)}>${service.name}</a></th>
              <td><${Cells} cells=${service.cells} /></td>
              <td>${describeCells(service.cells)}</td>
              <td class="wide muted">${formatResources(service)}</td>
              <td class="wide muted">${formatResources(service.used)}</td>
            </tr>`,
        )}
      </tbody>
    </table>
  <//>`;

/** @param {{view?: v1.NodeViewJson, disks?: v1.DiskSpaceJson[]}} props */
function HostDetails({ view: { node = {}, leader, reachable } = {}, disks = [] }) {
  const { description = {}, manager } = node;
  const details = [
    ['System', joinNonEmpty([description.os, description.architecture], ' ')],
    ['Runtime', joinNonEmpty([description.runtime, description.engineVersion], ' ')],
    ['Mure', description.mureVersion ?? manager?.mureVersion],
    ['Manager', manager && `${leader ? 'leader' : reachable ? 'follower' : 'unreachable'}, at ${manager.grpcAddress}`],
    ['Address', description.trafficAddress],
    ['Networks', description.networks && (description.networks.trouble ?? 'available')],
    ...disks.map((disk) => ['Disk', html`${formatDiskSpace(disk)}<br /><span class="muted">${disk.directories?.join(', ')}</span>`]),
    ['Labels', formatLabels(node.labels)],
    ['Joined', formatAge(node.meta?.createdAt, wallNow())],
    ['Id', node.id && html`<code>${node.id}</code>`],
  ];
  return html`<${Section} title="Host"><${DetailList} details=${details} sheet /><//>`;
}

/** @param {{node: v1.NodeSummaryJson, index: string}} props */
function NodeDetails({ node, index }) {
  const { id = '', name, explanation } = node;
  const tasks = totalCells(node.cells);
  const usage = useUsage({ node: id }, tasks);
  const view = useQuery((signal) => call('ListNodes', { ids: [id], ...STALE }, signal), [index]).data?.nodes?.[0];
  const taskList = useQuery((signal) => call('ListTasks', { nodes: [id], withSpec: true, ...STALE }, signal), [node]).data;
  // A summary omits the data that exists only on a drained node, and does not change when that data moves.
  const isDrained = node.availability === 'DRAIN';
  const mayHaveProblems = isDrained || Boolean(explanation);
  const explainResponse = useQuery(
    (signal) => (mayHaveProblems ? call('Explain', { subjects: [id], skipMeasuring: true }, signal) : undefined),
    [node, isDrained && index],
  ).data;
  const explanations = (mayHaveProblems && explainResponse?.explanations) || (explanation ? [explanation] : []);
  const hasNoProblems = !explanations.length && (!isDrained || explainResponse);
  const services = groupByService(taskList?.tasks ?? [], usage);
  const terminated = taskList?.tasks?.filter((task) => task.cell && hasTerminated(task)).length;
  const state = nodeState(node);
  const actionKinds = [node.agent && (node.availability === 'ACTIVE' ? 'DRAIN_NODE' : 'ACTIVATE_NODE'), state === 'down' && 'REMOVE_NODE'];
  const capacityProps = { node, services, used: usage?.nodes?.[0]?.usage };
  const title = node.agent
    ? `${name} is ${state}, with ${tasks ? pluralize(tasks, 'task') : 'no tasks'}`
    : `${name} is a manager, and ${state}`;
  return html`
    <${PageHeader} breadcrumbs=${html`<a href="#/">Nodes</a> / ${name}`} title=${title} subtitle=${joinNonEmpty([hasNoProblems && 'No problems.', formatUsage(usage)], ' ')}>
      ${actionKinds.map((kind) => kind && html`<${ActionButton} key=${kind} action=${{ kind, target: id, targetName: name }} />`)}
    <//>
    <div class="columns">
      <div>
        <${Problems} explanations=${explanations} subjectName=${name} />
        ${
          node.agent
            ? html`
              <${Panel} title="Capacity" note="reserved by services">
                <${CapacityBar} title="Memory, ${formatBytes(node.capacity?.memoryBytes)}" resource="memoryBytes" format=${formatBytes} ...${capacityProps} />
                <${CapacityBar} title="${formatCpus(node.capacity?.nanoCpus)} CPUs" resource="nanoCpus" format=${formatCpus} ...${capacityProps} />
              <//>`
            : html`<p class="panel muted">This node has no agent, so it runs no tasks.</p>`
        }
        ${services.length > 0 && html`<${ServiceTable} services=${services} tasks=${tasks} terminated=${terminated} />`}
      </div>
      <div><${HostDetails} view=${view} disks=${usage?.disks} /></div>
    </div>`;
}

/** @param {{name: string}} props the node's id or name */
export function NodePage({ name }) {
  const snapshot = useCluster();
  if (!snapshot) return html`<${Loading} />`;
  const node = snapshot.nodes.find((candidate) => candidate.id === name) ?? snapshot.nodes.find((candidate) => candidate.name === name);
  if (!node) return html`<${NotFound} title="There is no node ${name}." subtitle="It may have been removed." />`;
  return html`<${NodeDetails} key=${node.id} node=${node} index=${snapshot.index} />`;
}
