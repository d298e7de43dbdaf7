// The events page: cluster events and their authors, newest first.
/** @import * as v1 from 'mure/v1' */

import { useCluster } from '../cluster/hooks.js';
import { CONNECTING, liveLabel, subscribe } from '../cluster/subscribe.js';
import { PageHeader, Panel } from '../components/panels.js';
import { describeEvent, showsText } from '../events.js';
import { pluralize } from '../format.js';
import { html, useEffect, useState } from '../preact.js';
import { routeTo } from '../routes.js';

/** Matches the cluster's retention limit. */
const MAX_EVENTS = 10_000;
const PAGE_SIZE = 100;
const RENDER_INTERVAL_MS = 100;
const DAY_FORMAT = new Intl.DateTimeFormat('en', { weekday: 'long', month: 'long', day: 'numeric' });

/** @typedef {v1.EventJson & ReturnType<typeof describeEvent> & {key: number}} DescribedEvent */

function useEvents() {
  const [state, setState] = useState(/** @type {{events?: DescribedEvent[], error?: string}} */ ({}));
  const [label, setLabel] = useState(liveLabel(CONNECTING));
  useEffect(() => {
    /** @type {DescribedEvent[]} */
    const events = [];
    let nextKey = 0;
    /** @type {string | undefined} */
    let afterIndex;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const unsubscribe = subscribe('WatchEvents', {
      request: () => ({ since: '2000-01-01T00:00:00Z', afterIndex }),
      onMessage(message) {
        afterIndex = message.index;
        for (const event of message.events ?? []) events.push({ ...event, ...describeEvent(event), key: nextKey++ });
        events.splice(0, events.length - MAX_EVENTS);
        timer ??= setTimeout(() => {
          timer = undefined;
          setState({ events: events.toReversed() });
        }, RENDER_INTERVAL_MS);
      },
      onError: ({ code, message }) => code !== 'unavailable' && setState({ error: message }),
      onOutage: (outage) => setLabel(liveLabel(outage)),
    });
    return () => {
      unsubscribe();
      clearTimeout(timer);
    };
  }, []);
  return { ...state, label };
}

/** @param {{event: DescribedEvent, exists: boolean}} props */
function EventRow({ event: { at, time, type, id, name, description, reason, changes, by, requested }, exists }) {
  const href = type === 'node' ? routeTo('nodes', id) : routeTo('services', name);
  const label = exists ? html`<a class="name" data-row href=${href}>${name}</a>` : html`<b>${name}</b>`;
  return html`
    <tr>
      <td class="muted when"><time datetime=${at}>${time}</time></td>
      <td>
        <span class="muted">${type}</span> ${label} ${description}${reason && html`<span class="muted">: ${reason}</span>`}
        ${changes.length > 0 && html`<ul class="changes">${changes.map((line) => html`<li>${line}</li>`)}</ul>`}
      </td>
      <td class=${requested ? '' : 'muted'}>${by}</td>
    </tr>`;
}

export function EventsPage() {
  const snapshot = useCluster();
  const { events, error, label } = useEvents();
  const [query, setQuery] = useState('');
  const [limit, setLimit] = useState(PAGE_SIZE);
  const matches = (events ?? []).filter((item) => !query || showsText(item, query));
  const shown = matches.slice(0, limit);
  const existingIds = new Set([...(snapshot?.services ?? []), ...(snapshot?.nodes ?? [])].map((item) => item.id));
  /** @param {DescribedEvent | undefined} event */
  const dayOf = (event) => event?.at && DAY_FORMAT.format(new Date(event.at));
  const toolbar = html`
    <input type="search" aria-label="Filter the events" placeholder="Filter" value=${query}
      onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setQuery(event.target.value)} />`;
  return html`
    <${PageHeader} title=${events ? pluralize(events.length, 'event') : 'Events'}
      subtitle=${error ?? 'Events are retained for one day. Of tasks, only failures are listed.'} />
    <${Panel} title="Events" note="newest first, ${label}" toolbar=${toolbar}>
      <table class="events">
        <thead><tr><th>Time</th><th>Event</th><th>User</th></tr></thead>
        <tbody>
          ${shown.flatMap((event, index) => [
            dayOf(event) !== dayOf(shown[index - 1]) && html`<tr key=${dayOf(event)} class="day"><td colspan="3">${dayOf(event)}</td></tr>`,
            html`<${EventRow} key=${event.key} event=${event} exists=${existingIds.has(event.id)} />`,
          ])}
        </tbody>
      </table>
      ${matches.length > limit && html`<button class="quiet" onClick=${() => setLimit(2 * limit)}>Show earlier events</button>`}
    <//>`;
}
