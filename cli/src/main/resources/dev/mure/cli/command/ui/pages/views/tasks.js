// The task table of a service, with task history on request.
/** @import * as v1 from 'mure/v1' */
import { call, STALE } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { AppContext, useQuery } from '../cluster/hooks.js';
import { Cell } from '../components/cells.js';
import { Panel } from '../components/panels.js';
import { enumLabel, formatAge, formatNumber, formatResources, joinNonEmpty, taskName } from '../format.js';
import { html, useContext, useState } from '../preact.js';
import { routeTo } from '../routes.js';
import { nameInStack } from '../services.js';

const PAGE_SIZE = 50;

/** @typedef {(task: {id: string, name: string}) => void} ShowLog */

/** @param {{view: v1.TaskViewJson, stack?: string, used?: v1.UsageJson, onShowLog: ShowLog}} props */
function TaskRow({ view, stack, used, onShowLog }) {
  const { isAdmin } = useContext(AppContext);
  const { id = '', nodeId, revision, status = {} } = view.task ?? {};
  const name = taskName(view);
  // A starting task's container runs already, and waits for its health check or its port.
  const lastCheck = status.container?.lastCheck;
  const failedHook = status.container?.failedHook;
  const isRunning = (status.state === 'TASK_STATE_RUNNING' || status.state === 'TASK_STATE_STARTING') && !view.lost;
  return html`
    <tr data-task=${id} class=${view.cell ? '' : 'muted'}>
      <th scope="row"><${Cell} cell=${view.cell} />${nameInStack({ name, stack })}</th>
      <td>${nodeId && html`<a href=${routeTo('nodes', nodeId)}>${view.nodeName ?? nodeId}</a>`}</td>
      <td class="wide">${revision}</td>
      <td>
        ${view.lost ? 'its node is down' : enumLabel(status.state, 'TASK_STATE_') || 'new'}${view.primary && ', primary'} <span class="muted wide">${formatAge(status.at, wallNow())}</span>
        ${(status.error || view.trouble) && html`<p class="error">${status.error || view.trouble}</p>`}
        ${lastCheck && html`<p class="muted">last check: ${joinNonEmpty([lastCheck.outcome, lastCheck.output], ': ')}</p>`}
        ${failedHook && html`<p class="muted">pre_stop hook ${failedHook.number}: ${joinNonEmpty([failedHook.outcome, failedHook.output], ': ')}</p>`}
        ${status.container?.killedAfter && html`<p class="muted">${status.message}</p>`}
      </td>
      <td class="wide muted">${formatResources(used)}</td>
      <td class="task-actions">
        ${status.container && html`<button class="quiet" aria-label="Logs of ${name}" onClick=${() => onShowLog({ id, name })}>Logs</button>`}
        ${isAdmin && isRunning && html`<a class="button quiet" aria-label="Shell in ${name}" href=${routeTo('shell', id)}>Shell</a>`}
      </td>
    </tr>`;
}

/** @param {{id: string, stack?: string, tasks: v1.TaskViewJson[], index: string, usage?: v1.GetUsageResponseJson, onShowLog: ShowLog}} props */
export function Tasks({ id, stack, tasks, index, usage, onShowLog }) {
  const [showHistory, setShowHistory] = useState(false);
  const [limit, setLimit] = useState(PAGE_SIZE);
  const history = useQuery(
    (signal) =>
      showHistory ? call('ListTasks', { services: [id], pageSize: limit + 1, withRetainedFailures: true, ...STALE }, signal) : undefined,
    [showHistory, limit, showHistory && index],
  ).data;
  /** @param {v1.TaskViewJson} view */
  const rank = (view) => (tasks.length > PAGE_SIZE ? ['CELL_OLDER', 'CELL_RUNS', 'CELL_COMPLETED'].indexOf(view.cell ?? '') : 0);
  // In a long list, tasks that need attention come first.
  const all = (showHistory && history?.tasks) || tasks.toSorted((a, b) => rank(a) - rank(b));
  const usageByTask = new Map(usage?.tasks?.map((task) => [task.taskId, task.usage]));
  const toolbar = html`<button class="quiet" onClick=${() => setShowHistory(!showHistory)}>${showHistory ? 'Hide' : 'Show'} history</button>`;
  return html`
    <${Panel} title="Tasks" note=${formatNumber(tasks.length)} toolbar=${toolbar}>
      <table>
        <thead>
          <tr>
            <th>Task</th><th>Node</th><th class="wide">Revision</th><th>State</th><th class="wide">In use</th>
            <th><span class="visually-hidden">Actions</span></th>
          </tr>
        </thead>
        <tbody>
          ${all.slice(0, limit).map((view) => html`<${TaskRow} key=${view.task?.id} view=${view} stack=${stack} used=${usageByTask.get(view.task?.id)} onShowLog=${onShowLog} />`)}
        </tbody>
      </table>
      ${all.length > limit && html`<button class="quiet" onClick=${() => setLimit(2 * limit)}>Show more</button>`}
    <//>`;
}
