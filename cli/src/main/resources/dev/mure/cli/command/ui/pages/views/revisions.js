// The service page's sidebar: recent restarts, and revisions with their changes.
/** @import * as v1 from 'mure/v1' */
import { call, STALE } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { AppContext, useQuery } from '../cluster/hooks.js';
import { Changes, Release, Section } from '../components/panels.js';
import { formatAge, joinNonEmpty, pluralize, revisionMarks } from '../format.js';
import { html, useContext } from '../preact.js';

/** @typedef {(task: {id: string, name: string}) => void} ShowTaskLog */

/** @param {{views: v1.RevisionViewJson[], summary: v1.ServiceSummaryJson, onShowLog: ShowTaskLog}} props */
function RecentRestarts({ views, summary, onShowLog }) {
  const tasks = views.flatMap((view) => view.failedTasks ?? []).map((failed) => failed.task ?? {});
  tasks.sort((one, other) => Number(other.status?.version) - Number(one.status?.version));
  if (!tasks.length) return null;
  return html`
    <${Section} title="Recent restarts" note="newest first">
      <ol class="sheet revisions">
        ${tasks.map(({ id = '', slot, revision, status }) => {
          const name = summary.global ? `${summary.name}` : `${summary.name}.${slot}`;
          return html`
            <li key=${id}>
              <p><b>${name}</b> <span class="muted">revision ${revision}</span> <small>${formatAge(status?.at, wallNow())}</small></p>
              <div>
                <code class="muted">${status?.error}</code>
                <button class="quiet" aria-label="Logs before this restart of ${name}" onClick=${() => onShowLog({ id, name })}>Logs</button>
              </div>
            </li>`;
        })}
      </ol>
    <//>`;
}

/**
 * @param {object} props
 * @param {v1.ServiceViewJson} props.service
 * @param {v1.ServiceSummaryJson} props.summary
 * @param {string} props.index the state index; the tasks of removed slots stop without a change of the service or its cells
 * @param {(revision: string) => void} props.onShowLog
 * @param {ShowTaskLog} props.onShowTaskLog
 */
export function Revisions({ service, summary, index, onShowLog, onShowTaskLog }) {
  const { isAdmin, outage, openDialog } = useContext(AppContext);
  const { data } = useQuery((signal) => call('ListRevisions', { service: service.id, showValues: true, ...STALE }, signal), [index]);
  return html`
    ${!summary.job && html`<${RecentRestarts} views=${data?.revisions ?? []} summary=${summary} onShowLog=${onShowTaskLog} />`}
    <${Section} title="Revisions" note="newest first">
      <ol class="sheet revisions">
        ${data?.revisions?.map((view) => {
          const { revision = {}, current, runningTasks, release, failures, restart, previous } = view;
          const skipsRevisions = previous && Number(previous) !== Number(revision.number) - 1;
          const changes = restart ? undefined : view.changes;
          const counts = [runningTasks && pluralize(runningTasks, 'task'), failures && pluralize(Number(failures.count), 'failure')];
          const rollBack = () => openDialog({ kind: 'ROLL_BACK', target: service.id, targetName: summary.name, revision: revision.number });
          return html`
            <li key=${revision.number}>
              <p>
                <b>${revision.number}</b> <span class="muted">${revisionMarks(view, summary.group === 'GROUP_BROKEN')}</span>
                <small>${joinNonEmpty([...counts, formatAge(revision.meta?.createdAt, wallNow())], ' · ')}</small>
              </p>
              <${Release} release=${release} />
              ${skipsRevisions && html`<p class="muted">after revision ${previous}</p>`}
              <div>
                ${changes ? html`<${Changes} changes=${changes} />` : html`<code class="muted">${revision.task?.container?.image}</code>`}
                <button class="quiet" aria-label="Logs of revision ${revision.number}" onClick=${() => onShowLog(revision.number ?? '')}>Logs</button>
                ${
                  isAdmin &&
                  !current &&
                  html`
                  <button class="quiet" disabled=${Boolean(outage)} aria-label="Return to this revision: ${revision.number}" onClick=${rollBack}>
                    Return to this
                  </button>`
                }
              </div>
            </li>`;
        })}
      </ol>
    <//>`;
}
