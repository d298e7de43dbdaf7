// The shell page. A shell starts only on a button press, never from a URL.
import { call, STALE } from '../cluster/api.js';
import { AppContext, useCluster, useQuery } from '../cluster/hooks.js';
import { Loading, NotFound, PageHeader } from '../components/panels.js';
import { formatCommand, taskName } from '../format.js';
import { html, useContext, useState } from '../preact.js';
import { routeTo } from '../routes.js';
import { splitCommand } from '../terminal/command.js';
import { Terminal } from '../terminal/terminal.js';

/** @param {{name: string}} props the id of the task */
export function ShellPage({ name: id }) {
  const { isAdmin, flags } = useContext(AppContext);
  useCluster();
  const { data } = useQuery((signal) => call('ListTasks', { ids: [id], ...STALE }, signal), []);
  const [input, setInput] = useState('sh');
  const [session, setSession] = useState(/** @type {{sequence: number, args: string[], exitMessage?: string} | undefined} */ (undefined));
  if (!data) return html`<${Loading} />`;
  const view = data.tasks?.find((candidate) => candidate.task?.id === id);
  if (!view) return html`<${NotFound} title="There is no such task." subtitle="It may have been replaced." />`;
  const args = splitCommand(input);
  const isOpen = session && !session.exitMessage;
  const status = args ? session?.exitMessage : 'Close the quote, or remove the last backslash.';
  /** @param {Event} event */
  const start = (event) => {
    event.preventDefault();
    if (args) setSession({ sequence: (session?.sequence ?? 0) + 1, args });
  };
  const breadcrumbs = html`<a href="#/">Services</a> / <a href=${routeTo('services', view.serviceName)}>${view.serviceName}</a> / ${taskName(view)}`;
  const subtitle = isAdmin
    ? `The shell runs on ${view.nodeName}, alongside the task's process, and exits when you leave this page. Managers log who opened it.`
    : 'Opening a shell requires the admin role.';
  return html`
    <${PageHeader} breadcrumbs=${breadcrumbs} title="A shell in ${taskName(view)}" subtitle=${subtitle} />
    ${
      isAdmin &&
      html`
        <section class="panel" aria-label="Shell">
          <form class="shell" onSubmit=${start}>
            ${
              !isOpen &&
              html`
                <label>Command
                  <input value=${input} autocomplete="off" autocapitalize="off" spellcheck=${false}
                    onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setInput(event.target.value)} />
                </label>
                <button class="main" disabled=${!args?.length}>${session ? 'Reopen' : 'Open shell'}</button>`
            }
            <code>${formatCommand(['mure', ...flags, 'exec', '-it', id, ...(args ?? [])])}</code>
            <span class="muted" role="status">${isOpen ? 'Shift+Tab leaves the terminal.' : status}</span>
          </form>
          ${session && html`<${Terminal} key=${session.sequence} task=${id} args=${session.args} onExit=${(/** @type {string} */ exitMessage) => setSession({ ...session, exitMessage })} />`}
        </section>`
    }`;
}
