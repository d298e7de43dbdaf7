// A task is a cell: everywhere the same small square, whose look is its state.
/** @import * as v1 from 'mure/v1' */
import { html } from '../preact.js';
import { counted, joined, number, plain } from '../words.js';

/** For each kind what one of them does, and what several do. */
const WORDS = /** @type {const} */ ({
  runs: ['runs', 'run'],
  completed: ['is done', 'are done'],
  starting: ['starting', 'starting'],
  older: ['runs an older revision', 'run an older revision'],
  waiting: ['waits for a node', 'wait for a node'],
  failed: ['failed', 'failed'],
  lost: ['on a node that is down', 'on a node that is down'],
});

/** @typedef {keyof typeof WORDS} Kind */

const KINDS = /** @type {Kind[]} */ (Object.keys(WORDS));

/** More of them become a bar of shares. */
export const MOST_CELLS = 24;

/** @param {v1.CellJson | undefined} cell */
export const kindOf = (cell) => /** @type {Kind} */ (plain(cell, 'CELL_'));

/** @param {v1.CellJson | undefined} cell */
export const cellWords = (cell) => WORDS[kindOf(cell)]?.[0] ?? 'has ended';

/** @param {v1.CellsJson} cells */
export const totalOf = (cells = {}) => KINDS.reduce((sum, kind) => sum + (cells[kind] ?? 0), 0);

/** "6 run, 2 starting" @param {v1.CellsJson} cells */
export const cellsInWords = (cells) =>
  joined(KINDS.map((kind) => cells[kind] && counted(cells[kind], WORDS[kind][0], WORDS[kind][1]))) || 'no tasks';

/** @param {v1.CellJson[]} each @returns {v1.CellsJson} */
export const cellsOf = (each) => ({
  ...Object.fromEntries(KINDS.map((kind) => [kind, each.filter((cell) => kindOf(cell) === kind).length])),
  each,
});

/** @param {{cell?: v1.CellJson}} props */
export const Cell = ({ cell }) => html`<i class="cell ${kindOf(cell) || 'ended'}" />`;

/** @param {{cells: v1.CellsJson, big?: boolean}} props */
export const Shares = ({ cells, big }) => html`
  <span class="shares ${big ? 'big' : ''}" role="img" aria-label=${cellsInWords(cells)} title=${cellsInWords(cells)}>
    ${KINDS.map((kind) => (cells[kind] && html`<i key=${kind} class="cell ${kind}" style=${{ flexGrow: cells[kind] }} />`) || null)}
  </span>`;

/** @param {{cells?: v1.CellsJson, most?: number, numbered?: boolean}} props */
export function Cells({ cells = {}, most = MOST_CELLS, numbered }) {
  const total = totalOf(cells);
  if (total > most) {
    return html`<span class="many"><${Shares} cells=${cells} />${numbered && html`<span>${number(total)}</span>`}</span>`;
  }
  return html`
    <span class="cells" role="img" aria-label=${cellsInWords(cells)} title=${cellsInWords(cells)}>
      ${cells.each?.map((cell) => html`<${Cell} cell=${cell} />`)}
    </span>`;
}

/** @param {{cells?: v1.CellsJson}} props with them it says how many there are */
export const Legend = ({ cells }) => html`
  <p class="legend">
    ${KINDS.filter((kind) => (cells ? cells[kind] : kind !== 'completed')).map((kind) => {
      const alone = kind === 'lost' ? 'its node is down' : WORDS[kind][0];
      return html`<span><i class="cell ${kind}" />${cells ? cellsInWords({ [kind]: cells[kind] }) : alone}</span>`;
    })}
  </p>`;
