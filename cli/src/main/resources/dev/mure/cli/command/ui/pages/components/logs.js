// The log viewer: live output, or a search of the saved logs.
/** @import { Line } from '../cluster/log.js' */

import { stream, toCallError } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { LogBuffer, logFile, MAX_FILE_LINES } from '../cluster/log.js';
import { subscribe } from '../cluster/subscribe.js';
import { formatTime, joinNonEmpty, pluralize } from '../format.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../preact.js';
import { Panel } from './panels.js';

/** Each task needs a stream from its node, so larger numbers are followed only on request. */
const MAX_AUTO_FOLLOW_TASKS = 50;
const MAX_VISIBLE_LINES = 500;
const MAX_SOURCE_LENGTH = 28;
const RENDER_INTERVAL_MS = 200;
const TYPING_PAUSE_MS = 400;
/** The context of a match is its task's output within this time, which covers a stack trace. */
const CONTEXT_MS = 1000;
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
/** @typedef {{number?: string, since?: string, until?: string}} Run */

/** Keeps the end of a long task name, because the tasks of a stack begin alike. @param {string} source */
const shortSource = (source) => (source.length > MAX_SOURCE_LENGTH ? `…${source.slice(1 - MAX_SOURCE_LENGTH)}` : source);

/** Returns the value once it has not changed for a moment. @param {string} value */
function useSettled(value) {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

/** @param {Period} period @param {string} grep @param {Line} [match] @param {Run} [run] @returns {import('mure/v1').LogRangeJson} */
function searchRange(period, grep, match, run) {
  /** @param {number} ms */
  const timestamp = (ms) => new Date(Math.max(0, ms)).toISOString();
  if (match?.at) return { since: timestamp(Date.parse(match.at) - CONTEXT_MS), until: timestamp(Date.parse(match.at) + CONTEXT_MS) };
  return {
    since: run?.since ?? timestamp(wallNow() - PERIODS[period]),
    until: run?.until,
    tail: MAX_VISIBLE_LINES,
    ...(grep && { grep, ignoreCase: true }),
  };
}

/**
 * @param {Selector | undefined} selector @param {number} tail @param {Period} period @param {string} text
 * @param {Line} [match] @param {Run} [run]
 */
function useLog(selector, tail, period, text, match, run) {
  const [state, setState] = useState(/** @type {{lines: Line[], error?: string, done?: boolean}} */ ({ lines: [] }));
  const grep = period === 'Live' ? '' : text;
  useEffect(() => {
    setState({ lines: [] });
    if (!selector) return;
    const log = new LogBuffer();
    const snapshot = () => (period === 'Live' ? [...log.lines] : log.results());
    const range = period === 'Live' ? { follow: true, tail, since: run?.since } : searchRange(period, grep, match, run);
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const unsubscribe = subscribe('ReadLogs', {
      request: () => ({ ...selector, range, withRetainedFailures: true, received: log.received() }),
      onMessage(message) {
        if (match && message.log && message.log.taskId !== match.taskId) return;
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
      onError({ code, message }) {
        if (range.ignoreCase && message.includes('ignoreCase')) {
          delete range.ignoreCase;
          log.append({ trouble: 'the manager is older: lines that differ in case are missing' });
        } else if (code !== 'unavailable') {
          // Unavailable managers are already reported by the outage banner.
          setState({ lines: snapshot(), error: message });
        }
      },
    });
    return () => {
      unsubscribe();
      clearTimeout(timer);
    };
  }, [JSON.stringify(selector), period, grep, match, JSON.stringify(run)]);
  return state;
}

/**
 * Reads the log again and saves it as a file, because the viewer has only its last lines.
 * @param {{fileName: string, request: () => import('mure/v1').ReadLogsRequestJson, isWanted: (line: Line) => boolean}} props
 */
function DownloadButton({ fileName, request, isWanted }) {
  const [state, setState] = useState(/** @type {{busy?: boolean, error?: string}} */ ({}));
  const controller = useRef(new AbortController()).current;
  useEffect(() => () => controller.abort(), []);
  async function download() {
    if (state.busy) return;
    setState({ busy: true });
    try {
      const lines = await logFile(stream('ReadLogs', request(), controller.signal, false), isWanted);
      const href = URL.createObjectURL(new Blob(lines, { type: 'text/plain' }));
      Object.assign(document.createElement('a'), { href, download: fileName }).click();
      URL.revokeObjectURL(href);
      setState({});
    } catch (cause) {
      setState({ error: toCallError(cause).message });
    }
  }
  return html`
    ${state.error && html`<span class="error" role="alert">The download failed: ${state.error}</span>`}
    <button class="quiet" onClick=${download}>${state.busy ? 'Downloading …' : 'Download'}</button>`;
}

/**
 * @param {object} props
 * @param {string} props.name of the service or stack
 * @param {Selector} props.selector
 * @param {number} props.taskCount
 * @param {{id: string, name: string}} [props.selectedTask] restricts the log to one task
 * @param {string} [props.selectedRevision] restricts the log to the tasks of one revision
 * @param {Run} [props.selectedRun] restricts the log to one run of a job
 * @param {() => void} [props.onShowAll]
 */
export function Logs({ name, selector, taskCount, selectedTask, selectedRevision, selectedRun, onShowAll }) {
  const [following, setFollowing] = useState(taskCount <= MAX_AUTO_FOLLOW_TASKS);
  const [query, setQuery] = useState('');
  const [chosenPeriod, setPeriod] = useState(/** @type {Period} */ ('Live'));
  // The newest run is followed until the next one starts.
  const period = selectedRun ? (selectedRun.until ? 'All saved' : 'Live') : chosenPeriod;
  const [showTimes, setShowTimes] = useState(false);
  // Freezes the lines while the user has scrolled up.
  const [frozenLines, setFrozenLines] = useState(/** @type {Line[] | undefined} */ (undefined));
  // The search result whose context is shown.
  const [match, setMatch] = useState(/** @type {Line | undefined} */ (undefined));
  useLayoutEffect(() => setMatch(undefined), [query, period, selectedTask, selectedRevision, selectedRun?.number]);
  const isLive = period === 'Live';
  const isSelected = Boolean(selectedTask || selectedRevision || selectedRun);
  const isShown = following || isSelected || !isLive;
  const source = selectedTask ? { target: selectedTask.id } : { ...selector, ...(selectedRevision && { revision: selectedRevision }) };
  const { lines, error, done } = useLog(
    isShown ? source : undefined,
    selectedTask || selectedRun ? 500 : taskCount > 12 ? 5 : 50,
    period,
    useSettled(query),
    match,
    selectedRun,
  );
  const container = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    if (!frozenLines) container.current?.scrollTo(0, container.current.scrollHeight);
  }, [lines, frozenLines, query, showTimes]);
  useEffect(() => {
    setFrozenLines(undefined);
    setPeriod(selectedRevision ? 'All saved' : 'Live');
    if (isSelected) container.current?.focus();
  }, [selectedTask, selectedRevision, selectedRun?.number]);
  /** @param {{currentTarget: HTMLElement}} event */
  const onScroll = ({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) =>
    setFrozenLines(isLive && scrollHeight - scrollTop - clientHeight > 24 ? (frozenLines ?? lines) : undefined);
  /** @param {Line} line */
  const passesFilter = ({ source, text }) => !isLive || !query || `${source} ${text}`.toLowerCase().includes(query.toLowerCase());
  const visibleLines = (frozenLines ?? lines).filter(passesFilter).slice(-MAX_VISIBLE_LINES);
  const downloadRequest = () => {
    const range = isLive ? { since: selectedRun?.since } : searchRange(period, query, match, selectedRun);
    return { ...source, range: { ...range, tail: MAX_FILE_LINES }, withRetainedFailures: true };
  };
  const part = selectedRevision ? `revision ${selectedRevision}` : selectedRun && `run ${selectedRun.number}`;
  const fileName = `${joinNonEmpty([selectedTask?.name ?? name, part?.replace(' ', '-')], '-')}.log`;
  const width = `${Math.min(MAX_SOURCE_LENGTH, Math.max(0, ...visibleLines.map((line) => line.source.length)))}ch`;
  /** @param {{target: HTMLSelectElement}} event */
  const onPeriod = ({ target }) => {
    setFrozenLines(undefined);
    setPeriod(/** @type {Period} */ (target.value));
  };
  /** @param {Line} [line] */
  const showContext = (line) => {
    setMatch(line);
    container.current?.focus();
  };
  const periodSelect = html`
    <select aria-label="Period" value=${period} onChange=${onPeriod}>
      ${Object.keys(PERIODS).map((label) => html`<option key=${label} value=${label}>${label}</option>`)}
    </select>`;
  const toolbar = html`
    ${frozenLines && html`<button class="quiet" onClick=${() => setFrozenLines(undefined)}>Follow again</button>`}
    ${match && html`<button class="quiet" onClick=${() => showContext()}>All matches</button>`}
    ${isSelected && html`<button class="quiet" onClick=${onShowAll}>All tasks</button>`}
    <button class="quiet" aria-pressed=${showTimes} onClick=${() => setShowTimes(!showTimes)}>Times</button>
    <${DownloadButton} fileName=${fileName} request=${downloadRequest}
      isWanted=${(/** @type {Line} */ line) => passesFilter(line) && (!match || line.taskId === match.taskId)} />
    ${!selectedRun && periodSelect}
    <input type="search" aria-label="Filter the logs" placeholder=${isLive ? 'Filter' : 'Search'} value=${query}
      onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setQuery(event.target.value)} />`;
  if (!isShown) {
    const followButton = html`<button class="quiet" onClick=${() => setFollowing(true)}>Follow all ${pluralize(taskCount, 'task')}</button>`;
    return html`<${Panel} title="Logs" note="choose a task below" toolbar=${html`${followButton}${periodSelect}`} />`;
  }
  const subject = match?.source ?? selectedTask?.name ?? part ?? 'all tasks';
  const found = visibleLines.length < MAX_VISIBLE_LINES ? 'saved' : `the last ${MAX_VISIBLE_LINES} lines`;
  const status = isLive ? (frozenLines ? 'paused' : 'live') : done ? found : 'searching';
  return html`
    <${Panel} title="Logs" note="of ${subject}, ${status}" toolbar=${toolbar}>
      <div class="output log" ref=${container} role="log" aria-live="off" aria-label="Lines" tabindex="0" onScroll=${onScroll}
        style=${{ '--source': width }}>
        ${visibleLines.map(
          (line) => html`
            <div key=${line.key} class=${line.isError ? 'note' : ''}>
              ${showTimes && html`<time title=${line.at && new Date(line.at).toLocaleString()}>${line.at && formatTime(line.at)}</time>`}<span class="source" title=${line.source}>${shortSource(line.source)}</span><span>${line.text}</span>
              ${!isLive && query && !match && line.at && html`<button class="quiet" onClick=${() => showContext(line)}>Context</button>`}
            </div>`,
        )}
        ${error && html`<div class="note">${error}</div>`}
        ${!visibleLines.length && !error && (isLive || done) && html`<div class="none">${query ? 'No matching lines.' : isLive ? 'No output yet.' : 'No output in this period.'}</div>`}
      </div>
    <//>`;
}
