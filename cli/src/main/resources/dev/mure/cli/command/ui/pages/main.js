// The entry point and the layout shared by all pages.
/** @import { Action } from './actions/definitions.js' */
/** @import { Outage } from './cluster/subscribe.js' */

import { ActionDialog } from './actions/dialog.js';
import { call, openSession, toCallError } from './cluster/api.js';
import { AppContext, useQuery } from './cluster/hooks.js';
import { CONNECTING, liveLabel } from './cluster/subscribe.js';
import { Loading, NotFound } from './components/panels.js';
import { KeyboardShortcuts } from './components/shortcuts.js';
import { formatTime } from './format.js';
import { html, render, useLayoutEffect, useMemo, useRef, useState } from './preact.js';
import { useRoute } from './routes.js';
import { Overview } from './views/overview.js';

/**
 * Loads the other pages lazily: they are nearly half of the code, and the overview does not need them.
 * @param {{kind: string, name: string}} route
 */
function LazyPage(route) {
  const { data, error } = useQuery(() => import('./views/pages.js'), []);
  if (data) return html`<${data.Page} ...${route} />`;
  return error ? html`<${NotFound} title="This page failed to load." subtitle=${error.message} />` : html`<${Loading} />`;
}

/** Replaces everything on the screen, and so discards the data of the pages. @param {string} title @param {string} reason */
const showRefusal = (title, reason) => render(html`<main><h1>${title}</h1><p class="subtitle">${reason}</p></main>`, document.body);

/** @param {string} reason */
function setDenial(reason) {
  document.title = 'mure';
  showRefusal('You have no access to this cluster.', `${reason}: restart 'mure ui' with a certificate that has access`);
}

/** @param {{context: string, flags: string[]}} session */
function App({ context, flags }) {
  const route = useRoute();
  const [{ query, submitted }, setSearch] = useState({ query: '', submitted: false });
  /** @param {string} text */
  const setQuery = (text) => setSearch({ query: text, submitted: false });
  const submitSearch = () => setSearch((search) => ({ ...search, submitted: Boolean(search.query) }));
  /** @param {string | undefined} result */
  function openResult(result) {
    setQuery(result === location.hash ? '' : query);
    if (result) location.hash = result;
  }
  const [outage, setOutage] = useState(/** @type {Outage | undefined} */ (CONNECTING));
  const [dialog, setDialog] = useState(/** @type {{action: Action} | undefined} */ (undefined));
  /** @param {Action} action */
  const openDialog = (action) => setDialog({ action });
  // The browser reports a close later, when the next dialog may be open already.
  const onDialogClosed = () => setDialog((current) => (current === dialog ? undefined : current));
  const caller = useQuery((signal) => call('GetCaller', {}, signal), []).data;
  const isAdmin = caller?.role === 'OPERATOR_ROLE_ADMIN';
  const appContext = useMemo(() => ({ isAdmin, outage, setOutage, setDenial, openDialog, flags }), [isAdmin, outage]);
  const mainRef = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    setQuery('');
    setDialog(undefined);
    scrollTo(0, 0);
    mainRef.current?.focus({ preventScroll: true });
  }, [route]);
  /** Clears the search on a link to the current page, which fires no hashchange. @param {{target: Element}} event */
  const onClick = ({ target }) => target.closest('a')?.href === location.href && setQuery('');
  // A shell would end with its page. Other pages give up their streams during a search.
  const keepsPage = route.kind === 'shell' || (route.kind && !query);
  return html`
    <${AppContext.Provider} value=${appContext}>
      <header onClick=${onClick}>
        <a class="brand" href="#/"><img src="/logo.svg" alt="" />mure</a>
        ${context !== 'default' && html`<span class="context">${context}</span>`}
        <nav aria-label="Pages">
          <a class="wide" href="#/" aria-current=${route.kind ? undefined : 'page'}>Overview</a>
          <a href="#/volumes" aria-current=${route.kind === 'volumes' ? 'page' : undefined}>Volumes</a>
          <a href="#/events" aria-current=${route.kind === 'events' ? 'page' : undefined}>Events</a>
        </nav>
        <input id="find" type="search" aria-label="Find a service, node, domain or port" placeholder="Find a name, domain or port  /"
          autocomplete="off" spellcheck=${false} value=${query}
          onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setQuery(event.target.value)} />
        ${caller && html`<span class="caller wide">${[caller.name, !isAdmin && 'read-only'].filter(Boolean).join(', ')}</span>`}
        <span class="connection"><i class="dot ${outage ? 'waits' : 'runs'}" /><span>${liveLabel(outage)}</span></span>
      </header>
      <div role="status">
        ${
          outage?.reason &&
          html`<p class="outage"><b>${outage.reason}.</b>${' '}
            ${outage.snapshotTime && `Showing data from ${formatTime(outage.snapshotTime)}.`}</p>`
        }
      </div>
      <main ref=${mainRef} tabindex="-1" class=${outage?.reason ? 'stale' : ''} onClick=${onClick}>
        ${keepsPage && html`<div hidden=${Boolean(query)}><${LazyPage} ...${route} /></div>`}
        ${(!route.kind || query) && html`<${Overview} query=${query} onOpen=${submitted ? openResult : undefined} />`}
      </main>
      <${KeyboardShortcuts} query=${query} onClear=${() => setQuery('')} onSubmit=${submitSearch} />
      ${dialog && html`<${ActionDialog} key=${dialog} action=${dialog.action} onClose=${onDialogClosed} />`}
    <//>`;
}

try {
  render(html`<${App} ...${await openSession()} />`, document.body);
} catch (cause) {
  showRefusal('The web UI requires its access key.', toCallError(cause).message);
  addEventListener('hashchange', () => location.reload());
}
