// What pages are put together of.
/** @import * as v1 from 'mure/v1' */
/** @import { ComponentChildren } from 'preact' */
import { stateNow, useTick, wallNow } from '../cluster/clock.js';
import { useTitle } from '../cluster/hooks.js';
import { html } from '../preact.js';
import { addressOf } from '../routes.js';
import { ago, joined, span } from '../words.js';

/** @param {{trail?: ComponentChildren, title: string, sub?: string, children?: ComponentChildren}} props children are buttons */
export function Head({ trail, title, sub, children }) {
  useTitle(title);
  return html`
    <div class="head">
      <div>
        ${trail && html`<p class="trail">${trail}</p>`}
        <h1>${title}</h1>
        <p class="sub">${sub}</p>
      </div>
      <div class="buttons">${children}</div>
    </div>`;
}

/** @param {{title: string, sub: string}} props */
export const Missing = ({ title, sub }) => html`<${Head} title=${title} sub=${sub} /><a class="button" href="#/">To the overview</a>`;

export const Loading = () => html`<h1 class="loading">Asking the managers …</h1>`;

/** @typedef {{title: string, note?: ComponentChildren, tools?: ComponentChildren, mark?: string, children?: ComponentChildren}} Titled */

/** A sheet with its heading inside. @param {Titled} props */
export const Panel = ({ title, note, tools, children }) => html`
  <section class="panel" aria-label=${title}>
    <div class="title"><h2>${title} <span>${note}</span></h2><div class="tools">${tools}</div></div>
    ${children}
  </section>`;

/** A heading above a sheet. @param {Titled} props */
export const Group = ({ title, note, mark, children }) => html`
  <section class="group" aria-label=${title}>
    <h2>${mark && html`<i class="dot ${mark}" />`}${title} <span>${note}</span></h2>
    ${children}
  </section>`;

/** Those without a value are left out. @param {{facts: [string, ComponentChildren][], sheet?: boolean}} props */
export const Facts = ({ facts, sheet }) => html`
  <dl class="facts ${sheet ? 'sheet' : ''}">
    ${facts.filter(([, value]) => value).map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}
  </dl>`;

/** @param {v1.DifferenceJson} change */
function Change({ field = '', before, after }) {
  const [, list, key] = /^(.*(?:env|labels))\.(.*)$/.exec(field) ?? [];
  const name = (list ?? field).replace(/^task\.(container\.)?/, '');
  if (key) {
    return html`
      ${before !== undefined && html`<li>${name} <del>- ${key}=${before}</del></li>`}
      ${after !== undefined && html`<li>${name} <ins>+ ${key}=${after}</ins></li>`}`;
  }
  // Of an image that keeps its name the tags say all.
  const common = name === 'image' ? (/^[^@]*:/.exec(before ?? '')?.[0] ?? '') : '';
  const from = after?.startsWith(common) ? common.length : 0;
  return html`<li>${name} <del>${before?.slice(from) ?? 'none'}</del> → <ins>${after?.slice(from) ?? 'none'}</ins></li>`;
}

/** @param {{changes?: v1.DifferenceJson[]}} props */
export const Changes = ({ changes = [] }) =>
  changes.length > 0 && html`<ul class="changes">${changes.map((change) => html`<${Change} ...${change} />`)}</ul>`;

/** What a rollout waits for, counting down between messages. @param {{wait: v1.RolloutWaitJson}} props */
export function Wait({ wait }) {
  useTick(1000);
  const left = Number(wait.untilClockMillis ?? 0) - stateNow();
  return joined([wait.words, left > 0 && `${span(left)} left`], ': ');
}

/** Why something is not as wanted, in the words of `mure explain`. @param {{explanations: v1.ExplanationJson[], of: string}} props */
export const Troubles = ({ explanations, of }) =>
  explanations.length > 0 &&
  html`
    <section class="panel troubles" aria-label="What is not as wanted">
      ${explanations.map((it) => {
        const others = it.others ?? [];
        const names = joined([it.name, ...others.slice(0, 3), others.length > 3 && `${others.length - 3} more`]);
        const tone = { URGENCY_BROKEN: 'broken', URGENCY_WAITS: 'waits' }[String(it.urgency)] ?? '';
        return html`
          <div class="trouble ${tone}">
            <p><b>${joined([names !== of && names, it.summary], ': ')}</b> <small>${ago(it.since, wallNow())}</small></p>
            ${it.details?.map((line) => html`<p>${line}</p>`)}
            ${it.followsFrom?.map(({ subject, id, name, words }) => {
              const address = subject === 'NODE' ? addressOf('nodes', id) : subject === 'SERVICE' && addressOf('services', name);
              return html`<p>because ${address ? html`<a href=${address}>${words}</a>` : words}</p>`;
            })}
            ${it.step && html`<p>${it.step}</p>`}
            ${it.command && html`<p><code>${it.command}</code></p>`}
          </div>
          ${it.lastOutput && html`<pre class="output">${it.lastOutput.join('\n')}</pre>`}`;
      })}
    </section>`;
