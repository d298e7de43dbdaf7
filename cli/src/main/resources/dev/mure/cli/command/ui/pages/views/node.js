// One node: what holds a drain up, its room and its tasks by service, and the machine.
/** @import * as v1 from 'mure/v1' */
import { call, STALE } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { useCluster, useLoad, useUsage } from '../cluster/hooks.js';
import { byName } from '../cluster/pictures.js';
import { Button } from '../deeds/button.js';
import { Cells, cellsInWords, cellsOf, totalOf } from '../parts/cells.js';
import { Facts, Group, Head, Loading, Missing, Panel, Troubles } from '../parts/panels.js';
import { openRow } from '../parts/rows.js';
import { html } from '../preact.js';
import { addressOf } from '../routes.js';
import { ago, amounts, bytes, counted, cpus, joined, labelLines, nodeState, number, usageSentence } from '../words.js';

/** @typedef {{name: string, cells: v1.CellsJson, memoryBytes: number, nanoCpus: number, used?: v1.UsageJson}} Tenant */

/** @param {v1.TaskViewJson[]} tasks @param {v1.GetUsageResponseJson | undefined} usage @returns {Tenant[]} */
function tenantsOf(tasks, usage) {
  const present = tasks.filter((view) => view.cell);
  return [...new Set(present.map((view) => view.serviceName ?? ''))]
    .map((name) => {
      const own = present.filter((view) => view.serviceName === name);
      const holding = own.filter((view) => !/COMPLETE|SHUTDOWN|FAILED|REJECTED|ORPHANED/.test(view.task?.status?.state ?? ''));
      /** @param {'memoryBytes' | 'nanoCpus'} what */
      const sum = (what) => holding.reduce((total, view) => total + Number(view.spec?.resources?.reservations?.[what] ?? 0), 0);
      const used = usage?.services?.find((it) => it.serviceName === name)?.usage;
      return {
        name,
        cells: cellsOf(own.flatMap((view) => view.cell ?? [])),
        memoryBytes: sum('memoryBytes'),
        nanoCpus: sum('nanoCpus'),
        used,
      };
    })
    .sort((one, other) => totalOf(other.cells) - totalOf(one.cells) || byName(one, other));
}

/**
 * @param {{title: string, what: 'memoryBytes' | 'nanoCpus', words: (amount: number) => string}
 *   & {node: v1.NodeSummaryJson, tenants: Tenant[], used?: v1.UsageJson}} props
 */
function Room({ title, what, words, node, tenants, used }) {
  const whole = Number(node.capacity?.[what] ?? 0);
  const left = Math.max(0, whole - Number(node.reserved?.[what] ?? 0));
  const holders = tenants.filter((it) => it[what] > 0).sort((one, other) => other[what] - one[what]);
  /** @param {number} amount */
  const share = (amount) => ({ width: `${Math.min(100, (100 * amount) / whole)}%` });
  return html`
    <div class="room">
      <p class="soft"><span>${title}</span>${used && html`<small>${words(Number(used[what] ?? 0))} in use</small>`}</p>
      <div role="img" aria-label=${joined([...holders.map((it) => `${it.name} ${words(it[what])}`), `${words(left)} left`])}>
        ${holders.map(
          (it) => html`
            <span key=${it.name} class="tile ${it.cells.older ? 'older' : 'runs'}" style=${share(it[what])} title="${it.name}: ${words(it[what])}">
              <b>${it.name}</b><span>${words(it[what])}</span>
            </span>`,
        )}
        <span class="tile left"><b>${words(left)}</b><span>left</span></span>
      </div>
      ${used && html`<span class="meter"><span><i style=${share(Number(used[what] ?? 0))} /></span></span>`}
    </div>`;
}

/** @param {{tenants: Tenant[], tasks: number}} props */
const Tenants = ({ tenants, tasks }) => html`
  <${Panel} title="Tasks" note=${number(tasks)}>
    <table>
      <thead><tr><th>Service</th><th>Tasks</th><th>State</th><th class="wide">Sets aside</th><th class="wide">In use</th></tr></thead>
      <tbody>
        ${tenants.map(
          (it) => html`
            <tr key=${it.name} data-service=${it.name} onClick=${openRow}>
              <th scope="row"><a class="name" data-row href=${addressOf('services', it.name)}>${it.name}</a></th>
              <td><${Cells} cells=${it.cells} /></td>
              <td>${cellsInWords(it.cells)}</td>
              <td class="wide soft">${amounts(it)}</td>
              <td class="wide soft">${amounts(it.used)}</td>
            </tr>`,
        )}
      </tbody>
    </table>
  <//>`;

/** @param {{view?: v1.NodeViewJson}} props */
function Machine({ view: { node = {}, leader, reachable } = {} }) {
  const { description: said = {}, manager } = node;
  const facts = [
    ['System', joined([said.os, said.architecture], ' ')],
    ['Runs', joined([said.runtime, said.engineVersion], ' ')],
    ['Mure', said.mureVersion ?? manager?.mureVersion],
    ['Manager', manager && `${leader ? 'leads' : reachable ? 'follows' : 'is silent'}, at ${manager.grpcAddress}`],
    ['Reached at', said.trafficAddress],
    ['Networks', said.networks && (said.networks.trouble ?? 'takes part')],
    ['Labels', labelLines(node.labels)],
    ['Joined', ago(node.meta?.createdAt, wallNow())],
    ['Id', node.id && html`<code>${node.id}</code>`],
  ];
  return html`<${Group} title="Machine"><${Facts} facts=${facts} sheet /><//>`;
}

/** @param {{node: v1.NodeSummaryJson, index: string}} props */
function Node({ node, index }) {
  const { id = '', name, explanation } = node;
  const tasks = totalOf(node.cells);
  const usage = useUsage({ node: id }, tasks);
  const view = useLoad((signal) => call('ListNodes', { ids: [id], ...STALE }, signal), [index]).answer?.nodes?.[0];
  const listed = useLoad((signal) => call('ListTasks', { nodes: [id], withSpec: true, ...STALE }, signal), [node]).answer;
  const explained = useLoad((signal) => explanation && call('Explain', { subjects: [id] }, signal), [node]).answer;
  const tenants = tenantsOf(listed?.tasks ?? [], usage);
  const state = nodeState(node);
  const kinds = [node.agent && (node.availability === 'ACTIVE' ? 'DRAIN_NODE' : 'ACTIVATE_NODE'), state === 'down' && 'REMOVE_NODE'];
  const room = { node, tenants, used: usage?.nodes?.[0]?.usage };
  const title = node.agent
    ? `${name} is ${state}, with ${tasks ? counted(tasks, 'task') : 'no tasks'}`
    : `${name} is a manager, and ${state}`;
  return html`
    <${Head} trail=${html`<a href="#/">Nodes</a> / ${name}`} title=${title} sub=${joined([!explanation && 'It is as wanted.', usageSentence(usage)], ' ')}>
      ${kinds.map((kind) => kind && html`<${Button} key=${kind} action=${{ kind, target: id, targetName: name }} />`)}
    <//>
    <div class="columns">
      <div>
        <${Troubles} explanations=${explanation ? (explained?.explanations ?? [explanation]) : []} of=${name} />
        ${
          node.agent
            ? html`
              <${Panel} title="Room" note="what services set aside">
                <${Room} title="Memory, ${bytes(node.capacity?.memoryBytes)}" what="memoryBytes" words=${bytes} ...${room} />
                <${Room} title="${cpus(node.capacity?.nanoCpus)} CPUs" what="nanoCpus" words=${cpus} ...${room} />
              <//>`
            : html`<p class="panel soft">It has no agent, so no tasks run here.</p>`
        }
        ${tenants.length > 0 && html`<${Tenants} tenants=${tenants} tasks=${tasks} />`}
      </div>
      <div><${Machine} view=${view} /></div>
    </div>`;
}

/** @param {{name: string}} props its id, or its name */
export function NodePage({ name }) {
  const picture = useCluster();
  if (!picture) return html`<${Loading} />`;
  const node = picture.nodes.find((it) => it.id === name) ?? picture.nodes.find((it) => it.name === name);
  if (!node) return html`<${Missing} title="There is no node ${name}." sub="It may have been removed." />`;
  return html`<${Node} key=${node.id} node=${node} index=${picture.index} />`;
}
