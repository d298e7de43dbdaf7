// The frame around all pages.
/** @import { Action } from './deeds/deeds.js' */
/** @import { Outage } from './cluster/hooks.js' */
import { call, errorOf, openSession } from './cluster/api.js';
import { App, useLoad } from './cluster/hooks.js';
import { Dialog } from './deeds/dialog.js';
import { Keys } from './parts/keys.js';
import { Loading, Missing } from './parts/panels.js';
import { html, render, useLayoutEffect, useMemo, useRef, useState } from './preact.js';
import { useRoute } from './routes.js';
import { Overview } from './views/overview.js';
import { timeOfDay } from './words.js';

/** Its modules are nearly half of all, and the overview does not wait for them. @param {{kind: string, name: string}} route */
function OtherPage(route) {
  const { answer, error } = useLoad(() => import('./views/pages.js'), []);
  if (answer) return html`<${answer.Page} ...${route} />`;
  return error ? html`<${Missing} title="This page did not come." sub=${error.message} />` : html`<${Loading} />`;
}

/** @param {{context: string, flags: string[]}} session */
function Frame({ context, flags }) {
  const route = useRoute();
  const [sought, setSought] = useState('');
  const [outage, setOutage] = useState(/** @type {Outage | undefined} */ (undefined));
  const [action, ask] = useState(/** @type {Action | undefined} */ (undefined));
  const caller = useLoad((signal) => call('GetCaller', {}, signal), []).answer;
  const admin = caller?.role === 'OPERATOR_ROLE_ADMIN';
  const surroundings = useMemo(() => ({ admin, outage, setOutage, ask, flags }), [admin, outage]);
  const main = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    setSought('');
    ask(undefined);
    scrollTo(0, 0);
    main.current?.focus({ preventScroll: true });
  }, [route]);
  /** A link to the page from which the search began changes no address. @param {{target: Element}} event */
  const clicked = ({ target }) => target.closest('a')?.href === location.href && setSought('');
  return html`
    <${App.Provider} value=${surroundings}>
      <header onClick=${clicked}>
        <a class="brand" href="#/"><img src="/logo.svg" alt="" />mure</a>
        ${context !== 'default' && html`<span class="context">${context}</span>`}
        <nav aria-label="Pages">
          <a class="wide" href="#/" aria-current=${route.kind ? undefined : 'page'}>Overview</a>
          <a href="#/events" aria-current=${route.kind === 'events' ? 'page' : undefined}>Events</a>
        </nav>
        <input id="find" type="search" aria-label="Find a service or node" placeholder="Find a service or node  /"
          autocomplete="off" spellcheck=${false} value=${sought}
          onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setSought(event.target.value)} />
        ${caller && html`<span class="caller wide">${[caller.name, !admin && 'read-only'].filter(Boolean).join(', ')}</span>`}
        <span class="link"><i class="dot ${outage ? 'waits' : 'runs'}" /><span>${outage ? 'not live' : 'live'}</span></span>
      </header>
      <div role="status">
        ${
          outage &&
          html`<p class="outage"><b>${outage.why}.</b>${' '}
            ${outage.pictureOf && `What you see is from ${timeOfDay(outage.pictureOf)}.`}</p>`
        }
      </div>
      <main ref=${main} tabindex="-1" class=${outage ? 'stale' : ''} onClick=${clicked}>
        ${route.kind && !sought ? html`<${OtherPage} ...${route} />` : html`<${Overview} sought=${sought} />`}
      </main>
      <${Keys} sought=${sought} clear=${() => setSought('')} />
      ${action && html`<${Dialog} action=${action} closed=${() => ask(undefined)} />`}
    <//>`;
}

try {
  render(html`<${Frame} ...${await openSession()} />`, document.body);
} catch (thrown) {
  render(html`<main><h1>These pages need their key.</h1><p class="sub">${errorOf(thrown).message}</p></main>`, document.body);
  addEventListener('hashchange', () => location.reload());
}
