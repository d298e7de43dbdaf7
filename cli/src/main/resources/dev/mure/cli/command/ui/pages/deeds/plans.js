// What the leader foresees, as it is shown in a dialog.
/** @import * as v1 from 'mure/v1' */
import { Changes, Facts } from '../parts/panels.js';
import { html } from '../preact.js';
import { about, counted, joined, millis, number } from '../words.js';

const SHOWN = 12;

/** @param {v1.PlannedWaveJson} wave */
const slotsOf = ({ slots = [] }) => (slots.length > 4 ? counted(slots.length, 'slot') : slots.map((it) => it.slot).join(' + '));

/** @param {{plan: v1.PlanUpdateResponseJson}} props */
export function RolloutPlan({ plan }) {
  if (plan.effect === 'UNCHANGED') return html`<p class="soft">Nothing would change.</p>`;
  const waves = plan.waves ?? [];
  const more = waves.slice(SHOWN).reduce((sum, wave) => sum + (wave.slots?.length ?? 0), plan.slotsLeftOut ?? 0);
  const waits = waves.some((wave) => wave.pause && wave.pause !== 'step') && 'and as long as it waits for you';
  const facts = [
    ['Takes', waves.length > 0 && plan.estimate && joined([about(millis(plan.estimate)), waits])],
    ['Tasks beside the usual', plan.peakExtraTasks && `${number(plan.peakExtraTasks)} at the peak`],
    ['Left for later', plan.slotsStaying && counted(plan.slotsStaying, 'slot')],
  ];
  return html`
    <${Changes} changes=${plan.changes} />
    ${
      waves.length > 0 &&
      html`
        <div>
          <p class="soft">In this order:</p>
          <ol class="waves">
            ${waves.slice(0, SHOWN).map((wave) => html`<li>${slotsOf(wave)}</li>${wave.pause && html`<li class="pause">then it waits for you (${wave.pause})</li>`}`)}
            ${more > 0 && html`<li class="more">and ${number(more)} more</li>`}
          </ol>
        </div>`
    }
    <${Facts} facts=${facts} />
    ${plan.blockers?.slice(0, SHOWN).map((line) => html`<p class="trouble broken">${line}</p>`)}
    ${plan.warnings?.map((line) => html`<p class="trouble waits">${line}</p>`)}`;
}

/** @param {{plan: v1.PlanNodeUpdateResponseJson}} props */
export function DrainPlan({ plan: { tasks = [], estimate } }) {
  /** @param {v1.PlannedDeparture_FateJson | undefined} fate */
  const those = (fate) => tasks.filter((task) => task.fate === fate);
  /** @param {v1.PlannedDepartureJson[]} some */
  const names = (some) => joined([...some.slice(0, 6).map((task) => task.name), some.length > 6 && `${some.length - 6} more`]);
  const moving = those('MOVES');
  const nodes = [...new Set(moving.map((task) => task.toNodeName))];
  const facts = [
    ...nodes.slice(0, 6).map((node) => [`To ${node}`, names(moving.filter((task) => task.toNodeName === node))]),
    ['Elsewhere', names(moving.filter((task) => nodes.indexOf(task.toNodeName) >= 6))],
    ['Stop for good', names(those('ENDS'))],
    ['Jobs that finish first', names(those('FINISHES'))],
    ['Not foreseen', names(those(undefined))],
    ['Takes', tasks.length > 0 && estimate && about(millis(estimate))],
  ];
  const held = [...those('STRANDED'), ...those('STAYS')];
  return html`
    <p>It takes no new tasks${tasks.length ? `, and ${counted(tasks.length, 'task has', 'tasks have')} to leave` : '. None is there'}.</p>
    <${Facts} facts=${facts} />
    ${held
      .slice(0, SHOWN)
      .map(({ fate, name, reason }) =>
        fate === 'STAYS'
          ? html`<p class="trouble waits">${name} stays there: ${reason}</p>`
          : html`<p class="trouble broken">${name} stops and finds no other node: ${reason}</p>`,
      )}
    ${held.length > SHOWN && html`<p class="soft">and ${number(held.length - SHOWN)} more like these</p>`}`;
}
