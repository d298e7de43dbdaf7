// Says what will happen before anything does.
/** @import { Action, Deed } from './deeds.js' */
/** @import { ComponentChildren } from 'preact' */
import { call, errorOf, STALE } from '../cluster/api.js';
import { App, useLoad } from '../cluster/hooks.js';
import { html, useContext, useEffect, useLayoutEffect, useMemo, useRef, useState } from '../preact.js';
import { commandLine } from '../words.js';
import { DEEDS } from './deeds.js';

const WHILE_TYPING = 250;

/** The plan for a value. The one before stays meanwhile, so that nothing jumps. @param {Deed} deed @param {string} value */
function usePlan(deed, value) {
  const [plan, setPlan] = useState(/** @type {{of?: string, says?: ComponentChildren, idle?: boolean}} */ ({}));
  useEffect(() => {
    const over = new AbortController();
    const least = deed.field?.least;
    async function foresee() {
      if (least !== undefined && !(/^\d{1,6}$/.test(value) && Number(value) >= least)) {
        return { says: html`<p class="soft">It takes a whole number from ${least} on.</p>`, idle: true };
      }
      return deed
        .plan(value, over.signal)
        .catch((thrown) => ({ says: html`<p class="trouble broken">${errorOf(thrown).message}</p>`, idle: true }));
    }
    const timer = setTimeout(
      async () => {
        const foreseen = await foresee();
        if (!over.signal.aborted) setPlan({ of: value, ...foreseen });
      },
      plan.says ? WHILE_TYPING : 0,
    );
    return () => {
      clearTimeout(timer);
      over.abort();
    };
  }, [deed, value]);
  return plan;
}

/** @param {{deed: Deed, index?: string, close: () => void, readAgain: () => void}} props */
function Form({ deed, index, close, readAgain }) {
  const { flags, outage } = useContext(App);
  const [typed, setTyped] = useState(deed.field?.value ?? '');
  const [sent, setSent] = useState(/** @type {{busy?: boolean, refusal?: string}} */ ({}));
  const value = typed.trim();
  const plan = usePlan(deed, value);
  // Pressed again after an answer was lost it is the same request, and is done once.
  const request = useMemo(() => ({ id: crypto.randomUUID(), firstIndex: index }), [deed, value]);
  const form = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => /** @type {HTMLElement | undefined} */ (form.current?.querySelector('input, .quiet'))?.focus(), []);
  const ready = plan.of === value && !plan.idle && !sent.busy && !outage;
  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    if (!ready) return;
    setSent({ busy: true });
    try {
      await deed.run(value, request);
      close();
    } catch (thrown) {
      const { code, message } = errorOf(thrown);
      if (code === 'aborted') readAgain();
      setSent({ refusal: code === 'aborted' ? 'Somebody changed it meanwhile. Nothing was done: look at the plan again.' : message });
    }
  }
  return html`
    <form ref=${form} onSubmit=${submit}>
      <div class="body">
        <h2 id="deed">${deed.title}</h2>
        ${
          deed.field &&
          html`
            <label>${deed.field.label}
              <input value=${typed} inputmode=${deed.field.least === undefined ? 'text' : 'numeric'} autocomplete="off" spellcheck=${false}
                onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setTyped(event.target.value)} />
            </label>`
        }
        <div class="plan" aria-live="polite" aria-busy=${plan.of !== value}>${plan.says ?? html`<p class="soft">Looking ahead …</p>`}</div>
        ${sent.refusal && html`<p class="trouble broken" role="alert">${sent.refusal}</p>`}
      </div>
      <div class="foot">
        <code>${commandLine(['mure', ...flags, ...deed.command(value)])}</code>
        <button type="button" class="quiet" onClick=${close}>Leave it</button>
        <button class="main" disabled=${!ready}>${deed.button(value)}</button>
      </div>
    </form>`;
}

/** @param {{action: Action, closed: () => void}} props */
export function Dialog({ action, closed }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const [readings, setReadings] = useState(0);
  const kind = DEEDS[action.kind ?? 'KIND_UNSPECIFIED'];
  const { answer, error } = useLoad(() => Promise.all([kind?.of(action), call('GetCluster', STALE)]), [readings]);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  // The browser gives the focus back to the button.
  const close = () => dialog.current?.close();
  return html`
    <dialog ref=${dialog} aria-labelledby="deed" onclose=${closed}>
      ${
        answer
          ? html`<${Form} deed=${answer[0]} index=${answer[1].index} close=${close} readAgain=${() => setReadings(readings + 1)} />`
          : html`
            <div class="body"><h2 id="deed">${kind?.label}</h2><p class="soft">${error?.message ?? 'Looking ahead …'}</p></div>
            <div class="foot"><button class="quiet" onClick=${close}>Leave it</button></div>`
      }
    </dialog>`;
}
