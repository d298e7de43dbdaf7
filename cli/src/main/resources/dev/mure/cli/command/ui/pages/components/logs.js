// The live log viewer.
/** @import { Line } from '../cluster/log.js' */

import { LogBuffer } from '../cluster/log.js';
import { subscribe } from '../cluster/subscribe.js';
import { formatTime, pluralize } from '../format.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../preact.js';
import { Panel } from './panels.js';

/** Each task needs a stream from its node, so larger numbers are followed only on request. */
const MAX_AUTO_FOLLOW_TASKS = 50;
const MAX_VISIBLE_LINES = 500;
const RENDER_INTERVAL_MS = 200;

/** @param {{target?: string, stack?: string} | undefined} selector @param {number} tail */
function useLog(selector, tail) {
  const [state, setState] = useState(/** @type {{lines: Line[], error?: string}} */ ({ lines: [] }));
  useEffect(() => {
    setState({ lines: [] });
    if (!selector) return;
    const log = new LogBuffer();
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const unsubscribe = subscribe('ReadLogs', {
      request: () => ({ ...selector, range: { follow: true, tail }, withRetainedFailures: true, received: log.received() }),
      onMessage(message) {
        log.append(message);
        timer ??= setTimeout(() => {
          timer = undefined;
          setState({ lines: [...log.lines] });
        }, RENDER_INTERVAL_MS);
      },
      // Unavailable managers are already reported by the outage banner.
      onError: ({ code, message }) => code !== 'unavailable' && setState({ lines: [...log.lines], error: message }),
    });
    return () => {
      unsubscribe();
      clearTimeout(timer);
    };
  }, [JSON.stringify(selector)]);
  return state;
}

/**
 * @param {object} props
 * @param {{target?: string, stack?: string}} props.selector
 * @param {number} props.taskCount
 * @param {{id: string, name: string}} [props.selectedTask] restricts the log to one task
 * @param {() => void} [props.onShowAll]
 */
export function Logs({ selector, taskCount, selectedTask, onShowAll }) {
  const [following, setFollowing] = useState(taskCount <= MAX_AUTO_FOLLOW_TASKS);
  const [query, setQuery] = useState('');
  const [showTimes, setShowTimes] = useState(false);
  // Freezes the lines while the user has scrolled up.
  const [frozenLines, setFrozenLines] = useState(/** @type {Line[] | undefined} */ (undefined));
  const { lines, error } = useLog(
    selectedTask ? { target: selectedTask.id } : following ? selector : undefined,
    selectedTask ? 500 : taskCount > 12 ? 5 : 50,
  );
  const container = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    if (!frozenLines) container.current?.scrollTo(0, container.current.scrollHeight);
  }, [lines, frozenLines, query, showTimes]);
  useEffect(() => {
    setFrozenLines(undefined);
    if (selectedTask) container.current?.focus();
  }, [selectedTask]);
  /** @param {{currentTarget: HTMLElement}} event */
  const onScroll = ({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) =>
    setFrozenLines(scrollHeight - scrollTop - clientHeight > 24 ? (frozenLines ?? lines) : undefined);
  const visibleLines = (frozenLines ?? lines)
    .filter(({ source, text }) => !query || `${source} ${text}`.toLowerCase().includes(query.toLowerCase()))
    .slice(-MAX_VISIBLE_LINES);
  const width = `${Math.min(28, Math.max(0, ...visibleLines.map((line) => line.source.length)))}ch`;
  const toolbar = html`
    ${frozenLines && html`<button class="quiet" onClick=${() => setFrozenLines(undefined)}>Follow again</button>`}
    ${selectedTask && html`<button class="quiet" onClick=${onShowAll}>All tasks</button>`}
    <button class="quiet" aria-pressed=${showTimes} onClick=${() => setShowTimes(!showTimes)}>Times</button>
    <input type="search" aria-label="Filter the logs" placeholder="Filter" value=${query}
      onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setQuery(event.target.value)} />`;
  if (!following && !selectedTask) {
    const followButton = html`<button class="quiet" onClick=${() => setFollowing(true)}>Follow all ${pluralize(taskCount, 'task')}</button>`;
    return html`<${Panel} title="Logs" note="choose a task below" toolbar=${followButton} />`;
  }
  return html`
    <${Panel} title="Logs" note="of ${selectedTask?.name ?? 'all tasks'}, ${frozenLines ? 'paused' : 'live'}" toolbar=${toolbar}>
      <div class="output log" ref=${container} role="log" aria-live="off" aria-label="Lines" tabindex="0" onScroll=${onScroll}
        style=${{ '--source': width }}>
        ${visibleLines.map(
          (line) => html`
            <div key=${line.key} class=${line.isError ? 'note' : ''}>
              ${showTimes && html`<time title=${line.at && new Date(line.at).toLocaleString()}>${line.at && formatTime(line.at)}</time>`}<span class="source">${line.source}</span><span>${line.text}</span>
            </div>`,
        )}
        ${error && html`<div class="note">${error}</div>`}
        ${!visibleLines.length && !error && html`<div class="none">${query ? 'No matching lines.' : 'No output yet.'}</div>`}
      </div>
    <//>`;
}
