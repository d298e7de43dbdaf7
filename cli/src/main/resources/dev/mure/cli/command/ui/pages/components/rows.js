// List rows for services and nodes: name, status and at most one action.
/** @import * as v1 from 'mure/v1' */
import { ActionButton } from '../actions/button.js';
import { formatEstimate, formatNumber, formatShare, joinNonEmpty, parseDuration, serviceImage } from '../format.js';
import { html } from '../preact.js';
import { routeTo } from '../routes.js';
import { nameInStack } from '../services.js';
import { Cells, describeCells } from './cells.js';
import { Wait } from './panels.js';

/** Makes the whole row a link, while its text stays selectable. @param {MouseEvent & {target: Element, currentTarget: Element}} event */
export function onRowClick({ target, currentTarget }) {
  if (target.closest('a, button') || getSelection()?.toString()) return;
  /** @type {HTMLElement | null} */ (currentTarget.querySelector('[data-row]'))?.click();
}

/** @param {{explanation: v1.ExplanationJson, moreCount?: number}} props */
function Explanation({ explanation: { summary, lastOutput, step }, moreCount }) {
  const output = lastOutput?.findLast((line) => line.trim());
  return html`
    <p>${summary}${moreCount ? html` <small>and ${moreCount} more</small>` : ''}</p>
    <p class="next">${output ? html`<samp>${output}</samp>` : step}</p>`;
}

/** @param {{service: v1.ServiceSummaryJson}} props */
function Progress({ service }) {
  const { rollout, group, nextRun, cells = {} } = service;
  const image = serviceImage(service);
  if (nextRun) return html`<p>${nextRun} <code class="muted">${image}</code></p>`;
  if (!rollout) return html`<p>${group !== 'GROUP_RUNS' && `${describeCells(cells)} `}<code class="muted">${image}</code></p>`;
  const done = `${formatNumber(rollout.done)} of ${formatNumber(rollout.slots)} slots run ${image}${formatShare(rollout)}`;
  return html`
    <p>${joinNonEmpty([done, rollout.estimate && `${formatEstimate(parseDuration(rollout.estimate))} left`])}</p>
    <p class="next countdown">${rollout.waits?.slice(0, 2).map((wait, index) => html`${index ? ' · ' : ''}<${Wait} wait=${wait} />`)}</p>`;
}

/** @param {v1.ServiceSummaryJson} service */
export const replicaCount = (service) =>
  service.nextRun ? 'idle' : `${(service.job ? service.cells?.completed : service.running) ?? 0}/${service.desired ?? 0}`;

/** Links to a service in a list that names its stack elsewhere. @param {{service: v1.ServiceSummaryJson}} props */
export const ServiceLink = ({ service }) =>
  html`<a data-row href=${routeTo('services', service.name)} aria-label=${service.name}>${nameInStack(service)}</a>`;

/** Shows the domains and ports by which the search found a service. @param {{matches?: string[]}} props */
export const Matches = ({ matches = [] }) => matches.length > 0 && html`<p class="matches muted">${matches.join(', ')}</p>`;

/**
 * @param {object} props
 * @param {v1.ServiceSummaryJson & {matches?: string[]}} props.service
 * @param {number} [props.position]
 * @param {string} [props.statusText] from the stack; is shown first
 */
export function ServiceRow({ service, position, statusText }) {
  const { id, name, group, explanation, offered } = service;
  const shownExplanation = group !== 'GROUP_ROLLING_OUT' || !service.rollout ? explanation : undefined;
  const action = shownExplanation?.action ?? (offered?.includes('PAUSE') ? { kind: 'PAUSE', target: id, targetName: name } : undefined);
  return html`
    <li class="row" data-service=${name} data-count=${replicaCount(service)} onClick=${onRowClick}>
      <span class="name">${position && html`<span class="position">${position}</span>`}<${ServiceLink} service=${service} /></span>
      <span class="kind"><${Cells} cells=${service.cells} /></span>
      <span class="count ${group === 'GROUP_BROKEN' ? 'bad' : ''}">${replicaCount(service)}</span>
      <div class="status">
        ${statusText && html`<p>${statusText}</p>`}
        ${
          shownExplanation
            ? html`<${Explanation} explanation=${shownExplanation} moreCount=${service.moreExplanations} />`
            : !statusText && html`<${Progress} service=${service} />`
        }
        <${Matches} matches=${service.matches} />
      </div>
      ${action && html`<${ActionButton} action=${action} />`}
    </li>`;
}

/** A problem of a node or of the cluster itself. @param {{node?: v1.NodeSummaryJson, explanation?: v1.ExplanationJson}} props */
export const ProblemRow = ({ node, explanation = node?.explanation ?? {} }) => html`
  <li class="row" data-node=${node?.name} onClick=${onRowClick}>
    <span class="name">${node ? html`<a data-row href=${routeTo('nodes', node.id)}>${node.name}</a>` : 'cluster'}</span>
    <span class="kind">${node && 'node'}</span>
    <span class="count" />
    <div class="status"><${Explanation} explanation=${explanation} /></div>
    ${explanation.action && html`<${ActionButton} action=${explanation.action} />`}
  </li>`;
