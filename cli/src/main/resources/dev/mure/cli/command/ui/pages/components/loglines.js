// The parts that all views of a log share: its rows, and the download.
/** @import { Line } from '../cluster/log.js' */
import { toCallError } from '../cluster/api.js';
import { labelsOf } from '../cluster/log.js';
import { logFile } from '../cluster/logfile.js';
import { formatTime } from '../format.js';
import { html, useEffect, useRef, useState } from '../preact.js';

const MAX_SOURCE_LENGTH = 28;

/** Keeps the end of a long task name, because the tasks of a stack begin alike. @param {string} source */
const shortSource = (source) => (source.length > MAX_SOURCE_LENGTH ? `…${source.slice(1 - MAX_SOURCE_LENGTH)}` : source);

/** @param {{lines: Line[], showTimes: boolean, marked?: Line, onContext?: (line: Line) => void}} props */
export function LogRows({ lines, showTimes, marked, onContext }) {
  const labels = labelsOf(lines);
  const width = `${Math.min(MAX_SOURCE_LENGTH, Math.max(0, ...[...labels.values()].map((label) => label.length)))}ch`;
  return lines.map(
    (line) => html`
      <div key=${line.key} class=${line.isError ? 'note' : ''} aria-current=${line === marked ? 'true' : undefined}>
        ${showTimes && html`<time title=${line.at && new Date(line.at).toLocaleString()}>${line.at && formatTime(line.at)}</time>`}<span class="source" style=${{ width }} title=${line.taskId && `${line.source}, task ${line.taskId}`}>${shortSource(labels.get(line.taskId) ?? '')}</span><span>${line.text}</span>
        ${onContext && line.at && html`<button class="quiet" onClick=${() => onContext(line)}>Context</button>`}
      </div>`,
  );
}

/** @param {{fileName: string, read: (signal: AbortSignal) => Parameters<typeof logFile>[0]}} props */
export function DownloadButton({ fileName, read }) {
  const [state, setState] = useState(/** @type {{busy?: boolean, error?: string}} */ ({}));
  const controller = useRef(new AbortController()).current;
  useEffect(() => () => controller.abort(), []);
  async function download() {
    if (state.busy) return;
    setState({ busy: true });
    try {
      const { file, isEmpty, notes } = await logFile(read(controller.signal));
      if (isEmpty && notes.length) {
        setState({ error: `The download failed: ${notes[0]}` });
        return;
      }
      const href = URL.createObjectURL(file);
      Object.assign(document.createElement('a'), { href, download: fileName }).click();
      URL.revokeObjectURL(href);
      setState({ error: notes[0] && `The download is incomplete: ${notes[0]}` });
    } catch (cause) {
      setState({ error: `The download failed: ${toCallError(cause).message}` });
    }
  }
  return html`
    ${state.error && html`<span class="error" role="alert">${state.error}</span>`}
    <button class="quiet" onClick=${download}>${state.busy ? 'Downloading …' : 'Download'}</button>`;
}
