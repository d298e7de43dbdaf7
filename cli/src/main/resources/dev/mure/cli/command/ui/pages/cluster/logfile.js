// Turns a log into a file with the bytes that `mure service logs --timestamps` prints.
/** @import * as v1 from 'mure/v1' */
import { formatNumber } from '../format.js';
import { decodeBase64 } from './api.js';
import { fullTimestamp } from './log.js';

/** The browser holds a download in memory. */
export const MAX_FILE_LINES = 100_000;
const SHORT_ID_LENGTH = 12;
const NEWLINE = 10;

/** @param {v1.LogSourceJson} source */
function prefixOf({ taskId = '', serviceName = '', slot = 0, slots = 0, nodeName = '' }) {
  const padding = ' '.repeat(Math.max(0, `${slots}`.length - `${slot}`.length));
  return `${serviceName}.${slot}.${taskId.slice(0, SHORT_ID_LENGTH)}@${nodeName}${padding}    | `;
}

/**
 * Reads a log to its end. The file has the output, and then the notes on what is missing.
 * @param {AsyncIterable<v1.ReadLogsResponseJson> | v1.ReadLogsResponseJson[]} messages
 */
export async function logFile(messages, limit = MAX_FILE_LINES) {
  /** @type {Map<string | undefined, string>} */
  const prefixes = new Map();
  /** @type {Set<string>} */
  const notes = new Set();
  /** @type {(v1.LogLineJson & {taskId?: string})[]} */
  let lines = [];
  for await (const { source, log, trouble } of messages) {
    if (source) prefixes.set(source.taskId, prefixOf(source));
    if (trouble) notes.add(trouble);
    for (const { at, text, errorOutput } of log?.log?.lines ?? []) lines.push({ taskId: log?.taskId, at, text, errorOutput });
    if (lines.length > 2 * limit) lines = lines.slice(-limit);
  }
  if (lines.length >= limit) notes.add(`a download has at most the last ${formatNumber(limit)} lines`);
  /** @type {BlobPart[]} */
  const parts = [];
  /** The task and stream whose line is unterminated, and may be continued. */
  let open = '';
  for (const { taskId, at, text, errorOutput } of lines.slice(-limit)) {
    const writer = `${taskId} ${errorOutput}`;
    if (writer !== open) parts.push(`${open && '\n'}${fullTimestamp(at)} ${prefixes.get(taskId) ?? ''}`);
    const bytes = decodeBase64(text);
    parts.push(bytes);
    open = bytes.at(-1) === NEWLINE ? '' : writer;
  }
  parts.push(open && '\n', ...[...notes].map((note) => `mure: ${note}\n`));
  return { file: new Blob(parts, { type: 'text/plain' }), isEmpty: !lines.length, notes: [...notes] };
}
