// The rollout panel: slots in update order, the gates between them, and a timeline for each lane.
/** @import * as v1 from 'mure/v1' */
import { stateNow, useTick } from '../cluster/clock.js';
import { cellKind, cellLabel, Legend, MAX_CELLS, StackedBar, totalCells } from '../components/cells.js';
import { Panel, Wait } from '../components/panels.js';
import { enumLabel, formatDuration, formatEstimate, formatNumber, formatUpdatePolicy, joinNonEmpty } from '../format.js';
import { html } from '../preact.js';
import { ShareStages, Verdict } from './shares.js';

const MAX_LANES = 8;
const MAX_WAITS = 6;

/** @param {{slot?: number, node?: string, cell?: v1.CellJson, filled?: number}} props */
const Tile = ({ slot, node, cell, filled = 0 }) => html`
  <li class="tile ${cellKind(cell)}" style=${{ '--filled': `${Math.round(100 * filled)}%` }} title=${joinNonEmpty([node, cellLabel(cell)], ': ')}>
    <b>${slot}</b><span>${node}</span><span class="visually-hidden">${cellLabel(cell)}</span>
  </li>`;

/** @param {{cells: v1.CellsJson}} props */
const SlotSummary = ({ cells }) => html`<${StackedBar} cells=${cells} big /><${Legend} cells=${cells} />`;

/** Shown while no rollout is in progress. @param {{tasks: v1.TaskViewJson[], cells?: v1.CellsJson}} props */
export const Slots = ({ tasks, cells = {} }) => html`
  <${Panel} title="Slots">
    ${
      tasks.length > MAX_CELLS
        ? html`<${SlotSummary} cells=${cells} />`
        : html`<ol class="tiles">${tasks.map(({ task, nodeName, cell }) => html`<${Tile} key=${task?.slot} slot=${task?.slot} node=${nodeName} cell=${cell} />`)}</ol>`
    }
  <//>`;

/** Returns the elapsed fraction of a slot's min-healthy time. @param {v1.CourseSlotJson} slot @param {number} now */
function minHealthyProgress(slot, now) {
  const [from, to] = [Number(slot.runningClockMillis ?? 0), Number(slot.goodClockMillis ?? 0)];
  return from && to > from ? Math.max(0, Math.min(1, (now - from) / (to - from))) : 0;
}

/** @param {{slots: v1.CourseSlotJson[], now: number, paused: boolean, includesLastSlot: boolean}} props */
function Lanes({ slots, now, paused, includesLastSlot }) {
  const segments = slots
    .filter((slot) => slot.lane && slot.lane <= MAX_LANES && slot.beginClockMillis)
    .map((slot) => {
      const begin = Number(slot.beginClockMillis);
      const end = Math.max(begin, Number(slot.endClockMillis ?? 0), slot.phase === 'IN_WORK' ? now : 0);
      return { slot, begin, end, delayEnd: Number(slot.restUntilClockMillis ?? 0) };
    });
  if (!segments.length) return null;
  const first = Math.min(...segments.map((segment) => segment.begin));
  const last = Math.max(first + 1, paused ? 0 : now, ...segments.map((segment) => Math.max(segment.end, paused ? 0 : segment.delayEnd)));
  /** @param {number} from @param {number} to */
  const position = (from, to) => ({
    left: `${(100 * (from - first)) / (last - first)}%`,
    width: `${(100 * (Math.min(to, last) - from)) / (last - first)}%`,
  });
  const lanes = [...new Set(segments.map((segment) => segment.slot.lane ?? 0))].sort((a, b) => a - b);
  const endLabel = last - now < 1000 ? 'now' : `${includesLastSlot ? 'done ' : ''}in ${formatEstimate(last - now)}`;
  return html`
    <div class="lanes" role="img" aria-label="Actual and expected update time of each slot">
      ${lanes.map(
        (lane) => html`
          <span>lane ${lane}</span>
          <div class="lane">
            ${segments
              .filter((segment) => segment.slot.lane === lane)
              .map(
                ({ slot, begin, end, delayEnd }) => html`
                ${delayEnd > end && slot.phase !== 'AHEAD' && html`<i class="delay" style=${position(end, delayEnd)} />`}
                <b class=${enumLabel(slot.phase)} style=${position(begin, end)}><span>${slot.slot}</span></b>`,
              )}
            ${!paused && html`<i class="now" style=${{ left: position(now, now).left }} />`}
          </div>`,
      )}
      <p><span>${paused ? `first ${formatDuration(last - first)}` : `${formatDuration(now - first)} ago`}</span><span>${paused ? 'then it paused' : endLabel}</span></p>
    </div>`;
}

/** @param {{view: v1.RolloutViewJson, course: v1.RolloutCourseJson, cells?: v1.CellsJson}} props */
export function Rollout({ view: { rollout = {}, waits = [] }, course, cells = {} }) {
  useTick(250);
  const now = stateNow();
  const { slots: allSlots = [], gates = [], slotsBefore = 0, slotsAfter = 0 } = course;
  // With many slots, show only a window around those being updated.
  const firstPending = allSlots.findIndex((slot) => slot.phase !== 'GOOD');
  const from = Math.max(0, Math.min(allSlots.length - MAX_CELLS, (firstPending < 0 ? allSlots.length : firstPending) - 4));
  const slots = allSlots.slice(from, from + MAX_CELLS);
  const [before, after] = [slotsBefore + from, slotsAfter + allSlots.length - from - slots.length];
  // Start the timeline after the last passed gate: the time spent waiting there would compress everything else.
  const passed = Math.max(0, ...gates.filter((gate) => gate.state === 'PASSED').map((gate) => (gate.afterSlots ?? 0) - before));
  const timelineSlots = slots.slice(passed).some((slot) => slot.beginClockMillis) ? slots.slice(passed) : slots;
  return html`
    <${Panel} title="Rollout" note="revision ${rollout.fromRevision} → ${rollout.toRevision}" toolbar=${formatUpdatePolicy(rollout.policy ?? {})}>
      <${ShareStages} rollout=${rollout} />
      <${Verdict} verdict=${rollout.verdict} />
      ${totalCells(cells) > MAX_CELLS && html`<${SlotSummary} cells=${cells} />`}
      <ol class="tiles">
        ${before > 0 && html`<li class="gate">${formatNumber(before)}<br />before</li>`}
        ${slots.map(
          (slot, index) => html`
            <${Tile} key=${slot.slot} slot=${slot.slot} node=${slot.nodeName} cell=${slot.cell} filled=${minHealthyProgress(slot, now)} />
            ${gates
              .filter((gate) => gate.afterSlots === before + index + 1)
              .map(
                (gate) =>
                  html`<li class="gate ${enumLabel(gate.state)}"><i />${enumLabel(gate.kind, 'PAUSE_CAUSE_')}<br />${enumLabel(gate.state)}</li>`,
              )}`,
        )}
        ${after > 0 && html`<li class="gate">${formatNumber(after)}<br />after</li>`}
      </ol>
      <${Lanes} slots=${timelineSlots} now=${now} paused=${Boolean(rollout.pauseCause)} includesLastSlot=${!after && Boolean(slots.at(-1)?.endClockMillis)} />
      <ul class="muted waits">${waits
        .filter((wait) => wait.gate !== 'PAUSE')
        .slice(0, MAX_WAITS)
        .map((wait) => html`<li><${Wait} wait=${wait} /></li>`)}</ul>
    <//>`;
}
