// The domains of a service, with their certificates and problems.
/** @import * as v1 from 'mure/v1' */
import { wallNow } from '../cluster/clock.js';
import { useDomains } from '../cluster/hooks.js';
import { Section } from '../components/panels.js';
import { describeCertificate, formatTimeUntil, joinNonEmpty } from '../format.js';
import { html } from '../preact.js';

/** @param {{view: v1.DomainViewJson}} props */
function DomainRow({ view }) {
  const { domain = {}, url = '', certificate, problem, nextAttempt } = view;
  const isLink = /^https?:\/\/[^*]+$/.test(url);
  const routing = joinNonEmpty([
    domain.redirect ? `redirects to ${domain.redirect}` : `port ${domain.target}`,
    domain.protocol === 'H2C' && 'h2c',
    domain.basicAuth && 'basic auth',
    domain.sticky && 'sticky',
  ]);
  const isServed = certificate && Date.parse(certificate.notAfter ?? '') > wallNow();
  return html`
    <li>
      <p>${isLink ? html`<a href=${url} target="_blank" rel="noreferrer">${url}</a>` : url} <small>${routing}</small></p>
      <p class="muted">${describeCertificate(view, wallNow())}</p>
      ${problem && html`<p class="problem ${isServed ? 'waits' : 'broken'}">${problem.message}</p>`}
      ${nextAttempt && html`<p class="muted">${problem || !certificate ? 'Next attempt' : 'Renewal'} ${formatTimeUntil(nextAttempt, wallNow())}</p>`}
    </li>`;
}

/** @param {{id: string, domains: v1.DomainJson[]}} props */
export function Domains({ id, domains }) {
  const views = useDomains(id, domains);
  return html`
    <${Section} title="Domains">
      <ul class="sheet domains">${views.map((view) => html`<${DomainRow} key=${view.url} view=${view} />`)}</ul>
    <//>`;
}
