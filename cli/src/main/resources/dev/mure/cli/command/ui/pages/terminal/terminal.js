// An interactive terminal for a command in a task. Output is only ever rendered as text and colours.
/** @import { Line } from './screen.js' */
/** @import { Attributes } from './attributes.js' */
/** @import { VNode } from 'preact' */
import { decodeBase64, post, readMessages, toCallError } from '../cluster/api.js';
import { html, useLayoutEffect, useRef, useState } from '../preact.js';
import { encodeKey, encodePaste } from './keys.js';
import { Screen } from './screen.js';

const RENDER_INTERVAL_MS = 16;

/**
 * Caches each line's vnode, because Preact skips vnodes that it has already rendered.
 * @type {WeakMap<Line, {state: string, vnode: VNode}>}
 */
const renderCache = new WeakMap();

/** @param {Attributes} attributes */
const toStyle = ({ bold, dim, italic, underline, inverse, foreground, background }) => ({
  color: inverse ? (background ?? 'var(--terminal-background)') : foreground,
  background: inverse ? (foreground ?? 'var(--ansi-7)') : background,
  fontWeight: bold ? 700 : undefined,
  fontStyle: italic ? 'italic' : undefined,
  textDecoration: underline ? 'underline' : undefined,
  opacity: dim ? 0.7 : undefined,
});

/** @param {Line} line @param {number} cursor the cursor's column, or -1 */
function renderLine(line, cursor) {
  const state = `${line.version} ${cursor}`;
  const cached = renderCache.get(line);
  if (cached?.state === state) return cached.vnode;
  /** @type {{text: string, attributes: Attributes, cursor: boolean}[]} */
  const runs = [];
  for (const [x, { text, attributes }] of line.cells.entries()) {
    const run = runs.at(-1);
    if (run?.attributes === attributes && !run.cursor && x !== cursor) run.text += text;
    else runs.push({ text, attributes, cursor: x === cursor });
  }
  const last = runs.at(-1);
  if (last && !last.cursor && !last.attributes.background && !last.attributes.inverse) last.text = last.text.trimEnd();
  const vnode = html`<div key=${line.key}>${runs.map((run) => html`<span class=${run.cursor ? 'cursor' : ''} style=${toStyle(run.attributes)}>${run.text}</span>`)}</div>`;
  renderCache.set(line, { state, vnode });
  return vnode;
}

/** Returns the number of rows and columns that fit. @param {HTMLElement} container */
function measureSize(container) {
  const { width, height } = /** @type {Element} */ (container.querySelector('.measure')).getBoundingClientRect();
  const padding = 2 * Number.parseFloat(getComputedStyle(container).paddingLeft);
  const fit = (/** @type {number} */ available, /** @type {number} */ cellSize) =>
    Math.max(2, Math.floor((available - padding) / cellSize));
  return { rows: fit(container.clientHeight, height), columns: fit(container.clientWidth, width / 10) };
}

/**
 * @param {HTMLElement} container
 * @param {string} task @param {string[]} args @param {() => void} onChange @param {(reason: string) => void} onExit
 */
function connect(container, task, args, onChange, onExit) {
  const id = crypto.randomUUID();
  const controller = new AbortController();
  const { rows, columns } = measureSize(container);
  const screen = new Screen(rows, columns, type);
  const sizeParams = () => `id=${id}&rows=${screen.rows}&columns=${screen.columns}`;
  const query = new URLSearchParams([['task', task], ...args.map((arg) => ['word', arg])]);
  const started = post(`/shell/start?${sizeParams()}&${query}`, '', controller.signal);
  // One request at a time, to keep keystrokes in order. Failures are reported by the output stream.
  /** @type {Promise<unknown>} */
  let sendQueue = started.catch(() => {});
  let pendingInput = '';
  /** @param {() => Promise<unknown>} request */
  const send = (request) => {
    sendQueue = sendQueue.then(request).catch(() => {});
  };
  /** @param {string} text */
  function type(text) {
    if (!pendingInput) {
      send(() => {
        const batch = pendingInput;
        pendingInput = '';
        return post(`/shell/input?id=${id}`, batch, controller.signal);
      });
    }
    pendingInput += text;
  }
  const resizeObserver = new ResizeObserver(() => {
    if (!container.clientWidth) return; // Hidden behind the results of a search.
    const measured = measureSize(container);
    if (measured.rows === screen.rows && measured.columns === screen.columns) return;
    screen.resize(measured.rows, measured.columns);
    send(() => post(`/shell/size?${sizeParams()}`, '', controller.signal));
    onChange();
  });
  resizeObserver.observe(container);
  async function read() {
    const decoder = new TextDecoder();
    let code = 0;
    for await (const { data, exitCode } of readMessages(await started)) {
      screen.write(decoder.decode(decodeBase64(data), { stream: true }));
      code = exitCode ?? code;
      onChange();
    }
    return `Exited with code ${code}.`;
  }
  const close = () => {
    resizeObserver.disconnect();
    controller.abort();
  };
  void read()
    .catch((cause) => toCallError(cause).message)
    .then((reason) => {
      if (!controller.signal.aborted) onExit(reason);
      close();
    });
  return { screen, type, close };
}

/** @param {{task: string, args: string[], onExit: (reason: string) => void}} props */
export function Terminal({ task, args, onExit }) {
  const container = useRef(/** @type {HTMLElement | null} */ (null));
  const textarea = useRef(/** @type {HTMLTextAreaElement | null} */ (null));
  const atBottom = useRef(true);
  const [shell, setShell] = useState(/** @type {ReturnType<typeof connect> | undefined} */ (undefined));
  const [, setRenders] = useState(0);
  useLayoutEffect(() => {
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const onChange = () => {
      timer ??= setTimeout(() => {
        timer = undefined;
        setRenders((renders) => renders + 1);
      }, RENDER_INTERVAL_MS);
    };
    const session = connect(/** @type {HTMLElement} */ (container.current), task, args, onChange, onExit);
    setShell(session);
    textarea.current?.focus();
    return () => {
      clearTimeout(timer);
      session.close();
    };
  }, []);
  useLayoutEffect(() => {
    if (atBottom.current) container.current?.scrollTo(0, container.current.scrollHeight);
  });
  const screen = shell?.screen;
  /** @param {Event} event @param {string | undefined} text */
  const sendInput = (event, text) => {
    if (!text) return;
    event.preventDefault();
    atBottom.current = true;
    shell?.type(text);
  };
  /** @param {Event & {isComposing?: boolean, target: HTMLTextAreaElement}} event */
  const onInput = (event) => {
    if (event.isComposing) return;
    sendInput(event, event.target.value.replaceAll('\n', '\r'));
    event.target.value = '';
  };
  /** @param {{currentTarget: HTMLElement}} event */
  const onScroll = ({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
    atBottom.current = scrollHeight - scrollTop - clientHeight < 24;
  };
  const cursor = screen?.modes.has(25) ? Math.min(screen.x, screen.columns - 1) : -1;
  return html`
    <div class="terminal" onClick=${() => getSelection()?.toString() || textarea.current?.focus({ preventScroll: true })}>
      <div class="screen" ref=${container} role="log" aria-live="off" aria-label="Screen" tabindex="0" onScroll=${onScroll}>
        <span class="measure" aria-hidden="true">0123456789</span>
        ${screen && [...screen.scrollback.map((line) => renderLine(line, -1)), ...screen.lines.map((line, y) => renderLine(line, y === screen.y ? cursor : -1))]}
      </div>
      <textarea ref=${textarea} aria-label="Terminal input" autocapitalize="off" autocomplete="off" spellcheck=${false}
        onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.isComposing || sendInput(event, encodeKey(event, Boolean(screen?.modes.has(1))))}
        onPaste=${(/** @type {ClipboardEvent} */ event) => sendInput(event, encodePaste(event.clipboardData?.getData('text') ?? '', Boolean(screen?.modes.has(2004))))}
        onInput=${onInput} oncompositionend=${onInput} />
    </div>`;
}
