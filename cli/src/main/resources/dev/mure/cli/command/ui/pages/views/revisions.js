// Beside a service: its revisions, each with what it changed, and how it is set.
/** @import * as v1 from 'mure/v1' */
import { call, STALE } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { App, useLoad } from '../cluster/hooks.js';
import { Changes, Facts, Group } from '../parts/panels.js';
import { html, useContext } from '../preact.js';
import { ago, amounts, counted, joined, labelLines, pace, plain } from '../words.js';

/** @param {{service: v1.ServiceViewJson, summary: v1.ServiceSummaryJson}} props */
export function Revisions({ service, summary }) {
  const { admin, outage, ask } = useContext(App);
  const { answer } = useLoad(
    (signal) => call('ListRevisions', { service: service.id, ...STALE }, signal),
    [service.revision, service.rollbackTarget, service.rollout?.state, JSON.stringify(summary.cells)],
  );
  return html`
    <${Group} title="Revisions" note="newest first">
      <ol class="sheet revisions">
        ${answer?.revisions?.map(({ revision = {}, current, rollbackTarget, runningTasks, changes }) => {
          const back = () => ask({ kind: 'ROLL_BACK', target: service.id, targetName: summary.name, revision: revision.number });
          return html`
            <li key=${revision.number}>
              <p>
                <b>${revision.number}</b> <span class="soft">${joined([current && 'current', revision.stable && 'ran well', rollbackTarget && 'the way back'])}</span>
                <small>${joined([runningTasks && counted(runningTasks, 'task'), ago(revision.meta?.createdAt, wallNow())], ' · ')}</small>
              </p>
              <div>
                ${changes ? html`<${Changes} changes=${changes} />` : html`<code class="soft">${revision.task?.container?.image}</code>`}
                ${
                  admin &&
                  !current &&
                  html`
                  <button class="quiet" disabled=${Boolean(outage)} aria-label="Go back to revision ${revision.number}" onClick=${back}>
                    Go back
                  </button>`
                }
              </div>
            </li>`;
        })}
      </ol>
    <//>`;
}

/** @type {Partial<Record<v1.UpdateConfig_FailureActionJson, string>>} */
const ON_FAILURE = { PAUSE: 'it pauses', CONTINUE: 'it goes on', ROLLBACK: 'it goes back' };

/** @param {{spec?: v1.ServiceSpecJson, summary: v1.ServiceSummaryJson}} props */
export function Settings({ spec = {}, summary }) {
  const { container = {}, resources, placement, networks: attached } = spec.task ?? {};
  const known = useLoad((signal) => attached && call('ListNetworks', STALE, signal), [JSON.stringify(attached)]).answer?.networks;
  const networks = attached?.map(({ target }) => known?.find((it) => it.network?.id === target)?.network?.name ?? target);
  /** @param {v1.IngressPortJson | v1.PortConfigJson} it */
  const port = (it) => `port ${it.publishedPort ?? 'of its own'} → ${it.targetPort}${it.protocol === 'UDP' ? '/udp' : ''}`;
  const ports = [...(summary.ports ?? []).map(port), ...(summary.hostPorts ?? []).map((it) => `${port(it)}, on its nodes`)];
  const facts = [
    ['Image', html`<code>${container.image}</code>`],
    ['Reached at', ports.join('\n')],
    ['Networks', networks?.join(', ') ?? 'none'],
    ['Each task needs', amounts(resources?.reservations)],
    ['It may use', amounts(resources?.limits)],
    ['Runs on', joined([summary.global && 'each node', ...(placement?.constraints ?? [])], '\n')],
    ['Mounts', container.mounts?.map((it) => `${it.source ?? plain(it.type)} at ${it.target}`).join('\n')],
    ['Secrets', container.secrets?.map((it) => it.secretName).join(', ')],
    ['Configs', container.configs?.map((it) => it.configName).join(', ')],
    ['Updates', spec.update && pace(spec.update).replaceAll(' · ', '\n')],
    ['If an update fails', spec.update?.failureAction && ON_FAILURE[spec.update.failureAction]],
    ['Labels', labelLines(spec.labels)],
  ];
  return html`<${Group} title="How it is set"><${Facts} facts=${facts} sheet /><//>`;
}
