// The service page: problems, rollout, traffic, logs and tasks, with domains, revisions and configuration in the sidebar.
/** @import * as v1 from 'mure/v1' */
/** @import { ServiceSnapshot } from '../cluster/snapshots.js' */

import { ActionButton } from '../actions/button.js';
import { call } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { useQuery, useService, useUsage } from '../cluster/hooks.js';
import { findRun } from '../cluster/log.js';
import { Logs } from '../components/logs.js';
import { Loading, NotFound, PageHeader, Problems } from '../components/panels.js';
import {
  formatAge,
  formatEstimate,
  formatNumber,
  formatOutcome,
  formatRunningTasks,
  formatUsage,
  joinNonEmpty,
  parseDuration,
  serviceHeading,
} from '../format.js';
import { html, useState } from '../preact.js';
import { routeTo } from '../routes.js';
import { Domains } from './domains.js';
import { Revisions } from './revisions.js';
import { Rollout, Slots } from './rollout.js';
import { Runs } from './runs.js';
import { Settings, Variables } from './settings.js';
import { Tasks } from './tasks.js';
import { Traffic } from './traffic.js';

/** @param {ServiceSnapshot} snapshot */
function subtitleOf({ service, summary, rollout }) {
  const tasks = joinNonEmpty([
    formatRunningTasks(summary.running, summary.desired),
    summary.extra && `${formatNumber(summary.extra)} ${summary.rollout ? 'extra during the update' : 'more still running'}`,
    summary.rollout?.estimate && `${formatEstimate(parseDuration(summary.rollout.estimate))} left`,
  ]);
  const since = rollout?.pausedAt
    ? `Paused ${formatAge(rollout.pausedAt, wallNow())}.`
    : `Started ${formatAge(rollout?.rollout?.startedAt, wallNow())}.`;
  return joinNonEmpty([`${tasks}.`, summary.rollout ? since : formatOutcome(service.outcome)], ' ');
}

/** @param {{snapshot: ServiceSnapshot}} props */
function ServiceActions({ snapshot: { summary, service } }) {
  const offered = summary.offered ?? [];
  const suggested = summary.explanation?.action;
  /** A suggested rollback may name its revision. @param {string} kind */
  const actionOf = (kind) =>
    suggested?.kind === kind && suggested.target === summary.id ? suggested : { kind, target: summary.id, targetName: summary.name };
  const kinds = [
    // To the user, both actions are "Roll back".
    ...offered.filter((kind) => kind !== 'ROLL_BACK' || !offered.includes('ABORT')),
    'UPDATE_IMAGE',
    ...(summary.rollout ? [] : [service.scheduleStatus ? 'RUN_NOW' : 'RESTART']),
    ...(service.spec?.replicated ? ['SCALE'] : []),
  ];
  const primaryKind = suggested?.kind === 'ROLL_BACK' && offered.includes('ABORT') ? 'ABORT' : suggested?.kind;
  return html`
    ${suggested && suggested.target !== summary.id && html`<${ActionButton} action=${suggested} primary />`}
    ${kinds.map((kind) => html`<${ActionButton} key=${kind} action=${actionOf(kind)} primary=${kind === primaryKind} />`)}`;
}

/** @param {{snapshot: ServiceSnapshot}} props */
function ServiceDetails({ snapshot }) {
  const { service, summary, rollout, course, tasks, index } = snapshot;
  const id = summary.id ?? '';
  const [shownLog, setShownLog] = useState(/** @type {{task?: {id: string, name: string}, revision?: string, run?: string}} */ ({}));
  /** @param {{id: string, name: string}} task */
  const showTaskLog = (task) => setShownLog({ task });
  /** @param {string} run */
  const showRunLog = (run) => setShownLog({ run });
  const usage = useUsage({ service: id }, tasks.length);
  const explainResponse = useQuery(
    (signal) => (summary.moreExplanations ? call('Explain', { subjects: [id], skipMeasuring: true }, signal) : undefined),
    [summary],
  ).data;
  const explanations = (summary.moreExplanations && explainResponse?.explanations) || (summary.explanation ? [summary.explanation] : []);
  const domains = service.spec?.endpoint?.domains;
  const finalVerdict = summary.rollout ? undefined : rollout?.rollout?.verdict;
  const breadcrumbs = html`<a href="#/">Services</a> / ${summary.stack && html`<a href=${routeTo('stacks', summary.stack)}>${summary.stack}</a> / `}${summary.name}`;
  return html`
    <${PageHeader} breadcrumbs=${breadcrumbs} title=${serviceHeading(summary)} subtitle=${joinNonEmpty([subtitleOf(snapshot), formatUsage(usage)], ' ')}>
      <${ServiceActions} snapshot=${snapshot} />
    <//>
    <div class="columns">
      <div>
        <${Problems} explanations=${explanations} subjectName=${summary.name} />
        ${
          summary.rollout && rollout && course
            ? html`<${Rollout} view=${rollout} course=${course} cells=${summary.cells} />`
            : tasks.length > 0 && html`<${Slots} tasks=${tasks} cells=${summary.cells} />`
        }
        ${service.scheduleStatus && html`<${Runs} schedule=${service.spec?.schedule} status=${service.scheduleStatus} onShowLog=${showRunLog} />`}
        ${domains?.some((domain) => domain.target) && html`<${Traffic} id=${id} currentRevision=${summary.revision} verdict=${finalVerdict} />`}
        <${Logs} name=${summary.name} selector=${{ target: id }} taskCount=${summary.desired ?? 0} selectedTask=${shownLog.task}
          selectedRevision=${shownLog.revision} selectedRun=${findRun(service.scheduleStatus?.runs ?? [], shownLog.run)}
          onShowAll=${() => setShownLog({})} />
        <${Tasks} id=${id} stack=${summary.stack} tasks=${tasks} index=${index} usage=${usage} onShowLog=${showTaskLog} />
      </div>
      <div>
        ${domains && html`<${Domains} id=${id} domains=${domains} />`}
        <${Revisions} service=${service} summary=${summary} index=${index} onShowTaskLog=${showTaskLog}
          onShowLog=${(/** @type {string} */ revision) => setShownLog({ revision })} />
        <${Settings} spec=${service.spec} summary=${summary} />
        <${Variables} container=${service.spec?.task?.container} />
      </div>
    </div>`;
}

/** @param {{name: string}} props */
export function ServicePage({ name }) {
  const { snapshot, notFound } = useService(name);
  if (notFound) return html`<${NotFound} title="There is no service ${name}." subtitle="It will appear here once it is created." />`;
  return snapshot ? html`<${ServiceDetails} key=${snapshot.summary.id} snapshot=${snapshot} />` : html`<${Loading} />`;
}
