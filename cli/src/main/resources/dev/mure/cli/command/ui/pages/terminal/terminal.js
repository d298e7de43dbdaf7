// A command in a task, with a screen and a keyboard. What it writes becomes text and colours, nothing else.
/** @import { Line } from './screen.js' */
/** @import { Look } from './looks.js' */
/** @import { VNode } from 'preact' */
import { bytesOf, errorOf, messagesOf, post } from '../cluster/api.js';
import { html, useLayoutEffect, useRef, useState } from '../preact.js';
import { pasted, sequenceOf } from './keys.js';
import { Screen } from './screen.js';

const BETWEEN_DRAWINGS = 16;

/** Preact passes over what it has drawn before. @type {WeakMap<Line, {state: string, drawn: VNode}>} */
const drawnLines = new WeakMap();

/** @param {Look} look */
const styleOf = ({ bold, dim, italic, underline, inverse, ink, paper }) => ({
  color: inverse ? (paper ?? 'var(--paper)') : ink,
  background: inverse ? (ink ?? 'var(--ansi-7)') : paper,
  fontWeight: bold ? 700 : undefined,
  fontStyle: italic ? 'italic' : undefined,
  textDecoration: underline ? 'underline' : undefined,
  opacity: dim ? 0.7 : undefined,
});

/** @param {Line} line @param {number} cursor its column, or -1 */
function draw(line, cursor) {
  const state = `${line.version} ${cursor}`;
  const known = drawnLines.get(line);
  if (known?.state === state) return known.drawn;
  /** @type {{text: string, look: Look, cursor: boolean}[]} */
  const runs = [];
  for (const [x, { text, look }] of line.places.entries()) {
    const run = runs.at(-1);
    if (run?.look === look && !run.cursor && x !== cursor) run.text += text;
    else runs.push({ text, look, cursor: x === cursor });
  }
  const last = runs.at(-1);
  if (last && !last.cursor && !last.look.paper && !last.look.inverse) last.text = last.text.trimEnd();
  const drawn = html`<div key=${line.key}>${runs.map((run) => html`<span class=${run.cursor ? 'cursor' : ''} style=${styleOf(run.look)}>${run.text}</span>`)}</div>`;
  drawnLines.set(line, { state, drawn });
  return drawn;
}

/** How many characters fit. @param {HTMLElement} box */
function sizeOf(box) {
  const { width, height } = /** @type {Element} */ (box.querySelector('.measure')).getBoundingClientRect();
  const padding = 2 * Number.parseFloat(getComputedStyle(box).paddingLeft);
  const fit = (/** @type {number} */ room, /** @type {number} */ each) => Math.max(2, Math.floor((room - padding) / each));
  return { rows: fit(box.clientHeight, height), columns: fit(box.clientWidth, width / 10) };
}

/** @param {HTMLElement} box @param {string} task @param {string[]} words @param {() => void} changed @param {(why: string) => void} ended */
function connect(box, task, words, changed, ended) {
  const id = crypto.randomUUID();
  const over = new AbortController();
  const { rows, columns } = sizeOf(box);
  const screen = new Screen(rows, columns, type);
  const size = () => `id=${id}&rows=${screen.rows}&columns=${screen.columns}`;
  const query = new URLSearchParams([['task', task], ...words.map((word) => ['word', word])]);
  const started = post(`/shell/start?${size()}&${query}`, '', over.signal);
  // One request at a time, for keys must not overtake each other. What fails is told by the stream.
  /** @type {Promise<unknown>} */
  let sent = started.catch(() => {});
  let unsent = '';
  /** @param {() => Promise<unknown>} request */
  const send = (request) => {
    sent = sent.then(request).catch(() => {});
  };
  /** @param {string} text */
  function type(text) {
    if (!unsent) {
      send(() => {
        const all = unsent;
        unsent = '';
        return post(`/shell/input?id=${id}`, all, over.signal);
      });
    }
    unsent += text;
  }
  const sizes = new ResizeObserver(() => {
    const now = sizeOf(box);
    if (now.rows === screen.rows && now.columns === screen.columns) return;
    screen.resize(now.rows, now.columns);
    send(() => post(`/shell/size?${size()}`, '', over.signal));
    changed();
  });
  sizes.observe(box);
  async function read() {
    const decoder = new TextDecoder();
    let code = 0;
    for await (const { data, exitCode } of messagesOf(await started)) {
      screen.write(decoder.decode(bytesOf(data), { stream: true }));
      code = exitCode ?? code;
      changed();
    }
    return `It ended with exit code ${code}.`;
  }
  const close = () => {
    sizes.disconnect();
    over.abort();
  };
  void read()
    .catch((thrown) => errorOf(thrown).message)
    .then((why) => {
      if (!over.signal.aborted) ended(why);
      close();
    });
  return { screen, type, close };
}

/** @param {{task: string, words: string[], ended: (why: string) => void}} props */
export function Terminal({ task, words, ended }) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const field = useRef(/** @type {HTMLTextAreaElement | null} */ (null));
  const atEnd = useRef(true);
  const [shell, setShell] = useState(/** @type {ReturnType<typeof connect> | undefined} */ (undefined));
  const [, setDrawings] = useState(0);
  useLayoutEffect(() => {
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const changed = () => {
      timer ??= setTimeout(() => {
        timer = undefined;
        setDrawings((drawings) => drawings + 1);
      }, BETWEEN_DRAWINGS);
    };
    const connected = connect(/** @type {HTMLElement} */ (box.current), task, words, changed, ended);
    setShell(connected);
    field.current?.focus();
    return () => {
      clearTimeout(timer);
      connected.close();
    };
  }, []);
  useLayoutEffect(() => {
    if (atEnd.current) box.current?.scrollTo(0, box.current.scrollHeight);
  });
  const screen = shell?.screen;
  /** @param {Event} event @param {string | undefined} text */
  const enter = (event, text) => {
    if (!text) return;
    event.preventDefault();
    atEnd.current = true;
    shell?.type(text);
  };
  /** @param {Event & {isComposing?: boolean, target: HTMLTextAreaElement}} event */
  const typed = (event) => {
    if (event.isComposing) return;
    enter(event, event.target.value.replaceAll('\n', '\r'));
    event.target.value = '';
  };
  /** @param {{currentTarget: HTMLElement}} event */
  const scrolled = ({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
    atEnd.current = scrollHeight - scrollTop - clientHeight < 24;
  };
  const cursor = screen?.modes.has(25) ? Math.min(screen.x, screen.columns - 1) : -1;
  return html`
    <div class="terminal" onClick=${() => getSelection()?.toString() || field.current?.focus({ preventScroll: true })}>
      <div class="screen" ref=${box} role="log" aria-live="off" aria-label="Screen" tabindex="0" onScroll=${scrolled}>
        <span class="measure" aria-hidden="true">0123456789</span>
        ${screen && [...screen.history.map((line) => draw(line, -1)), ...screen.lines.map((line, y) => draw(line, y === screen.y ? cursor : -1))]}
      </div>
      <textarea ref=${field} aria-label="Keyboard of the shell" autocapitalize="off" autocomplete="off" spellcheck=${false}
        onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.isComposing || enter(event, sequenceOf(event, Boolean(screen?.modes.has(1))))}
        onPaste=${(/** @type {ClipboardEvent} */ event) => enter(event, pasted(event.clipboardData?.getData('text') ?? '', Boolean(screen?.modes.has(2004))))}
        onInput=${typed} oncompositionend=${typed} />
    </div>`;
}
