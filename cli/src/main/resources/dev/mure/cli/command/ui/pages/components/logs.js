// The log viewer: live output, or a search of the saved logs.
/** @import { Line } from '../cluster/log.js' */

import { wallNow } from '../cluster/clock.js';
import { LogBuffer } from '../cluster/log.js';
import { subscribe } from '../cluster/subscribe.js';
import { formatTime, pluralize } from '../format.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../preact.js';
import { Panel } from './panels.js';

/** Each task needs a stream from its node, so larger numbers are followed only on request. */
const MAX_AUTO_FOLLOW_TASKS = 50;
const MAX_VISIBLE_LINES = 500;
const RENDER_INTERVAL_MS = 200;
const TYPING_PAUSE_MS = 400;
const HOUR_MS = 3_600_000;
/** The periods by their length; the last one is limited only by what the nodes keep. */
const PERIODS = {
  Live: 0,
  'Last hour': HOUR_MS,
  'Last day': 24 * HOUR_MS,
  'Last week': 168 * HOUR_MS,
  'All saved': Number.POSITIVE_INFINITY,
};

/** @typedef {keyof typeof PERIODS} Period */
/** @typedef {{target?: string, stack?: string, revision?: string}} Selector */

/** Returns the value once it has not changed for a moment. @param {string} value */
function useSettled(value) {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

/** @param {Selector | undefined} selector @param {number} tail @param {Period} period @param {string} text */
function useLog(selector, tail, period, text) {
  const [state, setState] = useState(/** @type {{lines: Line[], error?: string, done?: boolean}} */ ({ lines: [] }));
  const grep = period === 'Live' ? '' : text;
  useEffect(() => {
    setState({ lines: [] });
    if (!selector) return;
    const log = new LogBuffer();
    const snapshot = () => (period === 'Live' ? [...log.lines] : log.results());
    const since = new Date(Math.max(0, wallNow() - PERIODS[period])).toISOString();
    const range = period === 'Live' ? { follow: true, tail } : { since, tail: MAX_VISIBLE_LINES, ...(grep && { grep }) };
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const unsubscribe = subscribe('ReadLogs', {
      request: () => ({ ...selector, range, withRetainedFailures: true, received: log.received() }),
      onMessage(message) {
        log.append(message);
        timer ??= setTimeout(() => {
          timer = undefined;
          setState({ lines: snapshot() });
        }, RENDER_INTERVAL_MS);
      },
      onEnd() {
        clearTimeout(timer);
        setState({ lines: snapshot(), done: true });
      },
      // Unavailable managers are already reported by the outage banner.
      onError: ({ code, message }) => code !== 'unavailable' && setState({ lines: snapshot(), error: message }),
    });
    return () => {
      unsubscribe();
      clearTimeout(timer);
    };
  }, [JSON.stringify(selector), period, grep]);
  return state;
}

/**
 * @param {object} props
 * @param {Selector} props.selector
 * @param {number} props.taskCount
 * @param {{id: string, name: string}} [props.selectedTask] restricts the log to one task
 * @param {string} [props.selectedRevision] restricts the log to the tasks of one revision
 * @param {() => void} [props.onShowAll]
 */
export function Logs({ selector, taskCount, selectedTask, selectedRevision, onShowAll }) {
  const [following, setFollowing] = useState(taskCount <= MAX_AUTO_FOLLOW_TASKS);
  const [query, setQuery] = useState('');
  const [period, setPeriod] = useState(/** @type {Period} */ ('Live'));
  const [showTimes, setShowTimes] = useState(false);
  // Freezes the lines while the user has scrolled up.
  const [frozenLines, setFrozenLines] = useState(/** @type {Line[] | undefined} */ (undefined));
  const isLive = period === 'Live';
  const isSelected = Boolean(selectedTask || selectedRevision);
  const isShown = following || isSelected || !isLive;
  const source = selectedTask ? { target: selectedTask.id } : { ...selector, ...(selectedRevision && { revision: selectedRevision }) };
  const { lines, error, done } = useLog(
    isShown ? source : undefined,
    selectedTask ? 500 : taskCount > 12 ? 5 : 50,
    period,
    useSettled(query),
  );
  const container = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    if (!frozenLines) container.current?.scrollTo(0, container.current.scrollHeight);
  }, [lines, frozenLines, query, showTimes]);
  useEffect(() => {
    setFrozenLines(undefined);
    setPeriod(selectedRevision ? 'All saved' : 'Live');
    if (isSelected) container.current?.focus();
  }, [selectedTask, selectedRevision]);
  /** @param {{currentTarget: HTMLElement}} event */
  const onScroll = ({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) =>
    setFrozenLines(isLive && scrollHeight - scrollTop - clientHeight > 24 ? (frozenLines ?? lines) : undefined);
  const visibleLines = (frozenLines ?? lines)
    .filter(({ source, text }) => !isLive || !query || `${source} ${text}`.toLowerCase().includes(query.toLowerCase()))
    .slice(-MAX_VISIBLE_LINES);
  const width = `${Math.min(28, Math.max(0, ...visibleLines.map((line) => line.source.length)))}ch`;
  /** @param {{target: HTMLSelectElement}} event */
  const onPeriod = ({ target }) => {
    setFrozenLines(undefined);
    setPeriod(/** @type {Period} */ (target.value));
  };
  const periodSelect = html`
    <select aria-label="Period" value=${period} onChange=${onPeriod}>
      ${Object.keys(PERIODS).map((name) => html`<option key=${name} value=${name}>${name}</option>`)}
    </select>`;
  const toolbar = html`
    ${frozenLines && html`<button class="quiet" onClick=${() => setFrozenLines(undefined)}>Follow again</button>`}
    ${isSelected && html`<button class="quiet" onClick=${onShowAll}>All tasks</button>`}
    <button class="quiet" aria-pressed=${showTimes} onClick=${() => setShowTimes(!showTimes)}>Times</button>
    ${periodSelect}
    <input type="search" aria-label="Filter the logs" placeholder=${isLive ? 'Filter' : 'Exact text'} value=${query}
      onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setQuery(event.target.value)} />`;
  if (!isShown) {
    const followButton = html`<button class="quiet" onClick=${() => setFollowing(true)}>Follow all ${pluralize(taskCount, 'task')}</button>`;
    return html`<${Panel} title="Logs" note="choose a task below" toolbar=${html`${followButton}${periodSelect}`} />`;
  }
  const subject = selectedTask?.name ?? (selectedRevision ? `revision ${selectedRevision}` : 'all tasks');
  const found = visibleLines.length < MAX_VISIBLE_LINES ? 'saved' : `the last ${MAX_VISIBLE_LINES} lines`;
  const status = isLive ? (frozenLines ? 'paused' : 'live') : done ? found : 'searching';
  return html`
    <${Panel} title="Logs" note="of ${subject}, ${status}" toolbar=${toolbar}>
      <div class="output log" ref=${container} role="log" aria-live="off" aria-label="Lines" tabindex="0" onScroll=${onScroll}
        style=${{ '--source': width }}>
        ${visibleLines.map(
          (line) => html`
            <div key=${line.key} class=${line.isError ? 'note' : ''}>
              ${showTimes && html`<time title=${line.at && new Date(line.at).toLocaleString()}>${line.at && formatTime(line.at)}</time>`}<span class="source">${line.source}</span><span>${line.text}</span>
            </div>`,
        )}
        ${error && html`<div class="note">${error}</div>`}
        ${!visibleLines.length && !error && (isLive || done) && html`<div class="none">${query ? 'No matching lines.' : isLive ? 'No output yet.' : 'No output in this period.'}</div>`}
      </div>
    <//>`;
}
