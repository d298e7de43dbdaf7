// The volumes page: where each volume is, who uses it, and its newest backup.
/** @import * as v1 from 'mure/v1' */

import { wallNow } from '../cluster/clock.js';
import { AppContext, useCluster, useVolumes } from '../cluster/hooks.js';
import { byName } from '../cluster/snapshots.js';
import { Loading, NotFound, PageHeader, Panel } from '../components/panels.js';
import { formatNumber, pluralize } from '../format.js';
import { html, useContext, useState } from '../preact.js';
import { routeTo } from '../routes.js';
import { describeBackups, describeHolder, holdersOf, isBackingUp, volumeState, volumesHeading } from '../volumes.js';

const PAGE_SIZE = 100;
/** A global service has the same volume on every node. */
const MAX_NAMES = 5;

/** @param {{count: number}} props */
const More = ({ count }) => count > MAX_NAMES && html`<p class="muted">and ${formatNumber(count - MAX_NAMES)} more</p>`;

/** @param {{node: v1.VolumeNodeJson}} props */
function Holder({ node }) {
  const name = node.removed ? node.name : html`<a href=${routeTo('nodes', node.id)}>${node.name}</a>`;
  if (node.outdated) return html`<p class="muted">outdated copy on ${name}${node.deleting && ', being deleted'}</p>`;
  return html`<p>${name} <span class="error">${describeHolder(node)}</span></p>`;
}

/** @param {{slot: string}} props such as `db.1` */
const User = ({ slot }) => html`<p><a href=${routeTo('services', slot.replace(/\.\d+$/, ''))}>${slot}</a></p>`;

/** @param {{view: v1.VolumeViewJson}} props */
function VolumeRow({ view }) {
  const { isAdmin, outage, openDialog } = useContext(AppContext);
  const { volume: { name = '' } = {}, move } = view;
  const holders = holdersOf(view);
  const nodes = [
    ...holders.toSorted((a, b) => describeHolder(b).length - describeHolder(a).length),
    ...(view.nodes ?? []).filter((node) => node.outdated),
  ];
  const users = holders.flatMap((node) => node.users ?? []);
  const backups = describeBackups(view, wallNow());
  return html`
    <tr data-volume=${name}>
      <th scope="row"><i class="dot ${volumeState(view)}" /> <b>${name}</b></th>
      <td data-label="Node">
        ${!holders.length && html`<p class="muted">on no node</p>`}
        ${nodes.slice(0, MAX_NAMES).map((node) => html`<${Holder} key=${node.id} node=${node} />`)}
        <${More} count=${nodes.length} />
        ${move && html`<p>${move.move?.restore ? 'Restoring' : 'Moving'}: ${move.activity}</p>`}
      </td>
      <td data-label="Used by">
        ${users.length ? users.slice(0, MAX_NAMES).map((slot) => html`<${User} key=${slot} slot=${slot} />`) : html`<p class="muted">unused</p>`}
        <${More} count=${users.length} />
      </td>
      <td data-label="Newest backup">
        <p><time datetime=${view.backups?.newest}>${backups.newest}</time> <span class="muted">${backups.activity}</span></p>
        ${backups.problem && html`<p class="error">${backups.problem}</p>`}
      </td>
      <td class="task-actions">
        ${
          isAdmin &&
          holders.length > 0 &&
          html`
            <button class="quiet" aria-label="Back up now: ${name}" disabled=${Boolean(outage || move || isBackingUp(view))}
              onClick=${() => openDialog({ kind: 'BACK_UP_NOW', target: name })}>Back up now</button>`
        }
      </td>
    </tr>`;
}

export function VolumesPage() {
  // Reports outages, and keeps the clocks in step with the cluster's.
  useCluster();
  const { volumes, error } = useVolumes();
  const [query, setQuery] = useState('');
  const [limit, setLimit] = useState(PAGE_SIZE);
  if (!volumes) return error ? html`<${NotFound} title="The volumes failed to load." subtitle=${error.message} />` : html`<${Loading} />`;
  /** @param {v1.VolumeViewJson} view */
  const textOf = ({ volume, nodes = [] }) => [volume?.name, ...nodes.flatMap((node) => [node.name, ...(node.users ?? [])])].join(' ');
  /** Only problems are moved up, so that a row stays in place while its backup runs. @param {v1.VolumeViewJson} view */
  const rank = (view) => (volumeState(view) === 'broken' ? 0 : 1);
  const matches = volumes
    .filter((view) => textOf(view).toLowerCase().includes(query.toLowerCase()))
    .sort((a, b) => rank(a) - rank(b) || byName(a.volume ?? {}, b.volume ?? {}));
  const withoutBackup = volumes.filter((view) => !view.backups?.newest).length;
  const subtitle = volumes.length
    ? withoutBackup > 0 && `${pluralize(withoutBackup, 'volume has', 'volumes have')} never been backed up.`
    : 'A volume appears here when a task mounts it.';
  const toolbar = html`
    <input type="search" aria-label="Filter the volumes" placeholder="Filter" value=${query}
      onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setQuery(event.target.value)} />`;
  return html`
    <${PageHeader} title=${volumesHeading(volumes)} subtitle=${error?.message ?? subtitle} />
    ${
      volumes.length > 0 &&
      html`
        <${Panel} title="Volumes" note=${formatNumber(matches.length)} toolbar=${toolbar}>
          <table class="volumes">
            <thead>
              <tr><th>Volume</th><th>Node</th><th>Used by</th><th>Newest backup</th><th><span class="visually-hidden">Actions</span></th></tr>
            </thead>
            <tbody>${matches.slice(0, limit).map((view) => html`<${VolumeRow} key=${view.volume?.name} view=${view} />`)}</tbody>
          </table>
          ${matches.length > limit && html`<button class="quiet" onClick=${() => setLimit(2 * limit)}>Show more</button>`}
        <//>`
    }`;
}
