// Task cells: each task is drawn as a small square whose style shows its state.
/** @import * as v1 from 'mure/v1' */

import { enumLabel, formatNumber, joinNonEmpty } from '../format.js';
import { html } from '../preact.js';

const LABELS = /** @type {const} */ ({
  runs: 'running',
  completed: 'completed',
  starting: 'starting',
  older: 'on an older revision',
  waiting: 'waiting for a node',
  failed: 'failed',
  lost: 'on a node that is down',
});

/** @typedef {keyof typeof LABELS} Kind */

const KINDS = /** @type {Kind[]} */ (Object.keys(LABELS));

/** Above this count, cells are drawn as a stacked bar. */
export const MAX_CELLS = 24;

/** @param {v1.CellJson | undefined} cell */
export const cellKind = (cell) => /** @type {Kind} */ (enumLabel(cell, 'CELL_'));

/** @param {v1.CellJson | undefined} cell */
export const cellLabel = (cell) => LABELS[cellKind(cell)] ?? 'terminated';

/** @param {v1.CellsJson} cells */
export const totalCells = (cells = {}) => KINDS.reduce((sum, kind) => sum + (cells[kind] ?? 0), 0);

/** Formats counts as "6 running, 2 starting". @param {v1.CellsJson} cells */
export const describeCells = (cells) =>
  joinNonEmpty(KINDS.map((kind) => cells[kind] && `${formatNumber(cells[kind])} ${LABELS[kind]}`)) || 'no tasks';

/** @param {v1.CellJson[]} each @returns {v1.CellsJson} */
export const countCells = (each) => ({
  ...Object.fromEntries(KINDS.map((kind) => [kind, each.filter((cell) => cellKind(cell) === kind).length])),
  each,
});

/** @param {{cell?: v1.CellJson}} props */
export const Cell = ({ cell }) => html`<i class="cell ${cellKind(cell) || 'ended'}" />`;

/** @param {{cells: v1.CellsJson, big?: boolean}} props */
export const StackedBar = ({ cells, big }) => html`
  <span class="stacked-bar ${big ? 'big' : ''}" role="img" aria-label=${describeCells(cells)} title=${describeCells(cells)}>
    ${KINDS.map((kind) => (cells[kind] && html`<i key=${kind} class="cell ${kind}" style=${{ flexGrow: cells[kind] }} />`) || null)}
  </span>`;

/** @param {{cells?: v1.CellsJson, limit?: number, showCount?: boolean}} props */
export function Cells({ cells = {}, limit = MAX_CELLS, showCount }) {
  const total = totalCells(cells);
  if (total > limit) {
    return html`<span class="many"><${StackedBar} cells=${cells} />${showCount && html`<span>${formatNumber(total)}</span>`}</span>`;
  }
  return html`
    <span class="cells" role="img" aria-label=${describeCells(cells)} title=${describeCells(cells)}>
      ${cells.each?.map((cell) => html`<${Cell} cell=${cell} />`)}
    </span>`;
}

/** @param {{cells?: v1.CellsJson}} props with `cells`, the legend includes counts */
export const Legend = ({ cells }) => html`
  <p class="legend">
    ${KINDS.filter((kind) => (cells ? cells[kind] : kind !== 'completed')).map((kind) => {
      const label = kind === 'lost' ? 'its node is down' : LABELS[kind];
      return html`<span><i class="cell ${kind}" />${cells ? describeCells({ [kind]: cells[kind] }) : label}</span>`;
    })}
  </p>`;
