// A shell in a task. It begins with a button, never with an address.
import { call, STALE } from '../cluster/api.js';
import { App, useCluster, useLoad } from '../cluster/hooks.js';
import { Head, Loading, Missing } from '../parts/panels.js';
import { html, useContext, useState } from '../preact.js';
import { addressOf } from '../routes.js';
import { Terminal } from '../terminal/terminal.js';
import { commandLine, taskName } from '../words.js';

/** @param {{name: string}} props the id of the task */
export function ShellPage({ name: id }) {
  const { admin, flags } = useContext(App);
  useCluster();
  const { answer } = useLoad((signal) => call('ListTasks', { ids: [id], ...STALE }, signal), []);
  const [typed, setTyped] = useState('sh');
  const [run, setRun] = useState(/** @type {{number: number, words: string[], end?: string} | undefined} */ (undefined));
  if (!answer) return html`<${Loading} />`;
  const view = answer.tasks?.find((it) => it.task?.id === id);
  if (!view) return html`<${Missing} title="There is no such task." sub="It may have been replaced." />`;
  const words = typed.split(/\s+/).filter(Boolean);
  const open = run && !run.end;
  /** @param {Event} event */
  const start = (event) => {
    event.preventDefault();
    setRun({ number: (run?.number ?? 0) + 1, words });
  };
  const trail = html`<a href="#/">Services</a> / <a href=${addressOf('services', view.serviceName)}>${view.serviceName}</a> / ${taskName(view)}`;
  const sub = admin
    ? `It runs on ${view.nodeName}, beside the task's program, and ends when you leave this page. Managers log who opened it.`
    : 'That needs the rights of an admin.';
  return html`
    <${Head} trail=${trail} title="A shell in ${taskName(view)}" sub=${sub} />
    ${
      admin &&
      html`
        <section class="panel" aria-label="Shell">
          <form class="shell" onSubmit=${start}>
            ${
              !open &&
              html`
                <label>Command
                  <input value=${typed} autocomplete="off" autocapitalize="off" spellcheck=${false}
                    onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setTyped(event.target.value)} />
                </label>
                <button class="main" disabled=${!words.length}>${run ? 'Open again' : 'Open shell'}</button>`
            }
            <code>${commandLine(['mure', ...flags, 'exec', '-it', id, ...words])}</code>
            <span class="soft" role="status">${open ? 'Shift+Tab leaves the terminal.' : run?.end}</span>
          </form>
          ${run && html`<${Terminal} key=${run.number} task=${id} words=${run.words} ended=${(/** @type {string} */ end) => setRun({ ...run, end })} />`}
        </section>`
    }`;
}
