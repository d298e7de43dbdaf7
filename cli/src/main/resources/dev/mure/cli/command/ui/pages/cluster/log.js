// Buffers the latest log lines of many tasks in time order, with each task's position for resuming on another manager.
/** @import * as v1 from 'mure/v1' */
import { formatNumber } from '../format.js';
import { decodeBase64 } from './api.js';

const MAX_LINES = 2000;
const MAX_NOTES = 20;
/** The browser holds a download in memory. */
export const MAX_FILE_LINES = 100_000;
// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern exists to strip terminal control sequences
const CONTROL_SEQUENCES = /\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)|[\x00-\x08\x0a-\x1f\x7f]/g;

/** @typedef {{key: number, order: string, source: string, text: string, taskId?: string, at?: string, isError?: boolean}} Line */

/** Pads the fraction, which has 0 to 9 digits, so that timestamps compare as text. @param {string} timestamp */
const sortable = (timestamp) => timestamp.slice(0, 19) + timestamp.slice(20, -1).padEnd(9, '0');

export class LogBuffer {
  /** @type {Line[]} */
  lines = [];
  /** @type {Map<string, {name: string, decoder: TextDecoder, order: string, position?: v1.LogPositionJson}>} */
  #tasks = new Map();
  /** @type {Map<string, Line>} */
  #notes = new Map();
  #nextKey = 0;

  /** Returns the lines of a search, and last the notes on what is missing, so that no number of lines hides them. */
  results() {
    return [...this.lines.filter((line) => !line.isError), ...this.#notes.values()];
  }

  /** @returns {v1.ReadLogJson[]} */
  received() {
    return [...this.#tasks].flatMap(([taskId, { position }]) => (position ? [{ taskId, position }] : []));
  }

  /** @param {v1.ReadLogsResponseJson} message */
  append(message) {
    for (const line of this.decode(message)) {
      this.lines.splice(this.lines.findLastIndex((other) => other.order <= line.order) + 1, 0, line);
    }
    this.lines.splice(0, this.lines.length - MAX_LINES);
  }

  /** Returns the task output in a message, without buffering it. @param {v1.ReadLogsResponseJson} message */
  decode({ source, log, trouble }) {
    if (source?.taskId && !this.#tasks.has(source.taskId)) {
      const name = `${source.serviceName}${source.slot ? `.${source.slot}` : ''}@${source.nodeName}`;
      this.#tasks.set(source.taskId, { name, decoder: new TextDecoder(), order: '' });
    }
    if (trouble) {
      const note = { key: this.#nextKey++, order: this.lines.at(-1)?.order ?? '', source: 'mure', text: trouble, isError: true };
      this.lines.push(note);
      if (this.#notes.size < MAX_NOTES) this.#notes.set(trouble, note);
    }
    const task = this.#tasks.get(log?.taskId ?? '');
    /** @type {Line[]} */
    const lines = [];
    if (!task) return lines;
    for (const { at, number, text: encoded } of log?.log?.lines ?? []) {
      const text = task.decoder.decode(decodeBase64(encoded), { stream: true }).replace(CONTROL_SEQUENCES, '');
      // A task's own lines keep their order, even if its node's clock was set back.
      const order = sortable(at ?? '');
      if (order > task.order) task.order = order;
      lines.push({ key: this.#nextKey++, order: task.order, source: task.name, text, taskId: log?.taskId, at });
      task.position = { at, number };
    }
    task.position = log?.log?.caughtUp ?? task.position;
    return lines;
  }
}

/**
 * Reads a log to its end, and returns the lines of a text file: the output in time order, then the notes on what is missing.
 * @param {AsyncIterable<v1.ReadLogsResponseJson> | v1.ReadLogsResponseJson[]} messages @param {(line: Line) => boolean} isWanted
 */
export async function logFile(messages, isWanted, limit = MAX_FILE_LINES) {
  const log = new LogBuffer();
  /** @param {Line[]} all */
  const newest = (all) => all.sort((a, b) => Number(a.order > b.order) - Number(a.order < b.order)).slice(-limit);
  /** @type {Line[]} */
  let lines = [];
  for await (const message of messages) {
    for (const line of log.decode(message).filter(isWanted)) lines.push(line);
    if (lines.length > 2 * limit) lines = newest(lines);
  }
  if (lines.length >= limit) log.append({ trouble: `a download has at most the last ${formatNumber(limit)} lines` });
  return [...newest(lines), ...log.results()].map(({ at, source, text }) => `${at ? `${at} ` : ''}${source} | ${text}\n`);
}

/**
 * Returns the period of a job's run. Saved logs outlast the tasks that could identify the run, so its log is selected by time.
 * @param {v1.ScheduledRunJson[]} runs oldest first @param {string | undefined} number
 */
export function runRange(runs, number) {
  const index = runs.findIndex((run) => (run.number ?? '0') === number);
  return index < 0 ? undefined : { number, since: runs[index]?.startedAt, until: runs[index + 1]?.startedAt };
}
