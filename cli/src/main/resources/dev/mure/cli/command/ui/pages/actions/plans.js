// Renders the leader's dry-run plans in a dialog.
/** @import * as v1 from 'mure/v1' */
import { Changes, DetailList, Release } from '../components/panels.js';
import { describeStoppedServices, formatEstimate, formatNumber, joinNonEmpty, parseDuration, pluralize } from '../format.js';
import { html } from '../preact.js';

const MAX_SHOWN = 12;

/** @param {v1.PlannedWaveJson} wave */
const describeSlots = ({ slots = [] }) =>
  slots.length > 4 ? pluralize(slots.length, 'slot') : slots.map(({ slot, primary }) => (primary ? `${slot} (primary)` : slot)).join(' + ');

/** @param {v1.RemovedSlotsJson} slots the removed or the replaced slots */
function listSlots({ numbers = [], nodeNames = [], count = 0, atOnce, cause, includesPrimary }) {
  const shown = (nodeNames.length > 0 ? nodeNames : numbers).slice(0, MAX_SHOWN);
  const more = count > shown.length ? ` and ${formatNumber(count - shown.length)} more` : '';
  const noun = nodeNames.length > 0 ? (count === 1 ? 'The task on' : 'The tasks on') : count === 1 ? 'Slot' : 'Slots';
  const notes = [
    cause === 'STOP_CAUSE_SCALE_DOWN' && 'scale-down',
    cause === 'STOP_CAUSE_PLACEMENT' && 'excluded by the placement',
    atOnce && `${atOnce} at a time`,
    includesPrimary && 'includes the primary',
  ].filter(Boolean);
  return `${noun} ${shown.join(', ')}${more}${notes.length > 0 ? ` (${notes.join(', ')})` : ''}`;
}

/** @param {{step: v1.StackChangeJson}} props */
function StackStep({ step: { kind, name, effect, reason, image, replicas, differences = [], replacedSlots, removedSlots } }) {
  const details = [
    image && `image: ${image}`,
    replicas !== undefined && `replicas: ${replicas}`,
    ...differences.map((line) => line.replace(' -> ', ' → ')),
    replacedSlots && `replaces: ${listSlots(replacedSlots).toLowerCase()}`,
    removedSlots && `removes: ${listSlots(removedSlots).toLowerCase()}`,
  ].filter(Boolean);
  const summary = effect && effect !== 'UNCHANGED' ? (reason ?? effect.toLowerCase()) : `${reason} (no change)`;
  return html`
    <li>
      ${kind === 'service' ? name : `volume ${name}`}: ${summary}
      ${details.length > 0 && html`<ul class="changes">${details.map((line) => html`<li>${line}</li>`)}</ul>`}
    </li>`;
}

/** Lists what happens to each service of a stack. @param {{steps?: v1.StackChangeJson[]}} props */
export const StackSteps = ({ steps }) => html`<ul class="steps">${steps?.map((step) => html`<${StackStep} step=${step} />`)}</ul>`;

/** @param {{planned: v1.PlannedStackContinuationJson}} props */
const StackContinuation = ({ planned: { stack, steps } }) => html`
  <div>
    <p>Then the stack ${stack} continues with:</p>
    <${StackSteps} steps=${steps} />
  </div>`;

/** @param {v1.PlannedWaveJson} wave */
const describePause = ({ pause, pauseEndsByItself }) => `then it waits${pauseEndsByItself ? '' : ' for you'} (${pause})`;

/** @param {{planned: v1.PlannedStackRollbackJson}} props */
const StackRollback = ({ planned: { stack, steps, warnings } }) => html`
  <div>
    <p>Then the whole deployment of ${stack} is rolled back, which takes longer:</p>
    <${StackSteps} steps=${steps} />
  </div>
  ${warnings?.map((line) => html`<p class="problem waits">${line}</p>`)}`;

/** @param {{plan: v1.PlanUpdateResponseJson}} props */
export function RolloutPlan({ plan }) {
  if (plan.effect === 'UNCHANGED') return html`<p class="muted">Nothing would change.</p>`;
  const waves = plan.waves ?? [];
  const continues = plan.effect === 'RESUMED';
  const release = continues ? plan.resultingRelease : plan.release?.after;
  const hiddenSlots = waves.slice(MAX_SHOWN).reduce((sum, wave) => sum + (wave.slots?.length ?? 0), plan.slotsLeftOut ?? 0);
  const pauseNote =
    waves.some((wave) => wave.pause && wave.pause !== 'step' && !wave.pauseEndsByItself) && 'plus the time spent waiting for you';
  const details = [
    ['Removes', plan.removedSlots && listSlots(plan.removedSlots)],
    ['Runs again', plan.rerunSlots && listSlots(plan.rerunSlots)],
    ['Duration', waves.length > 0 && plan.estimate && joinNonEmpty([formatEstimate(parseDuration(plan.estimate)), pauseNote])],
    ['Extra tasks', plan.peakExtraTasks && `${formatNumber(plan.peakExtraTasks)} at the peak`],
    ['Deferred', (continues || waves.length > 0) && plan.slotsStaying && pluralize(plan.slotsStaying, 'slot')],
  ];
  return html`
    ${continues && plan.image && html`<p>The release is revision ${plan.revision}, <code>${plan.image}</code>.</p>`}
    ${(release?.pushed || release?.message) && html`<div><${Release} release=${release} /></div>`}
    <${Changes} changes=${plan.changes} />
    ${
      waves.length > 0 &&
      html`
        <div>
          <p class="muted">In this order:</p>
          <ol class="waves">
            ${waves.slice(0, MAX_SHOWN).map((wave) => html`<li>${describeSlots(wave)}</li>${wave.pause && html`<li class="pause">${describePause(wave)}</li>`}`)}
            ${hiddenSlots > 0 && html`<li class="more">and ${formatNumber(hiddenSlots)} more</li>`}
          </ol>
        </div>`
    }
    <${DetailList} details=${details} />
    ${plan.stackRollback && html`<${StackRollback} planned=${plan.stackRollback} />`}
    ${plan.stackContinuation && html`<${StackContinuation} planned=${plan.stackContinuation} />`}
    ${plan.blockers?.slice(0, MAX_SHOWN).map((line) => html`<p class="problem broken">${line}</p>`)}
    ${plan.warnings?.map((line) => html`<p class="problem waits">${line}</p>`)}`;
}

/** @param {{plan: v1.PlanNodeUpdateResponseJson}} props */
export function DrainPlan({ plan: { tasks = [], estimate, risks = [] } }) {
  /** @param {v1.PlannedDeparture_FateJson | undefined} fate */
  const withFate = (fate) => tasks.filter((task) => task.fate === fate);
  /** @param {v1.PlannedDepartureJson[]} departures */
  const names = (departures) =>
    joinNonEmpty([...departures.slice(0, 6).map((task) => task.name), departures.length > 6 && `${departures.length - 6} more`]);
  const moving = withFate('MOVES');
  const nodes = [...new Set(moving.map((task) => task.toNodeName))];
  const details = [
    ...nodes.slice(0, 6).map((node) => [`To ${node}`, names(moving.filter((task) => task.toNodeName === node))]),
    ['Elsewhere', names(moving.filter((task) => nodes.indexOf(task.toNodeName) >= 6))],
    ['Stopped permanently', names(withFate('ENDS'))],
    ['Jobs that finish first', names(withFate('FINISHES'))],
    ['Unknown', names(withFate(undefined))],
    ['Duration', tasks.length > 0 && estimate && formatEstimate(parseDuration(estimate))],
  ];
  const blocked = [...withFate('STRANDED'), ...withFate('STAYS')];
  const stopped = describeStoppedServices(tasks);
  return html`
    <p>The node accepts no new tasks${tasks.length ? `, and ${pluralize(tasks.length, 'task has', 'tasks have')} to leave` : '. It has no tasks to move'}.</p>
    ${stopped && html`<p class="problem broken">${stopped}</p>`}
    ${risks.map((risk) => html`<p class="problem waits">Warning: ${risk}.</p>`)}
    <${DetailList} details=${details} />
    ${blocked
      .slice(0, MAX_SHOWN)
      .map(({ fate, name, reason = '' }) =>
        fate === 'STAYS'
          ? html`<p class="problem waits">${name} stays there: ${reason}</p>`
          : html`<p class="problem broken">${name} stops and cannot be rescheduled. After the drain, it would report: ${reason}</p>`,
      )}
    ${blocked.length > MAX_SHOWN && html`<p class="muted">and ${formatNumber(blocked.length - MAX_SHOWN)} more like these</p>`}`;
}
