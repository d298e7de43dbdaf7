// The last runs of a scheduled job.
/** @import * as v1 from 'mure/v1' */
import { useTick, wallNow } from '../cluster/clock.js';
import { Panel } from '../components/panels.js';
import { enumLabel, formatAge, formatDuration, joinNonEmpty } from '../format.js';
import { html } from '../preact.js';

/** @type {Partial<Record<v1.ScheduledRun_StateJson, string>>} */
const INDICATORS = { RUNNING: 'rolling', SUCCEEDED: 'runs', FAILED: 'broken' };

/** @param {{run: v1.ScheduledRunJson, onShowLog: (run: string) => void}} props */
function RunRow({ run: { number = '0', state = 'STATE_UNSPECIFIED', due, missedSince, startedAt = '', endedAt, error }, onShowLog }) {
  return html`
    <tr data-run=${number}>
      <th scope="row">${number}</th>
      <td><i class="dot ${INDICATORS[state] ?? 'idle'}" /> ${enumLabel(state)}${error && html`<p class="error">${error}</p>`}</td>
      <td><time datetime=${startedAt} title=${new Date(startedAt).toLocaleString()}>${formatAge(startedAt, wallNow())}</time></td>
      <td class="wide">${formatDuration((endedAt ? Date.parse(endedAt) : wallNow()) - Date.parse(startedAt))}</td>
      <td class="wide muted">${due ? joinNonEmpty(['schedule', missedSince && 'late']) : 'manual'}</td>
      <td class="task-actions"><button class="quiet" aria-label="Logs of run ${number}" onClick=${() => onShowLog(number)}>Logs</button></td>
    </tr>`;
}

/** @param {{schedule?: v1.ScheduleJson, status: v1.ScheduleStatusJson, onShowLog: (run: string) => void}} props */
export function Runs({ schedule, status: { runs = [] }, onShowLog }) {
  useTick(1000);
  const note = schedule ? html`on schedule <code>${schedule.cron}</code>, ${schedule.timeZone ?? 'UTC'}` : 'no longer on a schedule';
  if (!runs.length) return html`<${Panel} title="Runs" note=${note}><p class="muted">The job has not run yet.</p><//>`;
  return html`
    <${Panel} title="Runs" note=${note}>
      <table>
        <thead>
          <tr>
            <th>Run</th><th>Result</th><th>Started</th><th class="wide">Duration</th><th class="wide">Trigger</th>
            <th><span class="visually-hidden">Actions</span></th>
          </tr>
        </thead>
        <tbody>${runs.toReversed().map((run) => html`<${RunRow} key=${run.number} run=${run} onShowLog=${onShowLog} />`)}</tbody>
      </table>
    <//>`;
}
