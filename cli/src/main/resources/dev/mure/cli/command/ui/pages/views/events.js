// What happened and who did it, newest first.
/** @import * as v1 from 'mure/v1' */
import { follow } from '../cluster/follow.js';
import { useCluster } from '../cluster/hooks.js';
import { Changes, Head, Panel } from '../parts/panels.js';
import { html, useEffect, useState } from '../preact.js';
import { addressOf } from '../routes.js';
import { counted, eventWords, timeOfDay } from '../words.js';

/** As many as the cluster keeps. */
const KEPT = 10_000;
const AT_A_TIME = 100;
const BETWEEN_DRAWINGS = 100;
const DAY = new Intl.DateTimeFormat('en', { weekday: 'long', month: 'long', day: 'numeric' });

/** @typedef {v1.EventJson & ReturnType<typeof eventWords> & {key: number}} Happening */

function useEvents() {
  const [seen, setSeen] = useState(/** @type {{events?: Happening[], trouble?: string}} */ ({}));
  useEffect(() => {
    /** @type {Happening[]} */
    const events = [];
    let count = 0;
    /** @type {string | undefined} */
    let afterIndex;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const stop = follow('WatchEvents', {
      request: () => ({ since: '2000-01-01T00:00:00Z', afterIndex }),
      take(message) {
        afterIndex = message.index;
        for (const event of message.events ?? []) events.push({ ...event, ...eventWords(event), key: count++ });
        events.splice(0, events.length - KEPT);
        timer ??= setTimeout(() => {
          timer = undefined;
          setSeen({ events: events.toReversed() });
        }, BETWEEN_DRAWINGS);
      },
      broke: ({ code, message }) => code !== 'unavailable' && setSeen({ trouble: message }),
    });
    return () => {
      stop();
      clearTimeout(timer);
    };
  }, []);
  return seen;
}

/** @param {{event: Happening, there: boolean}} props */
function Event({ event: { at, type, id, name, what, why, changes, by }, there }) {
  const address = type === 'node' ? addressOf('nodes', id) : addressOf('services', name);
  return html`
    <tr>
      <td class="soft when"><time datetime=${at}>${timeOfDay(at)}</time></td>
      <td class="soft wide">${type}</td>
      <td>
        ${there ? html`<a class="name" data-row href=${address}>${name}</a>` : html`<b>${name}</b>`} ${what}
        ${why && html`<span class="soft">: ${why}</span>`}
        <${Changes} changes=${changes} />
      </td>
      <td class=${by ? '' : 'soft'}>${by || 'the cluster'}</td>
    </tr>`;
}

export function EventsPage() {
  const picture = useCluster();
  const { events, trouble } = useEvents();
  const [sought, setSought] = useState('');
  const [most, setMost] = useState(AT_A_TIME);
  const found = (events ?? []).filter(
    (it) => !sought || `${it.type} ${it.name} ${it.what} ${it.by}`.toLowerCase().includes(sought.toLowerCase()),
  );
  const shown = found.slice(0, most);
  const there = new Set([...(picture?.services ?? []), ...(picture?.nodes ?? [])].map((it) => it.id));
  /** @param {Happening | undefined} event */
  const dayOf = (event) => event?.at && DAY.format(new Date(event.at));
  const tools = html`
    <input type="search" aria-label="Filter the events" placeholder="Filter" value=${sought}
      onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setSought(event.target.value)} />`;
  return html`
    <${Head} title=${events ? `${counted(events.length, 'thing')} happened.` : 'What happened'}
      sub=${trouble ?? 'The cluster remembers a day, and nothing of single tasks.'} />
    <${Panel} title="Events" note="newest first, live" tools=${tools}>
      <table class="events">
        <thead><tr><th>When</th><th class="wide">Kind</th><th>What</th><th>Who</th></tr></thead>
        <tbody>
          ${shown.flatMap((event, at) => [
            dayOf(event) !== dayOf(shown[at - 1]) && html`<tr key=${dayOf(event)} class="day"><td colspan="4">${dayOf(event)}</td></tr>`,
            html`<${Event} key=${event.key} event=${event} there=${there.has(event.id)} />`,
          ])}
        </tbody>
      </table>
      ${found.length > most && html`<button class="quiet" onClick=${() => setMost(2 * most)}>Show earlier ones</button>`}
    <//>`;
}
