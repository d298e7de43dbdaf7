// The stack page: services in deployment order, and their combined logs.
/** @import * as v1 from 'mure/v1' */

import { ActionButton } from '../actions/button.js';
import { call, STALE } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { AppContext, useCluster, useQuery } from '../cluster/hooks.js';
import { Legend } from '../components/cells.js';
import { Logs } from '../components/logs.js';
import { DetailList, Loading, NotFound, PageHeader, Problems, Section } from '../components/panels.js';
import { ServiceRow } from '../components/rows.js';
import { formatAge, formatBuild, formatRunningTasks, joinNonEmpty, pluralize, shortImage } from '../format.js';
import { html, useContext } from '../preact.js';
import { countTasks, isStopped, nameInStack } from '../services.js';

/** The rows of the other broken services have their problems. */
const MAX_PROBLEMS = 3;

/** @param {v1.StackViewJson} stack @param {v1.ServiceSummaryJson[]} stackServices */
function stackHeading({ name, state, services = [] }, stackServices) {
  const done = `${services.filter((item) => !item.progress).length} of ${pluralize(services.length, 'service')}`;
  const broken = stackServices.filter((item) => item.group === 'GROUP_BROKEN').length;
  const stopped = stackServices.filter(isStopped).length;
  const condition = broken ? `has ${pluralize(broken, 'broken service')}` : stopped > 0 && stopped >= services.length && 'is stopped';
  switch (state) {
    case 'ROLLOUT_STATE_UPDATING':
      return `${name} is being deployed: ${done}`;
    case 'ROLLOUT_STATE_PAUSED':
      return `${name} is waiting for you: ${done} are deployed`;
    case 'ROLLOUT_STATE_ROLLBACK_STARTED':
      return `${name} is rolling back: ${done}`;
    case 'ROLLOUT_STATE_ROLLBACK_PAUSED':
      return `${name} can't be rolled back`;
    case 'ROLLOUT_STATE_ROLLBACK_COMPLETED':
      return joinNonEmpty([`${name} was rolled back`, condition], ', and ');
    default:
      if (condition) return `${name} ${condition}`;
      return joinNonEmpty([
        `${name} runs ${pluralize(services.length - stopped, 'service')}`,
        stopped && `${pluralize(stopped, 'is', 'are')} stopped`,
      ]);
  }
}

/**
 * Lists what is broken now, before the state of the last deployment, which may be days old.
 * @param {v1.StackViewJson} stack @param {v1.ServiceSummaryJson[]} stackServices
 */
function stackProblems({ name, state, message: summary, warnings, advice, failure, failedService, aborted, endedAt }, stackServices) {
  const broken = stackServices.filter((item) => item.group === 'GROUP_BROKEN').flatMap((item) => item.explanation ?? []);
  const wasRequested = state === 'ROLLOUT_STATE_ROLLBACK_COMPLETED' && (!failedService || aborted);
  const urgency = failure ? 'URGENCY_BROKEN' : wasRequested ? 'URGENCY_NOTE' : 'URGENCY_WAITS';
  const deployment = { name, summary, details: warnings, step: advice, lastOutput: failure?.lastOutput, urgency, since: endedAt };
  return [...broken.slice(0, MAX_PROBLEMS), ...(summary ? [deployment] : [])];
}

/** @param {{stack: string, step: v1.StackServiceViewJson, service?: v1.ServiceSummaryJson, position: number}} props */
function Step({ stack, step, service, position }) {
  const statusText = step.goes
    ? 'being removed'
    : (step.progress === 'WAITING' || step.progress === 'FAILED') && (step.message ?? 'waiting to be deployed');
  if (service) return html`<${ServiceRow} service=${service} position=${position} statusText=${statusText} />`;
  return html`
    <li class="row" data-service=${step.name}>
      <span class="name"><span class="position">${position}</span>${nameInStack({ name: step.name, stack })}</span>
      <span class="kind">${step.goes ? 'removed' : 'not created yet'}</span><span class="count" />
      <div class="status"><p>${step.message}</p></div>
    </li>`;
}

/** @type {Record<v1.StackDeployment_OutcomeJson, string>} */
const OUTCOME_LABELS = {
  IN_PROGRESS: 'in progress',
  COMPLETED: 'completed',
  SUPERSEDED: 'superseded',
  FAILED: 'failed',
  ROLLED_BACK: 'rolled back',
};

/** @param {{name: string, index?: string}} props */
function Deployments({ name, index }) {
  const { isAdmin, outage, openDialog } = useContext(AppContext);
  const { data } = useQuery((signal) => call('ListStackDeployments', { stack: name, ...STALE }, signal), [name, index]);
  if (!data?.deployments) return null;
  return html`
    <${Section} title="Deployments" note="newest first">
      <ol class="sheet revisions">
        ${data.deployments.map(({ deployment = {}, current, failedRequests, unavailable, changes }) => {
          const { number, outcome = 'IN_PROGRESS', author, commit, message, startedAt, keptServices, images, error } = deployment;
          const kept = keptServices && `kept ${keptServices.join(' and ')}`;
          const marks = [OUTCOME_LABELS[outcome], current && 'current', kept, failedRequests && 'failed its requests'];
          const rollBack = () => openDialog({ kind: 'ROLL_BACK_STACK', target: name, deployment: number });
          return html`
            <li key=${number} data-deployment=${number}>
              <p>
                <b>${number}</b> <span class="muted" title=${failedRequests}>${joinNonEmpty(marks)}</span>
                <small>${formatAge(startedAt, wallNow())}</small>
              </p>
              ${message && html`<q class="release" dir="auto">${message}</q>`}
              ${images && html`<code class="muted">${images.map((image) => shortImage(image)).join(', ')}</code>`}
              ${error && html`<p class="error">${error}</p>`}
              ${changes && html`<ul class="changes">${changes.map((line) => html`<li>${line.replaceAll(' -> ', ' → ')}</li>`)}</ul>`}
              <div>
                <span class="muted">${joinNonEmpty([author, formatBuild({ commit })], ' · ')}</span>
                ${
                  isAdmin &&
                  !current &&
                  !unavailable &&
                  html`
                  <button class="quiet" disabled=${Boolean(outage)} aria-label="Return to this deployment: ${number}" onClick=${rollBack}>
                    Return to this
                  </button>`
                }
              </div>
            </li>`;
        })}
      </ol>
    <//>`;
}

/** @param {{name: string}} props */
export function StackPage({ name }) {
  const snapshot = useCluster();
  const { data, error } = useQuery((signal) => snapshot && call('ListStacks', { names: [name], ...STALE }, signal), [snapshot?.index]);
  if (error?.code === 'not_found')
    return html`<${NotFound} title="There is no stack ${name}." subtitle="It will appear here once it is deployed." />`;
  const stack = data?.stacks?.[0];
  if (!snapshot || !stack) return html`<${Loading} />`;
  const steps = stack.services ?? [];
  const stackServices = snapshot.services.filter((service) => service.stack === name);
  const { running, desired } = countTasks(steps, stackServices);
  const loggingTasks = steps.reduce((sum, item) => sum + (item.desiredTasks ?? 0), 0);
  const details = stack.startedAt
    ? [
        ['By', stack.author],
        ['Started', formatAge(stack.startedAt, wallNow())],
        ['Finished', formatAge(stack.endedAt, wallNow())],
        ['Changed by hand', stack.changedByHand?.map((service) => service.name).join(', ')],
      ]
    : [['By', 'a Docker client']];
  const dependencies = steps.map((item) => [item.name, item.dependsOn && `after ${joinNonEmpty(item.dependsOn)}`]);
  return html`
    <${PageHeader} breadcrumbs=${html`<a href="#/">Stacks</a> / ${name}`} title=${stackHeading(stack, stackServices)} subtitle="${formatRunningTasks(running, desired)}.">
      ${stack.canRollBack && html`<${ActionButton} action=${{ kind: 'ROLL_BACK_STACK', target: name }} />`}
    <//>
    <div class="columns">
      <div>
        <${Problems} explanations=${stackProblems(stack, stackServices)} subjectName=${name} />
        <${Section} title="Services" note="in deployment order">
          <ol class="sheet">
            ${steps.map((step, index) => html`<${Step} key=${step.name} stack=${name} step=${step} service=${stackServices.find((item) => item.name === step.name)} position=${index + 1} />`)}
          </ol>
        <//>
        <${Logs} name=${name} selector=${{ stack: name }} taskCount=${loggingTasks} />
      </div>
      <div>
        <${Section} title="Last deployment"><${DetailList} details=${details} sheet /><//>
        <${Deployments} name=${name} index=${snapshot.index} />
        ${dependencies.some(([, after]) => after) && html`<${Section} title="Dependencies"><${DetailList} details=${dependencies} sheet /><//>`}
        <${Legend} />
      </div>
    </div>`;
}
