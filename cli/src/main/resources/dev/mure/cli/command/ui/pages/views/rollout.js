// Slots in the order in which they are taken, the gates between them, and below a line for each lane.
/** @import * as v1 from 'mure/v1' */
import { stateNow, useTick } from '../cluster/clock.js';
import { cellWords, kindOf, Legend, MOST_CELLS, Shares, totalOf } from '../parts/cells.js';
import { Panel, Wait } from '../parts/panels.js';
import { html } from '../preact.js';
import { about, joined, number, pace, plain, span } from '../words.js';

const MOST_LANES = 8;
const MOST_WAITS = 6;

/** @param {{slot?: number, node?: string, cell?: v1.CellJson, filled?: number}} props */
const Tile = ({ slot, node, cell, filled = 0 }) => html`
  <li class="tile ${kindOf(cell)}" style=${{ '--filled': `${Math.round(100 * filled)}%` }} title=${joined([node, cellWords(cell)], ': ')}>
    <b>${slot}</b><span>${node}</span><span class="unseen">${cellWords(cell)}</span>
  </li>`;

/** @param {{cells: v1.CellsJson}} props */
const AllSlots = ({ cells }) => html`<${Shares} cells=${cells} big /><${Legend} cells=${cells} />`;

/** While nothing is rolled out. @param {{tasks: v1.TaskViewJson[], cells?: v1.CellsJson}} props */
export const Slots = ({ tasks, cells = {} }) => html`
  <${Panel} title="Slots">
    ${
      tasks.length > MOST_CELLS
        ? html`<${AllSlots} cells=${cells} />`
        : html`<ol class="tiles">${tasks.map(({ task, nodeName, cell }) => html`<${Tile} key=${task?.slot} slot=${task?.slot} node=${nodeName} cell=${cell} />`)}</ol>`
    }
  <//>`;

/** How much of its min-healthy time a slot has behind it. @param {v1.CourseSlotJson} slot @param {number} now */
function filledOf(slot, now) {
  const [from, to] = [Number(slot.runningClockMillis ?? 0), Number(slot.goodClockMillis ?? 0)];
  return from && to > from ? Math.max(0, Math.min(1, (now - from) / (to - from))) : 0;
}

/** @param {{slots: v1.CourseSlotJson[], now: number, paused: boolean, toTheEnd: boolean}} props */
function Lanes({ slots, now, paused, toTheEnd }) {
  const pieces = slots
    .filter((slot) => slot.lane && slot.lane <= MOST_LANES && slot.beginClockMillis)
    .map((slot) => {
      const begin = Number(slot.beginClockMillis);
      const end = Math.max(begin, Number(slot.endClockMillis ?? 0), slot.phase === 'IN_WORK' ? now : 0);
      return { slot, begin, end, rest: Number(slot.restUntilClockMillis ?? 0) };
    });
  if (!pieces.length) return null;
  const first = Math.min(...pieces.map((piece) => piece.begin));
  const last = Math.max(first + 1, paused ? 0 : now, ...pieces.map((piece) => Math.max(piece.end, paused ? 0 : piece.rest)));
  /** @param {number} from @param {number} to */
  const place = (from, to) => ({
    left: `${(100 * (from - first)) / (last - first)}%`,
    width: `${(100 * (Math.min(to, last) - from)) / (last - first)}%`,
  });
  const lanes = [...new Set(pieces.map((piece) => piece.slot.lane ?? 0))].sort((one, other) => one - other);
  const ending = last - now < 1000 ? 'now' : `${toTheEnd ? 'done ' : ''}in ${about(last - now)}`;
  return html`
    <div class="lanes" role="img" aria-label="When each slot was in work, and is expected to be">
      ${lanes.map(
        (lane) => html`
          <span>lane ${lane}</span>
          <div class="lane">
            ${pieces
              .filter((piece) => piece.slot.lane === lane)
              .map(
                ({ slot, begin, end, rest }) => html`
                ${rest > end && slot.phase !== 'AHEAD' && html`<i class="rest" style=${place(end, rest)} />`}
                <b class=${plain(slot.phase)} style=${place(begin, end)}><span>${slot.slot}</span></b>`,
              )}
            ${!paused && html`<i class="now" style=${{ left: place(now, now).left }} />`}
          </div>`,
      )}
      <p><span>${paused ? `first ${span(last - first)}` : `${span(now - first)} ago`}</span><span>${paused ? 'then it paused' : ending}</span></p>
    </div>`;
}

/** @param {{view: v1.RolloutViewJson, course: v1.RolloutCourseJson, cells?: v1.CellsJson}} props */
export function Rollout({ view: { rollout = {}, waits = [] }, course, cells = {} }) {
  useTick(250);
  const now = stateNow();
  const { slots: all = [], gates = [], slotsBefore = 0, slotsAfter = 0 } = course;
  // Of many only those around the ones in work.
  const open = all.findIndex((slot) => slot.phase !== 'GOOD');
  const from = Math.max(0, Math.min(all.length - MOST_CELLS, (open < 0 ? all.length : open) - 4));
  const slots = all.slice(from, from + MOST_CELLS);
  const [before, after] = [slotsBefore + from, slotsAfter + all.length - from - slots.length];
  // The time that a gate waited for somebody would squeeze all else.
  const passed = Math.max(0, ...gates.filter((gate) => gate.state === 'PASSED').map((gate) => (gate.afterSlots ?? 0) - before));
  const timed = slots.slice(passed).some((slot) => slot.beginClockMillis) ? slots.slice(passed) : slots;
  return html`
    <${Panel} title="Rollout" note="revision ${rollout.fromRevision} → ${rollout.toRevision}" tools=${pace(rollout.policy ?? {})}>
      ${totalOf(cells) > MOST_CELLS && html`<${AllSlots} cells=${cells} />`}
      <ol class="tiles">
        ${before > 0 && html`<li class="gate">${number(before)}<br />before</li>`}
        ${slots.map(
          (slot, at) => html`
            <${Tile} key=${slot.slot} slot=${slot.slot} node=${slot.nodeName} cell=${slot.cell} filled=${filledOf(slot, now)} />
            ${gates
              .filter((gate) => gate.afterSlots === before + at + 1)
              .map(
                (gate) =>
                  html`<li class="gate ${plain(gate.state)}"><i />${plain(gate.kind, 'PAUSE_CAUSE_')}<br />${plain(gate.state)}</li>`,
              )}`,
        )}
        ${after > 0 && html`<li class="gate">${number(after)}<br />after</li>`}
      </ol>
      <${Lanes} slots=${timed} now=${now} paused=${Boolean(rollout.pauseCause)} toTheEnd=${!after && Boolean(slots.at(-1)?.endClockMillis)} />
      <ul class="soft waits">${waits
        .filter((wait) => wait.gate !== 'PAUSE')
        .slice(0, MOST_WAITS)
        .map((wait) => html`<li><${Wait} wait=${wait} /></li>`)}</ul>
    <//>`;
}
