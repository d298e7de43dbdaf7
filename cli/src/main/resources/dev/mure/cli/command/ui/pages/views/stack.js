// A stack: its services in the order in which they are rolled out, and the logs of all of them.
/** @import * as v1 from 'mure/v1' */
import { call, STALE } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { useCluster, useLoad } from '../cluster/hooks.js';
import { Button } from '../deeds/button.js';
import { Legend } from '../parts/cells.js';
import { Logs } from '../parts/logs.js';
import { Facts, Group, Head, Loading, Missing, Troubles } from '../parts/panels.js';
import { ServiceRow } from '../parts/rows.js';
import { html } from '../preact.js';
import { ago, counted, joined, tasksRunning } from '../words.js';

/** @param {v1.StackViewJson} stack @param {v1.ServiceSummaryJson[]} own */
function headingOf({ name, state, services = [] }, own) {
  const done = `${services.filter((it) => !it.progress).length} of ${counted(services.length, 'service')}`;
  const broken = own.filter((it) => it.group === 'GROUP_BROKEN').length;
  switch (state) {
    case 'ROLLOUT_STATE_UPDATING':
      return `${name} is being deployed: ${done}`;
    case 'ROLLOUT_STATE_PAUSED':
      return `${name} waits for you: ${done} are deployed`;
    case 'ROLLOUT_STATE_ROLLBACK_STARTED':
      return `${name} goes back: ${done}`;
    case 'ROLLOUT_STATE_ROLLBACK_PAUSED':
      return `${name} can't go back`;
    case 'ROLLOUT_STATE_ROLLBACK_COMPLETED':
      return `${name} was rolled back`;
    default:
      return broken ? `${name} has ${counted(broken, 'broken service')}` : `${name} runs ${counted(services.length, 'service')}`;
  }
}

/** @param {{step: v1.StackServiceViewJson, service?: v1.ServiceSummaryJson, place: number}} props */
function Step({ step, service, place }) {
  const says = step.goes ? 'goes' : (step.progress === 'WAITING' || step.progress === 'FAILED') && (step.message ?? 'waits for its turn');
  if (service) return html`<${ServiceRow} service=${service} place=${place} says=${says} />`;
  return html`
    <li class="row" data-service=${step.name}>
      <span class="name"><span class="place">${place}</span>${step.name}</span>
      <span class="kind">${step.goes ? 'removed' : 'not there yet'}</span><span class="count" />
      <div class="says"><p>${step.message}</p></div>
    </li>`;
}

/** @param {{name: string}} props */
export function StackPage({ name }) {
  const picture = useCluster();
  const { answer, error } = useLoad((signal) => picture && call('ListStacks', { names: [name], ...STALE }, signal), [picture?.index]);
  if (error?.code === 'not_found') return html`<${Missing} title="There is no stack ${name}." sub="If it is deployed, it shows here." />`;
  const stack = answer?.stacks?.[0];
  if (!picture || !stack) return html`<${Loading} />`;
  const steps = stack.services ?? [];
  const own = picture.services.filter((service) => service.stack === name);
  const [good, desired] = [
    steps.reduce((sum, it) => sum + (it.goodTasks ?? 0), 0),
    steps.reduce((sum, it) => sum + (it.desiredTasks ?? 0), 0),
  ];
  const urgency = stack.failure ? 'URGENCY_BROKEN' : 'URGENCY_WAITS';
  const troubles = stack.message ? [{ name, summary: stack.message, lastOutput: stack.failure?.lastOutput, urgency }] : [];
  const facts = stack.startedAt
    ? [
        ['By', stack.author],
        ['Began', ago(stack.startedAt, wallNow())],
        ['Ended', ago(stack.endedAt, wallNow())],
      ]
    : [['By', "one of Docker's clients"]];
  const order = steps.map((it) => [it.name, it.dependsOn && `after ${joined(it.dependsOn)}`]);
  return html`
    <${Head} trail=${html`<a href="#/">Stacks</a> / ${name}`} title=${headingOf(stack, own)} sub="${tasksRunning(good, desired)}.">
      ${stack.canRollBack && html`<${Button} action=${{ kind: 'ROLL_BACK_STACK', target: name }} />`}
    <//>
    <div class="columns">
      <div>
        <${Troubles} explanations=${troubles} of=${name} />
        <${Group} title="Services" note="in the order in which they are rolled out">
          <ol class="sheet">
            ${steps.map((step, at) => html`<${Step} key=${step.name} step=${step} service=${own.find((it) => it.name === step.name)} place=${at + 1} />`)}
          </ol>
        <//>
        <${Logs} whose=${{ stack: name }} tasks=${desired} />
      </div>
      <div>
        <${Group} title="Last deployment"><${Facts} facts=${facts} sheet /><//>
        ${order.some(([, after]) => after) && html`<${Group} title="Who waits for whom"><${Facts} facts=${order} sheet /><//>`}
        <${Legend} />
      </div>
    </div>`;
}
