// The traffic panel: requests, errors and latency of each revision, as live charts and as a table.
/** @import * as v1 from 'mure/v1' */
/** @import { Measurement, TrafficHistory } from '../cluster/traffic.js' */
import { useTraffic } from '../cluster/hooks.js';
import { LineChart, LineSwatch } from '../components/chart.js';
import { Panel } from '../components/panels.js';
import { formatLatency, formatNames, formatNumber, formatPercent, formatRounded, parseDuration } from '../format.js';
import { html } from '../preact.js';
import { Verdict } from './shares.js';

const MINUTE_MS = 60_000;
/** Line styles of the revisions other than the current one, newest first. Further revisions share the last style. */
const OTHER_STYLES = ['dashed', 'dotted'];

/** @type {{title: string, field: keyof Measurement, format: (value: number) => string}[]} */
const CHARTS = [
  { title: 'Requests', field: 'requestsPerSecond', format: (value) => `${formatRounded(value)}/s` },
  { title: 'Errors', field: 'errorPercent', format: formatPercent },
  { title: 'Latency, p90', field: 'latencyMs', format: formatLatency },
];

/** Lists the revisions in the history with their line styles, newest first. @param {TrafficHistory} history @param {string} current */
function revisionsOf({ latest, points }, current) {
  const seen = [...(latest.revisions ?? []).map((item) => item.revision ?? ''), ...points.flatMap((point) => [...point.revisions.keys()])];
  const all = [...new Set(seen)].sort((a, b) => Number(b) - Number(a));
  const others = all.filter((revision) => revision !== current);
  return all.map((revision) => ({
    revision,
    style: revision === current ? 'current' : (OTHER_STYLES[Math.min(others.indexOf(revision), OTHER_STYLES.length - 1)] ?? ''),
  }));
}

/** @param {{revision: string, style: string, traffic?: v1.RevisionTrafficJson}} props */
function RevisionRow({ revision, style, traffic = {} }) {
  const [requests, errors] = [Number(traffic.requests ?? 0), Number(traffic.errors ?? 0)];
  /** @param {string | undefined} duration */
  const latency = (duration) => duration && formatLatency(parseDuration(duration));
  return html`
    <tr data-revision=${revision}>
      <th scope="row"><${LineSwatch} style=${style} />Revision ${revision}</th>
      <td>${formatNumber(requests)}</td>
      <td class=${errors ? 'error' : ''}>${formatNumber(errors)}${errors > 0 && ` (${formatPercent((100 * errors) / requests)})`}</td>
      <td class="wide">${latency(traffic.latencyP50)}</td>
      <td>${latency(traffic.latencyP90)}</td>
    </tr>`;
}

/** @param {{history: TrafficHistory, revisions: {revision: string, style: string}[]}} props */
function Charts({ history: { latest, points }, revisions }) {
  const to = points.at(-1)?.time ?? 0;
  const from = to - MINUTE_MS * Math.max(1, Math.ceil((to - (points[0]?.time ?? 0)) / MINUTE_MS));
  /** @param {keyof Measurement} field */
  const seriesOf = (field) =>
    revisions.map(({ revision, style }) => ({
      name: `revision ${revision}`,
      style,
      samples: points.map((point) => ({ time: point.time, value: point.revisions.get(revision)?.[field] })),
    }));
  return html`
    <div class="charts">
      ${CHARTS.map(({ title, field, format }) => html`<${LineChart} title=${title} series=${seriesOf(field)} from=${from} to=${to} format=${format} />`)}
    </div>
    <table class="traffic">
      <thead><tr><th>Last minute</th><th>Requests</th><th>Errors</th><th class="wide">Median</th><th>p90</th></tr></thead>
      <tbody>
        ${revisions.map((item) => html`<${RevisionRow} key=${item.revision} ...${item} traffic=${latest.revisions?.find(({ revision }) => revision === item.revision)} />`)}
      </tbody>
    </table>`;
}

/** @param {{id: string, currentRevision: string, verdict?: v1.TrafficVerdictJson}} props `verdict` is that of a finished rollout */
export function Traffic({ id, currentRevision, verdict }) {
  const { history, error } = useTraffic(id);
  const revisions = history ? revisionsOf(history, currentRevision) : [];
  const missingNodes = history?.latest.missingNodes;
  const note = error ? `not up to date: ${error.message}` : missingNodes && `excluding ${formatNames(missingNodes, 'node')}`;
  return html`
    <${Panel} title="Traffic" note=${note}>
      ${history && (revisions.length > 0 ? html`<${Charts} history=${history} revisions=${revisions} />` : html`<p class="muted">No requests yet.</p>`)}
      <${Verdict} verdict=${verdict} />
    <//>`;
}
