// First what needs somebody: one list, each service in it once.
/** @import * as v1 from 'mure/v1' */
/** @import { ClusterPicture } from '../cluster/pictures.js' */
import { useCluster, useUsage } from '../cluster/hooks.js';
import { Cells, Legend } from '../parts/cells.js';
import { Group, Head, Loading } from '../parts/panels.js';
import { countOf, openRow, ServiceRow, TroubleRow } from '../parts/rows.js';
import { html } from '../preact.js';
import { addressOf } from '../routes.js';
import { clusterHeading, counted, joined, number, tagOf, tasksRunning, usageSentence } from '../words.js';
import { MARKS, Nodes } from './nodes.js';

const GROUPS = /** @type {const} */ ([
  ['GROUP_BROKEN', 'Broken', 'URGENCY_BROKEN'],
  ['GROUP_WAITS', 'Waits for you', 'URGENCY_WAITS'],
  ['GROUP_ROLLING_OUT', 'Rolling out', undefined],
]);

/** What runs needs no words. @param {{service: v1.ServiceSummaryJson}} props */
const Running = ({ service }) => html`
  <li data-service=${service.name} data-count=${countOf(service)} onClick=${openRow}>
    <span class="name"><a data-row href=${addressOf('services', service.name)}>${service.name}</a> <code>${tagOf(service.image)}</code></span>
    ${service.desired ? html`<${Cells} cells=${service.cells} most=${12} numbered />` : html`<span class="soft">0 wanted</span>`}
  </li>`;

/** @param {{services: v1.ServiceSummaryJson[]}} props */
function Stacks({ services }) {
  const names = [...new Set(services.flatMap((service) => service.stack ?? []))];
  if (!names.length) return null;
  return html`
    <${Group} title="Stacks" note=${number(names.length)}>
      <ul class="sheet lines">
        ${names.map((name) => {
          const own = services.filter((service) => service.stack === name);
          const worst = GROUPS.find(([group]) => own.some((service) => service.group === group))?.[0] ?? 'GROUP_RUNS';
          return html`
            <li key=${name} data-stack=${name} onClick=${openRow}>
              <i class="dot ${MARKS[worst]}" /><a class="name" data-row href=${addressOf('stacks', name)}>${name}</a>
              <span class="end">${counted(own.length, 'service')}</span>
            </li>`;
        })}
      </ul>
    <//>`;
}

/** @param {{picture: ClusterPicture, sought: string}} props */
function Lists({ picture: { sums, ...all }, sought }) {
  const usage = useUsage({}, sums.runningTasks ?? 0);
  /** @param {{name?: string, image?: string}} it */
  const found = (it) => joined([it.name, it.image], ' ').toLowerCase().includes(sought.trim().toLowerCase());
  const services = all.services.filter(found);
  const nodes = all.nodes.filter(found);
  const running = services.filter((service) => service.group === 'GROUP_RUNS');
  const tasks = `${tasksRunning(sums.runningTasks, sums.desiredTasks)}, on ${number(sums.nodesWithTasks)} of ${counted(sums.nodes, 'node')}.`;
  const title = sought
    ? `${counted(services.length, 'service')} and ${counted(nodes.length, 'node')} have “${sought}”.`
    : clusterHeading(sums);
  return html`
    <${Head} title=${title} sub=${joined([tasks, usageSentence(usage)], ' ')} />
    <div class="columns">
      <div>
        ${GROUPS.map(([group, name, urgency]) => {
          const rows = [
            ...(sought || !urgency ? [] : (sums.explanations ?? []))
              .filter((it) => it.urgency === urgency)
              .map((it) => html`<${TroubleRow} key=${it.cause} explanation=${it} />`),
            ...nodes.filter((it) => it.group === group).map((it) => html`<${TroubleRow} key=${it.id} node=${it} />`),
            ...services.filter((it) => it.group === group).map((it) => html`<${ServiceRow} key=${it.id} service=${it} />`),
          ];
          return (
            rows.length > 0 &&
            html`<${Group} key=${group} title=${name} note=${number(rows.length)} mark=${MARKS[group]}><ul class="sheet">${rows}</ul><//>`
          );
        })}
        ${
          running.length > 0 &&
          html`
            <${Group} title="Runs" note=${number(running.length)} mark="runs">
              <ul class="sheet running">${running.map((it) => html`<${Running} key=${it.id} service=${it} />`)}</ul>
            <//>`
        }
        ${
          !all.services.length &&
          html`
            <${Group} title="A first service">
              <div class="panel">
                <pre class="output">mure service create --name redis --replicas 3 redis:7</pre>
                <p class="soft">It shows here at once. So does an application from <code>mure stack deploy -c compose.yml NAME</code>.</p>
              </div>
            <//>`
        }
      </div>
      <div>
        <${Stacks} services=${services} />
        ${nodes.length > 0 && html`<${Nodes} nodes=${nodes} sums=${sums} usage=${usage} sought=${sought} />`}
        <${Legend} />
      </div>
    </div>`;
}

/** @param {{sought: string}} props */
export function Overview({ sought }) {
  const picture = useCluster();
  return picture ? html`<${Lists} picture=${picture} sought=${sought} />` : html`<${Loading} />`;
}
