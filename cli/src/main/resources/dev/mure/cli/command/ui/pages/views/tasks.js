// The tasks of a service, earlier ones on request.
/** @import * as v1 from 'mure/v1' */
import { call, STALE } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { App, useLoad } from '../cluster/hooks.js';
import { Cell } from '../parts/cells.js';
import { Panel } from '../parts/panels.js';
import { html, useContext, useState } from '../preact.js';
import { addressOf } from '../routes.js';
import { ago, amounts, number, plain, taskName } from '../words.js';

const AT_A_TIME = 50;

/** @typedef {(task: {id: string, name: string}) => void} ShowLog */

/** @param {{view: v1.TaskViewJson, used?: v1.UsageJson, showLog: ShowLog}} props */
function Task({ view, used, showLog }) {
  const { admin } = useContext(App);
  const { id = '', nodeId, revision, status = {} } = view.task ?? {};
  const name = taskName(view);
  const runs = status.state === 'TASK_STATE_RUNNING' && !view.lost;
  return html`
    <tr data-task=${id} class=${view.cell ? '' : 'soft'}>
      <th scope="row"><${Cell} cell=${view.cell} />${name}</th>
      <td>${nodeId && html`<a href=${addressOf('nodes', nodeId)}>${view.nodeName ?? nodeId}</a>`}</td>
      <td class="wide">${revision}</td>
      <td>
        ${view.lost ? 'its node is down' : plain(status.state, 'TASK_STATE_') || 'new'} <span class="soft wide">${ago(status.at, wallNow())}</span>
        ${(status.error || view.trouble) && html`<p class="why">${status.error || view.trouble}</p>`}
      </td>
      <td class="wide soft">${amounts(used)}</td>
      <td class="doors">
        ${status.container && html`<button class="quiet" aria-label="Logs of ${name}" onClick=${() => showLog({ id, name })}>Logs</button>`}
        ${admin && runs && html`<a class="button quiet" aria-label="Shell in ${name}" href=${addressOf('shell', id)}>Shell</a>`}
      </td>
    </tr>`;
}

/** @param {{id: string, tasks: v1.TaskViewJson[], usage?: v1.GetUsageResponseJson, showLog: ShowLog}} props */
export function Tasks({ id, tasks, usage, showLog }) {
  const [earlier, setEarlier] = useState(false);
  const [most, setMost] = useState(AT_A_TIME);
  const history = useLoad(
    (signal) => (earlier ? call('ListTasks', { services: [id], pageSize: most + 1, ...STALE }, signal) : undefined),
    [earlier, most, earlier && tasks],
  ).answer;
  /** @param {v1.TaskViewJson} view */
  const rank = (view) => (tasks.length > AT_A_TIME ? ['CELL_OLDER', 'CELL_RUNS', 'CELL_COMPLETED'].indexOf(view.cell ?? '') : 0);
  // Of many those come first that need a look.
  const all = (earlier && history?.tasks) || tasks.toSorted((one, other) => rank(one) - rank(other));
  const used = new Map(usage?.tasks?.map((task) => [task.taskId, task.usage]));
  const tools = html`<button class="quiet" onClick=${() => setEarlier(!earlier)}>${earlier ? 'Hide' : 'Show'} earlier ones</button>`;
  return html`
    <${Panel} title="Tasks" note=${number(tasks.length)} tools=${tools}>
      <table>
        <thead>
          <tr>
            <th>Task</th><th>Node</th><th class="wide">Revision</th><th>State</th><th class="wide">In use</th>
            <th><span class="unseen">Look inside</span></th>
          </tr>
        </thead>
        <tbody>
          ${all.slice(0, most).map((view) => html`<${Task} key=${view.task?.id} view=${view} used=${used.get(view.task?.id)} showLog=${showLog} />`)}
        </tbody>
      </table>
      ${all.length > most && html`<button class="quiet" onClick=${() => setMost(2 * most)}>Show more</button>`}
    <//>`;
}
