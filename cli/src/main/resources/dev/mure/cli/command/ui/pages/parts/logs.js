// What tasks write, as it comes.
/** @import { Line } from '../cluster/log.js' */
import { follow } from '../cluster/follow.js';
import { Log } from '../cluster/log.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../preact.js';
import { counted, timeOfDay } from '../words.js';
import { Panel } from './panels.js';

/** Each task is a stream from its node: more are followed only for who asks. */
const FOLLOWED_UNASKED = 50;
const SHOWN_LINES = 500;
const BETWEEN_DRAWINGS = 200;

/** @param {{target?: string, stack?: string} | undefined} whose @param {number} tail */
function useLog(whose, tail) {
  const [seen, setSeen] = useState(/** @type {{lines: Line[], trouble?: string}} */ ({ lines: [] }));
  useEffect(() => {
    setSeen({ lines: [] });
    if (!whose) return;
    const log = new Log();
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const stop = follow('ReadLogs', {
      request: () => ({ ...whose, range: { follow: true, tail }, received: log.received() }),
      take(message) {
        log.take(message);
        timer ??= setTimeout(() => {
          timer = undefined;
          setSeen({ lines: [...log.lines] });
        }, BETWEEN_DRAWINGS);
      },
      // That no manager answers is told above the page.
      broke: ({ code, message }) => code !== 'unavailable' && setSeen({ lines: [...log.lines], trouble: message }),
    });
    return () => {
      stop();
      clearTimeout(timer);
    };
  }, [JSON.stringify(whose)]);
  return seen;
}

/**
 * @param {object} props
 * @param {{target?: string, stack?: string}} props.whose
 * @param {number} props.tasks
 * @param {{id: string, name: string}} [props.only] one of them
 * @param {() => void} [props.showAll]
 */
export function Logs({ whose, tasks, only, showAll }) {
  const [wanted, setWanted] = useState(tasks <= FOLLOWED_UNASKED);
  const [sought, setSought] = useState('');
  const [times, setTimes] = useState(false);
  // While somebody reads further up, the lines stay where they are.
  const [held, setHeld] = useState(/** @type {Line[] | undefined} */ (undefined));
  const { lines, trouble } = useLog(only ? { target: only.id } : wanted ? whose : undefined, only ? 500 : tasks > 12 ? 5 : 50);
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    if (!held) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [lines, held, sought, times]);
  useEffect(() => {
    setHeld(undefined);
    if (only) box.current?.focus();
  }, [only]);
  /** @param {{currentTarget: HTMLElement}} event */
  const scrolled = ({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) =>
    setHeld(scrollHeight - scrollTop - clientHeight > 24 ? (held ?? lines) : undefined);
  const shown = (held ?? lines)
    .filter(({ source, text }) => !sought || `${source} ${text}`.toLowerCase().includes(sought.toLowerCase()))
    .slice(-SHOWN_LINES);
  const width = `${Math.min(28, Math.max(0, ...shown.map((line) => line.source.length)))}ch`;
  const tools = html`
    ${held && html`<button class="quiet" onClick=${() => setHeld(undefined)}>Follow again</button>`}
    ${only && html`<button class="quiet" onClick=${showAll}>All tasks</button>`}
    <button class="quiet" aria-pressed=${times} onClick=${() => setTimes(!times)}>Times</button>
    <input type="search" aria-label="Filter the logs" placeholder="Filter" value=${sought}
      onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setSought(event.target.value)} />`;
  if (!wanted && !only) {
    const ask = html`<button class="quiet" onClick=${() => setWanted(true)}>Follow all ${counted(tasks, 'task')}</button>`;
    return html`<${Panel} title="Logs" note="choose a task below" tools=${ask} />`;
  }
  return html`
    <${Panel} title="Logs" note="of ${only?.name ?? 'all tasks'}, ${held ? 'held' : 'live'}" tools=${tools}>
      <div class="output log" ref=${box} role="log" aria-live="off" aria-label="Lines" tabindex="0" onScroll=${scrolled}
        style=${{ '--source': width }}>
        ${shown.map(
          (line) => html`
            <div key=${line.key} class=${line.trouble ? 'note' : ''}>
              ${times && html`<time>${line.at && timeOfDay(line.at)}</time>`}<span class="source">${line.source}</span><span>${line.text}</span>
            </div>`,
        )}
        ${trouble && html`<div class="note">${trouble}</div>`}
        ${!shown.length && !trouble && html`<div class="none">${sought ? 'No line has that.' : 'Nothing was written yet.'}</div>`}
      </div>
    <//>`;
}
