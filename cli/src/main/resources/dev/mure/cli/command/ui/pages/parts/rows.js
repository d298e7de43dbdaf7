// A service or node in a list: what it is, what is wrong, and one button.
/** @import * as v1 from 'mure/v1' */
import { Button } from '../deeds/button.js';
import { html } from '../preact.js';
import { addressOf } from '../routes.js';
import { about, joined, millis, number, shortImage } from '../words.js';
import { Cells, cellsInWords } from './cells.js';
import { Wait } from './panels.js';

/** All of a row leads to its page, yet its text can be selected. @param {MouseEvent & {target: Element, currentTarget: Element}} event */
export function openRow({ target, currentTarget }) {
  if (target.closest('a, button') || getSelection()?.toString()) return;
  /** @type {HTMLElement | null} */ (currentTarget.querySelector('[data-row]'))?.click();
}

/** @param {{explanation: v1.ExplanationJson, more?: number}} props */
function Says({ explanation: { summary, lastOutput, step }, more }) {
  const output = lastOutput?.findLast((line) => line.trim());
  return html`
    <p>${summary}${more ? html` <small>and ${more} more</small>` : ''}</p>
    <p class="next">${output ? html`<samp>${output}</samp>` : step}</p>`;
}

/** @param {{service: v1.ServiceSummaryJson}} props */
function Progress({ service: { rollout, image, group, cells = {} } }) {
  if (!rollout) return html`<p>${group !== 'GROUP_RUNS' && `${cellsInWords(cells)} `}<code class="soft">${shortImage(image)}</code></p>`;
  const done = `${number(rollout.done)} of ${number(rollout.slots)} slots run ${shortImage(image)}`;
  return html`
    <p>${joined([done, rollout.estimate && `${about(millis(rollout.estimate))} left`])}</p>
    <p class="next counting">${rollout.waits?.slice(0, 2).map((wait, at) => html`${at ? ' · ' : ''}<${Wait} wait=${wait} />`)}</p>`;
}

/** @param {v1.ServiceSummaryJson} service */
export const countOf = (service) => `${(service.job ? service.cells?.completed : service.running) ?? 0}/${service.desired ?? 0}`;

/** @param {{service: v1.ServiceSummaryJson, place?: number, says?: string}} props what a stack knows of it comes first */
export function ServiceRow({ service, place, says }) {
  const { id, name, group, explanation, offered } = service;
  const explained = group !== 'GROUP_ROLLING_OUT' || !service.rollout ? explanation : undefined;
  const action = explained?.action ?? (offered?.includes('PAUSE') ? { kind: 'PAUSE', target: id, targetName: name } : undefined);
  return html`
    <li class="row" data-service=${name} data-count=${countOf(service)} onClick=${openRow}>
      <span class="name">${place && html`<span class="place">${place}</span>`}<a data-row href=${addressOf('services', name)}>${name}</a></span>
      <span class="kind"><${Cells} cells=${service.cells} /></span>
      <span class="count ${group === 'GROUP_BROKEN' ? 'bad' : ''}">${countOf(service)}</span>
      <div class="says">
        ${says && html`<p>${says}</p>`}
        ${
          explained
            ? html`<${Says} explanation=${explained} more=${service.moreExplanations} />`
            : !says && html`<${Progress} service=${service} />`
        }
      </div>
      ${action && html`<${Button} action=${action} />`}
    </li>`;
}

/** Of a node, or of the cluster itself. @param {{node?: v1.NodeSummaryJson, explanation?: v1.ExplanationJson}} props */
export const TroubleRow = ({ node, explanation = node?.explanation ?? {} }) => html`
  <li class="row" data-node=${node?.name} onClick=${openRow}>
    <span class="name">${node ? html`<a data-row href=${addressOf('nodes', node.id)}>${node.name}</a>` : 'cluster'}</span>
    <span class="kind">${node && 'node'}</span>
    <span class="count" />
    <div class="says"><${Says} explanation=${explanation} /></div>
    ${explanation.action && html`<${Button} action=${explanation.action} />`}
  </li>`;
