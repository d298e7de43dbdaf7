// Buffers the latest log lines of many tasks, with each task's position for resuming on another manager.
/** @import * as v1 from 'mure/v1' */
import { decodeBase64 } from './api.js';

const MAX_LINES = 2000;
// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern exists to strip terminal control sequences
const CONTROL_SEQUENCES = /\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)|[\x00-\x08\x0a-\x1f\x7f]/g;

/** @typedef {{key: number, source: string, text: string, at?: string, isError?: boolean}} Line */

export class LogBuffer {
  /** @type {Line[]} */
  lines = [];
  /** @type {Map<string, {name: string, decoder: TextDecoder, position?: v1.LogPositionJson}>} */
  #tasks = new Map();
  #nextKey = 0;

  /** @returns {v1.ReadLogJson[]} */
  received() {
    return [...this.#tasks].flatMap(([taskId, { position }]) => (position ? [{ taskId, position }] : []));
  }

  /** @param {v1.ReadLogsResponseJson} message */
  append({ source, log, trouble }) {
    if (source?.taskId && !this.#tasks.has(source.taskId)) {
      const name = `${source.serviceName}${source.slot ? `.${source.slot}` : ''}@${source.nodeName}`;
      this.#tasks.set(source.taskId, { name, decoder: new TextDecoder() });
    }
    if (trouble) this.lines.push({ key: this.#nextKey++, source: 'mure', text: trouble, isError: true });
    const task = this.#tasks.get(log?.taskId ?? '');
    if (!task) return;
    for (const { at, number, text: encoded } of log?.log?.lines ?? []) {
      const text = task.decoder.decode(decodeBase64(encoded), { stream: true }).replace(CONTROL_SEQUENCES, '');
      this.lines.push({ key: this.#nextKey++, source: task.name, text, at });
      task.position = { at, number };
    }
    task.position = log?.log?.caughtUp ?? task.position;
    this.lines.splice(0, this.lines.length - MAX_LINES);
  }
}
