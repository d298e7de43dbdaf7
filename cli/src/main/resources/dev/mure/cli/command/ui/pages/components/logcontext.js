// The lines around a match in its task's log.
/** @import { ComponentChildren } from 'preact' */
/** @import { Context } from '../cluster/context.js' */
/** @import { Line } from '../cluster/log.js' */
import { toCallError } from '../cluster/api.js';
import { growContext, isSameLine, messagesOf, readContext, readerOf } from '../cluster/context.js';
import { LogBuffer } from '../cluster/log.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../preact.js';
import { DownloadButton, LogRows } from './loglines.js';
import { Panel } from './panels.js';

/** @typedef {{context?: Context, lines: Line[], busy?: boolean, error?: string}} State */

/** @param {Context} context */
function linesOf(context) {
  const log = new LogBuffer();
  return [...messagesOf(context).flatMap((message) => log.decode(message)), ...log.results()];
}

/**
 * @param {object} props
 * @param {{target?: string, stack?: string}} props.selector @param {Line} props.match @param {string} props.fileName
 * @param {boolean} props.showTimes @param {ComponentChildren} props.buttons
 */
export function LogContext({ selector, match, fileName, showTimes, buttons }) {
  const [state, setState] = useState(/** @type {State} */ ({ lines: [] }));
  const { context, lines, busy, error } = state;
  const controller = useRef(new AbortController()).current;
  const container = useRef(/** @type {HTMLElement | null} */ (null));
  /** Positions the view once a page is rendered. */
  const afterRender = useRef(/** @type {((view: HTMLElement) => void) | undefined} */ (undefined));

  /** @param {'earlier' | 'later'} [end] */
  async function load(end) {
    if (busy) return;
    setState({ ...state, busy: true, error: undefined });
    try {
      const read = readerOf(selector, controller.signal);
      const taskId = match.taskId ?? '';
      const next = await (context && end ? growContext(read, taskId, context, end) : readContext(read, taskId, match));
      const toEnd = (container.current?.scrollHeight ?? 0) - (container.current?.scrollTop ?? 0);
      afterRender.current = (view) => {
        const marked = view.querySelector('[aria-current]')?.getBoundingClientRect();
        if (!end && marked) view.scrollTop += marked.top - view.getBoundingClientRect().top - view.clientHeight / 3;
        if (end === 'earlier') view.scrollTop = view.scrollHeight - toEnd;
        view.focus({ preventScroll: true });
      };
      setState({ context: next, lines: linesOf(next) });
    } catch (cause) {
      setState({ ...state, error: toCallError(cause).message });
    }
  }
  useEffect(() => {
    void load();
    return () => controller.abort();
  }, []);
  useLayoutEffect(() => {
    if (container.current) afterRender.current?.(container.current);
    afterRender.current = undefined;
  }, [lines]);

  const marked = lines.find((line) => !line.isError && isSameLine(line, match));
  const toolbar = html`${buttons}${marked && context && html`<${DownloadButton} fileName=${fileName} read=${() => messagesOf(context)} />`}`;
  /** @param {string} label @param {'earlier' | 'later'} [end] */
  const button = (label, end) => html`<button class="quiet" onClick=${() => load(end)}>${label}</button>`;
  const problem = error ?? (marked && context?.notes[0]);
  return html`
    <${Panel} title="Logs" note="of ${match.source}, ${busy ? 'loading' : 'around the match'}" toolbar=${toolbar}>
      <div class="output log context" ref=${container} role="log" aria-live="off" aria-label="Lines" tabindex="0">
        ${marked && html`<div class="edge">${context?.hasEarlier ? button('Earlier lines', 'earlier') : !problem && 'The log begins here.'}</div>`}
        <${LogRows} lines=${marked ? lines.filter((line) => !line.isError) : lines} showTimes=${showTimes} marked=${marked} />
        ${marked && html`<div class="edge">${!context?.hasLater && !problem && 'No later lines so far.'}${button('Later lines', 'later')}</div>`}
        ${!marked && !busy && (context || error) && html`<div class="edge">${button('Try again')}</div>`}
      </div>
      ${problem && html`<p class="error" role="alert">${problem}</p>`}
    <//>`;
}
