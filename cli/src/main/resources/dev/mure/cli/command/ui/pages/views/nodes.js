// The nodes beside the overview, the worst first.
/** @import * as v1 from 'mure/v1' */
import { Cells, Shares, totalOf } from '../parts/cells.js';
import { Group } from '../parts/panels.js';
import { openRow } from '../parts/rows.js';
import { html } from '../preact.js';
import { addressOf } from '../routes.js';
import { amounts, bytesOfAll, counted, cpus, nodeState, number } from '../words.js';

/** Of more each has one line. */
const MOST_CARDS = 12;

/** @type {Partial<Record<v1.GroupJson, string>>} */
export const MARKS = { GROUP_BROKEN: 'broken', GROUP_WAITS: 'waits', GROUP_ROLLING_OUT: 'rolling', GROUP_RUNS: 'runs' };

/** @param {v1.NodeSummaryJson} node */
const markOf = (node) => (node.group !== 'GROUP_RUNS' ? MARKS[node.group ?? 'GROUP_RUNS'] : nodeState(node) === 'ready' ? 'runs' : 'idle');

/** @param {v1.NodeSummaryJson} node */
const rankOf = (node) => ['broken', 'waits', 'idle', 'runs'].indexOf(markOf(node) ?? '');

/** @param {{part?: string, whole?: string, words: (part: number, whole: number) => string}} props */
const Meter = ({ part = '0', whole = '0', words }) => html`
  <span class="meter" title="set aside">
    <span><i style=${{ width: `${Math.min(100, (100 * Number(part)) / Number(whole) || 0)}%` }} /></span>
    ${words(Number(part), Number(whole))}
  </span>`;

/** @param {{node: v1.NodeSummaryJson, used?: v1.UsageJson, short: boolean}} props */
function Node({ node, used, short }) {
  const { capacity = {}, reserved = {}, cells = {} } = node;
  const tasks = totalOf(cells);
  const shares = html`${tasks > 0 && html`<${Shares} cells=${cells} />`}<span>${number(tasks)}</span>`;
  const state = node.agent ? nodeState(node) : `manager, ${nodeState(node)}`;
  return html`
    <li data-node=${node.name} onClick=${openRow} class=${short ? '' : 'card'}>
      <i class="dot ${markOf(node)}" /><a class="name" data-row href=${addressOf('nodes', node.id)}>${node.name}</a>
      ${!(short && state === 'ready') && html`<span class="soft">${state}</span>`}
      ${node.agent && html`<span class="end">${short ? shares : counted(tasks, 'task')}</span>`}
      ${
        !short &&
        node.agent &&
        state !== 'down' &&
        html`
          ${tasks > 0 && html`<div><${Cells} cells=${cells} /></div>`}
          <div class="meters">
            <${Meter} part=${reserved.memoryBytes} whole=${capacity.memoryBytes}
              words=${(/** @type {number} */ part, /** @type {number} */ whole) => `memory ${bytesOfAll(part, whole)}`} />
            <${Meter} part=${reserved.nanoCpus} whole=${capacity.nanoCpus}
              words=${(/** @type {number} */ part, /** @type {number} */ whole) => `CPU ${cpus(part)} of ${cpus(whole)}`} />
          </div>
          ${amounts(used) && html`<div><small>in use: ${amounts(used)}</small></div>`}`
      }
    </li>`;
}

/** @param {{nodes: v1.NodeSummaryJson[], sums: v1.ClusterSummaryJson, usage?: v1.GetUsageResponseJson, sought: string}} props */
export function Nodes({ nodes, sums, usage, sought }) {
  // Managers without an agent have their own line.
  const shown = nodes.filter((node) => node.agent || sought).sort((one, other) => rankOf(one) - rankOf(other));
  const short = shown.length > MOST_CARDS;
  const managers = html`
    <li class="managers">
      Managers
      <span class="end">
        ${sums.managers?.map(
          ({ nodeId, name, leader, reachable }) => html`
            <a href=${addressOf('nodes', nodeId)} data-manager=${name}>
              <i class="dot ${!reachable ? 'broken' : leader ? 'runs' : 'idle'}" />${name}${!reachable ? ' is silent' : leader && ' leads'}
            </a>`,
        )}
      </span>
    </li>`;
  return html`
    <${Group} title="Nodes" note=${number(shown.length)}>
      <ul class="sheet lines">
        ${short && managers}
        ${shown.map((node) => {
          const used = usage?.nodes?.find((it) => it.nodeId === node.id)?.usage;
          return html`<${Node} key=${node.id} node=${node} used=${used} short=${short} />`;
        })}
        ${!short && managers}
      </ul>
    <//>`;
}
