// One service: what is wrong, its rollout, its logs and tasks; beside them where it came from.
/** @import * as v1 from 'mure/v1' */
/** @import { ServicePicture } from '../cluster/pictures.js' */
import { call } from '../cluster/api.js';
import { wallNow } from '../cluster/clock.js';
import { useLoad, useService, useUsage } from '../cluster/hooks.js';
import { Button } from '../deeds/button.js';
import { Logs } from '../parts/logs.js';
import { Head, Loading, Missing, Troubles } from '../parts/panels.js';
import { html, useState } from '../preact.js';
import { addressOf } from '../routes.js';
import { about, ago, joined, millis, number, serviceHeading, tasksRunning, usageSentence } from '../words.js';
import { Revisions, Settings } from './revisions.js';
import { Rollout, Slots } from './rollout.js';
import { Tasks } from './tasks.js';

/** @param {ServicePicture} picture */
function subOf({ summary, rollout }) {
  const tasks = joined([
    tasksRunning(summary.running, summary.desired),
    summary.extra && `${number(summary.extra)} more while they change over`,
    summary.rollout?.estimate && `${about(millis(summary.rollout.estimate))} left`,
  ]);
  const since = rollout?.pausedAt
    ? `Paused ${ago(rollout.pausedAt, wallNow())}.`
    : `Started ${ago(rollout?.rollout?.startedAt, wallNow())}.`;
  return joined([`${tasks}.`, summary.rollout && since], ' ');
}

/** @param {{picture: ServicePicture}} props */
function Buttons({ picture: { summary, service } }) {
  const offered = summary.offered ?? [];
  const advised = summary.explanation?.action;
  const kinds = [
    // To people these two are one.
    ...offered.filter((kind) => kind !== 'ROLL_BACK' || !offered.includes('ABORT')),
    'UPDATE_IMAGE',
    ...(summary.rollout ? [] : ['RESTART']),
    ...(service.spec?.replicated ? ['SCALE'] : []),
  ];
  const main = advised?.kind === 'ROLL_BACK' && offered.includes('ABORT') ? 'ABORT' : advised?.kind;
  return html`
    ${advised && advised.target !== summary.id && html`<${Button} action=${advised} main />`}
    ${kinds.map((kind) => html`<${Button} key=${kind} action=${{ kind, target: summary.id, targetName: summary.name }} main=${kind === main} />`)}`;
}

/** @param {{picture: ServicePicture}} props */
function Service({ picture }) {
  const { service, summary, rollout, course, tasks } = picture;
  const id = summary.id ?? '';
  const [only, setOnly] = useState(/** @type {{id: string, name: string} | undefined} */ (undefined));
  const usage = useUsage({ service: id }, tasks.length);
  const explained = useLoad(
    (signal) => (summary.moreExplanations ? call('Explain', { subjects: [id] }, signal) : undefined),
    [summary],
  ).answer;
  const explanations = (summary.moreExplanations && explained?.explanations) || (summary.explanation ? [summary.explanation] : []);
  const trail = html`<a href="#/">Services</a> / ${summary.stack && html`<a href=${addressOf('stacks', summary.stack)}>${summary.stack}</a> / `}${summary.name}`;
  return html`
    <${Head} trail=${trail} title=${serviceHeading(summary)} sub=${joined([subOf(picture), usageSentence(usage)], ' ')}>
      <${Buttons} picture=${picture} />
    <//>
    <div class="columns">
      <div>
        <${Troubles} explanations=${explanations} of=${summary.name} />
        ${
          summary.rollout && rollout && course
            ? html`<${Rollout} view=${rollout} course=${course} cells=${summary.cells} />`
            : tasks.length > 0 && html`<${Slots} tasks=${tasks} cells=${summary.cells} />`
        }
        <${Logs} whose=${{ target: id }} tasks=${summary.desired ?? 0} only=${only} showAll=${() => setOnly(undefined)} />
        <${Tasks} id=${id} tasks=${tasks} usage=${usage} showLog=${setOnly} />
      </div>
      <div>
        <${Revisions} service=${service} summary=${summary} />
        <${Settings} spec=${service.spec} summary=${summary} />
      </div>
    </div>`;
}

/** @param {{name: string}} props */
export function ServicePage({ name }) {
  const { picture, missing } = useService(name);
  if (missing) return html`<${Missing} title="There is no service ${name}." sub="If it is made, it shows here." />`;
  return picture ? html`<${Service} key=${picture.summary.id} picture=${picture} />` : html`<${Loading} />`;
}
