// The confirmation dialog, which previews an action before running it.
/** @import * as v1 from 'mure/v1' */
/** @import { Action, ActionForm, Plan } from './definitions.js' */
import { call, STALE, toCallError } from '../cluster/api.js';
import { AppContext, useQuery } from '../cluster/hooks.js';
import { formatCommand } from '../format.js';
import { html, useContext, useEffect, useLayoutEffect, useRef, useState } from '../preact.js';
import { ACTIONS } from './definitions.js';

const DEBOUNCE_MS = 250;
/** How long the plan that follows a refusal is shown before it can be submitted, so that a double click does not approve it. */
const REVIEW_MS = 1000;
/** The errors after which the write has certainly not been applied, and its plan may be outdated. */
const REFUSALS = ['aborted', 'failed_precondition', 'invalid_argument', 'not_found'];

/** Requests identify their target by its id, but users know its name. @param {unknown} cause @param {Action} action */
function describeError(cause, { target, targetName }) {
  const { message } = toCallError(cause);
  return target && targetName ? message.replaceAll(target, () => targetName) : message;
}

/** @typedef {Partial<Plan> & {error?: string, request?: v1.RequestIdJson}} LoadedPlan */

/**
 * Each plan has its own request id, so resubmitting it after a lost response runs the action only once.
 * @param {Action} action @param {ActionForm} form @param {string} value @param {AbortSignal} signal
 * @returns {Promise<LoadedPlan>}
 */
async function loadPlan(action, form, value, signal) {
  const min = form.field?.min;
  if (min !== undefined && !(/^\d{1,6}$/.test(value) && Number(value) >= min)) {
    return { content: html`<p class="muted">Enter a whole number, ${min} or greater.</p>` };
  }
  try {
    const [plan, { index }] = await Promise.all([form.plan(value, signal), call('GetCluster', STALE, signal)]);
    return { ...plan, request: { id: crypto.randomUUID(), firstIndex: index } };
  } catch (cause) {
    // The service has changed between the read of its spec and the plan.
    if (toCallError(cause).code === 'aborted') return loadPlan(action, form, value, signal);
    const error = describeError(cause, action);
    return { content: html`<p class="problem broken">${error}</p>`, error };
  }
}

/**
 * Loads the plan for a value, and again after each refusal. While the user types, the previous plan stays visible to avoid
 * layout shifts. A refused plan disappears at once.
 * @param {Action} action @param {ActionForm} form @param {string} value @param {number} refusals
 */
function usePlan(action, form, value, refusals) {
  const [loaded, setLoaded] = useState(/** @type {{plan?: LoadedPlan, value?: string, refusals: number}} */ ({ refusals }));
  const [reviewed, setReviewed] = useState(refusals);
  const shown = loaded.refusals === refusals ? loaded.plan : undefined;
  useEffect(() => {
    const controller = new AbortController();
    const timer = setTimeout(
      async () => {
        const plan = await loadPlan(action, form, value, controller.signal);
        if (!controller.signal.aborted) setLoaded({ plan, value, refusals });
      },
      shown ? (form.field?.debounceMs ?? DEBOUNCE_MS) : 0,
    );
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [form, value, refusals]);
  useEffect(() => {
    const timer = setTimeout(() => setReviewed(loaded.refusals), REVIEW_MS);
    return () => clearTimeout(timer);
  }, [loaded.refusals]);
  return { shown, current: loaded.value === value ? shown : undefined, isReviewed: reviewed === refusals };
}

/** A key that is held down would submit a plan as soon as it appears. @param {KeyboardEvent} event */
const ignoreHeldEnter = (event) => event.key === 'Enter' && event.repeat && event.preventDefault();

/** @param {{action: Action, form: ActionForm, close: () => void, onDone: () => void}} props */
function Form({ action, form, close, onDone }) {
  const { flags, outage } = useContext(AppContext);
  const [input, setInput] = useState(form.field?.value ?? '');
  const [submission, setSubmission] = useState(/** @type {{refusals: number, busy?: boolean, error?: string}} */ ({ refusals: 0 }));
  const { refusals } = submission;
  const value = input.trim();
  const { shown, current, isReviewed } = usePlan(action, form, value, refusals);
  const formRef = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => /** @type {HTMLElement | undefined} */ (formRef.current?.querySelector('input, .quiet'))?.focus(), []);
  const ready = current?.run && !current.disabled && isReviewed && !submission.busy && !outage;
  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    if (!ready) return;
    setSubmission({ refusals, busy: true });
    try {
      await current.run?.(current.request ?? {});
      onDone();
    } catch (cause) {
      const { code } = toCallError(cause);
      setSubmission({
        refusals: REFUSALS.includes(code) ? refusals + 1 : refusals,
        error: code === 'aborted' ? 'Modified concurrently. Nothing was applied: review the new plan.' : describeError(cause, action),
      });
    }
  }
  return html`
    <form ref=${formRef} onSubmit=${submit} onKeyDown=${ignoreHeldEnter}>
      <div class="body">
        <h2 id="dialog-title">${form.title}</h2>
        ${
          form.field &&
          html`
            <label>${form.field.label}
              <input value=${input} inputmode=${form.field.min === undefined ? 'text' : 'numeric'} autocomplete="off" spellcheck=${false}
                onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setInput(event.target.value)} />
            </label>`
        }
        <div class="plan" aria-live="polite" aria-busy=${!current}>${shown?.content ?? html`<p class="muted">Loading the plan …</p>`}</div>
        ${submission.error && submission.error !== shown?.error && html`<p class="problem broken" role="alert">${submission.error}</p>`}
      </div>
      <div class="foot">
        <code>${formatCommand(['mure', ...flags, ...(current?.command ?? form.command(value))])}</code>
        <button type="button" class="quiet" onClick=${close}>Cancel</button>
        <button class="main" disabled=${!ready}>${current?.button ?? form.button}</button>
      </div>
    </form>`;
}

/** @param {{action: Action, onClose: () => void}} props */
export function ActionDialog({ action, onClose }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const definition = ACTIONS[action.kind ?? 'KIND_UNSPECIFIED'];
  const { data, error } = useQuery(async () => definition?.create(action), []);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  // On close, the browser returns the focus to the button.
  const close = () => dialog.current?.close();
  // An action often removes its own button, and the focus would be lost with it.
  const onDone = () => {
    close();
    document.querySelector('main')?.focus({ preventScroll: true });
  };
  return html`
    <dialog ref=${dialog} aria-labelledby="dialog-title" onclose=${onClose}>
      ${
        data
          ? html`<${Form} action=${action} form=${data} close=${close} onDone=${onDone} />`
          : html`
            <div class="body"><h2 id="dialog-title">${definition?.label}</h2><p class="muted">${error ? describeError(error, action) : 'Loading the plan …'}</p></div>
            <div class="foot"><button class="quiet" onClick=${close}>Cancel</button></div>`
      }
    </dialog>`;
}
