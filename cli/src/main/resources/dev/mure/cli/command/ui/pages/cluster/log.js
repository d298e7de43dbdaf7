// The last lines of a log of many tasks, and the places from which it goes on at another manager.
/** @import * as v1 from 'mure/v1' */
import { bytesOf } from './api.js';

const KEPT_LINES = 2000;
// biome-ignore lint/suspicious/noControlCharactersInRegex: what programs say to terminals is what is taken out
const FOR_TERMINALS = /\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)|[\x00-\x08\x0a-\x1f\x7f]/g;

/** @typedef {{key: number, source: string, text: string, at?: string, trouble?: boolean}} Line */

export class Log {
  /** @type {Line[]} */
  lines = [];
  /** @type {Map<string, {name: string, decoder: TextDecoder, position?: v1.LogPositionJson}>} */
  #tasks = new Map();
  #count = 0;

  /** @returns {v1.ReadLogJson[]} */
  received() {
    return [...this.#tasks].flatMap(([taskId, { position }]) => (position ? [{ taskId, position }] : []));
  }

  /** @param {v1.ReadLogsResponseJson} message */
  take({ source, log, trouble }) {
    if (source?.taskId && !this.#tasks.has(source.taskId)) {
      const name = `${source.serviceName}${source.slot ? `.${source.slot}` : ''}@${source.nodeName}`;
      this.#tasks.set(source.taskId, { name, decoder: new TextDecoder() });
    }
    if (trouble) this.lines.push({ key: this.#count++, source: 'mure', text: trouble, trouble: true });
    const task = this.#tasks.get(log?.taskId ?? '');
    if (!task) return;
    for (const { at, number, text: piece } of log?.log?.lines ?? []) {
      const text = task.decoder.decode(bytesOf(piece), { stream: true }).replace(FOR_TERMINALS, '');
      this.lines.push({ key: this.#count++, source: task.name, text, at });
      task.position = { at, number };
    }
    task.position = log?.log?.caughtUp ?? task.position;
    this.lines.splice(0, this.lines.length - KEPT_LINES);
  }
}
