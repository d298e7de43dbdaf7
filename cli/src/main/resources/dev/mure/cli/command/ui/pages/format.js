// Formats numbers, times and states, so that all pages use the same terms.
/** @import * as v1 from 'mure/v1' */

const NUMBER_FORMAT = new Intl.NumberFormat('en');
const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** @param {number | string | undefined} value */
export const formatNumber = (value) => NUMBER_FORMAT.format(Number(value ?? 0));

/** @param {number | undefined} count @param {string} singular @param {string} [plural] */
export const pluralize = (count, singular, plural = `${singular}s`) => `${formatNumber(count)} ${count === 1 ? singular : plural}`;

/** @param {number | undefined} running @param {number | undefined} desired */
export const formatRunningTasks = (running, desired) => `${formatNumber(running)} of ${pluralize(desired, 'task')} running`;

/** @param {number} value */
export const formatRounded = (value) => formatNumber(value.toFixed(value < 10 ? 1 : 0));

/** @param {number} percent */
export const formatPercent = (percent) => (percent > 0 && percent < 0.1 ? '<0.1%' : `${formatRounded(percent)}%`);

/** @param {number} ms */
export const formatLatency = (ms) => (ms < 1000 ? `${formatRounded(ms)} ms` : `${formatRounded(ms / 1000)} s`);

/** Lists up to two names, or else counts them. @param {(string | undefined)[]} names @param {string} noun */
export const formatNames = (names, noun) => (names.length > 2 ? pluralize(names.length, noun) : names.join(' and '));

/** @param {number} bytes */
const unitIndex = (bytes) => Math.max(0, Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(bytes) / 10)));

/** @param {number | string | undefined} value */
export function formatBytes(value) {
  const scale = unitIndex(Number(value ?? 0));
  return `${formatRounded(Number(value ?? 0) / 1024 ** scale)} ${BYTE_UNITS[scale]}`;
}

/** Formats as "8.6 of 24 GiB". @param {number} part @param {number} total */
export const formatBytesOfTotal = (part, total) => `${formatRounded(part / 1024 ** unitIndex(total))} of ${formatBytes(total)}`;

/** Formats as "512 MiB of 24 GiB free". @param {v1.DiskSpaceJson} disk */
export function formatDiskSpace({ freeBytes, sizeBytes }) {
  return `${formatBytes(freeBytes)} of ${formatBytes(sizeBytes)} free`;
}

/** @param {number | string | undefined} nanoCpus */
export const formatCpus = (nanoCpus) => formatNumber((Number(nanoCpus ?? 0) / 1e9).toFixed(2));

/** Formats as "512 MiB, 0.1 CPU". @param {{memoryBytes?: string | number, nanoCpus?: string | number} | undefined} resources */
export function formatResources({ memoryBytes, nanoCpus } = {}) {
  return joinNonEmpty([Number(memoryBytes) > 0 && formatBytes(memoryBytes), Number(nanoCpus) >= 5e6 && `${formatCpus(nanoCpus)} CPU`]);
}

/** @param {unknown[]} parts falsy parts are omitted */
export const joinNonEmpty = (parts, separator = ', ') => parts.filter(Boolean).join(separator);

/** @param {string | undefined} duration in protobuf JSON form, such as `1.5s` @returns milliseconds */
export const parseDuration = (duration) => Number.parseFloat(duration ?? '0') * 1000;

/** Formats as "1m 11s". @param {number} ms */
export function formatDuration(ms) {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  if (hours) return joinNonEmpty([`${hours}h`, minutes && `${minutes}m`], ' ');
  return joinNonEmpty([minutes && `${minutes}m`, seconds % 60 && `${seconds % 60}s`], ' ') || '0s';
}

/** Formats an estimate, rounded to avoid false precision. @param {number} ms */
export function formatEstimate(ms) {
  const seconds = ms / 1000;
  if (seconds < 90) return `about ${Math.max(5, Math.round(seconds / 5) * 5)} s`;
  return seconds < 5400 ? `about ${Math.round(seconds / 60)} min` : `about ${Math.round(seconds / 3600)} h`;
}

/** Formats in the largest unit that is precise enough. @param {number} minutes */
function formatMinutes(minutes) {
  if (minutes < 120) return `${minutes} min`;
  return minutes < 2880 ? `${Math.floor(minutes / 60)} h` : `${Math.floor(minutes / 1440)} days`;
}

/** @param {string | undefined} timestamp @param {number} now */
export function formatAge(timestamp, now) {
  if (!timestamp) return '';
  const minutes = Math.floor((now - Date.parse(timestamp)) / 60_000);
  return minutes < 1 ? 'just now' : `${formatMinutes(minutes)} ago`;
}

/** @param {string} timestamp @param {number} now */
export function formatTimeUntil(timestamp, now) {
  const minutes = Math.floor((Date.parse(timestamp) - now) / 60_000);
  return minutes < 1 ? 'within a minute' : `in ${formatMinutes(minutes)}`;
}

/** @param {string | number | undefined} timestamp */
export const formatTime = (timestamp) => new Date(timestamp ?? 0).toTimeString().slice(0, 8);

/** @param {string | undefined} digest */
export const shortDigest = (digest = '') => digest.replace(/.*:/, '').slice(0, 12);

/** Strips the registry and path, and shortens a hash in the tag. Only an image without a tag keeps its digest. @param {string} [image] */
export function shortImage(image = '') {
  const [reference = '', digest] = image.split('@');
  const name = reference.replace(/.*\//, '').replace(/([0-9a-f]{7})[0-9a-f]{25,}/g, '$1');
  return digest && !name.includes(':') ? `${name}@${shortDigest(digest)}` : name;
}

/** Names a service's image. The builds of a pushed image share one name, so it gets its digest. @param {v1.ServiceSummaryJson} service */
export const serviceImage = ({ image, pushedImage }) => joinNonEmpty([shortImage(image), shortDigest(pushedImage)], ' ');

/** Returns the tag of a service's image, or the digest of a pushed or untagged one. @param {v1.ServiceSummaryJson} service */
export const imageVersion = ({ image, pushedImage }) => shortDigest(pushedImage) || (shortImage(image).split(/[:@]/)[1] ?? 'latest');

/** Formats the digest and the commit of a release, as the command line does. @param {v1.ReleaseJson} release */
export const formatBuild = ({ digest, commit }) =>
  joinNonEmpty([shortDigest(digest), commit?.id && `git:${commit.id.slice(0, 7)}${commit.dirty ? '-dirty' : ''}`], ' ');

/** Turns `TASK_STATE_RUNNING` into "running". @param {string | undefined} constant @param {string} prefix */
export const enumLabel = (constant = '', prefix = '') => constant.slice(prefix.length).toLowerCase().replaceAll('_', '-');

/** Joins arguments with shell quoting. @param {string[]} args */
export const formatCommand = (args) =>
  args.map((arg) => (/^[\w@%+=:,./-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`)).join(' ');

/** @param {v1.LabelJson[] | undefined} labels */
export const formatLabels = (labels = []) => labels.map(({ key, value }) => `${key}=${value ?? ''}`).join('\n');

/** True for the labels that a deployment adds, which repeat the stack's name and the image. @param {string | undefined} key */
export const isStackLabel = (key = '') => key.startsWith('com.docker.stack.');

/** @param {v1.IngressPortJson | v1.PortConfigJson} port */
export const formatPort = ({ publishedPort, targetPort, protocol }) =>
  `port ${publishedPort ?? 'auto-assigned'} → ${targetPort}${protocol === 'UDP' ? '/udp' : ''}`;

/** @param {v1.TaskViewJson} view */
export const taskName = (view) => `${view.serviceName}.${view.global ? (view.nodeName ?? '') : view.task?.slot}`;

/** Formats as "2 at a time · 20s between · start-first". @param {v1.UpdateConfigJson} policy */
export function formatUpdatePolicy({ parallelism = { count: 1 }, delay, order }) {
  const lanes = parallelism.percent ? `${parallelism.percent}%` : parallelism.count;
  const between = parseDuration(delay) > 0 && `${formatDuration(parseDuration(delay))} between`;
  return joinNonEmpty([lanes ? `${lanes} at a time` : 'all at once', between, enumLabel(order)], ' · ');
}

/** @param {v1.GetUsageResponseJson | undefined} usage */
export function formatUsage(usage) {
  const total = formatResources(usage?.total);
  const unmeasured = usage?.unmeasured?.map((node) => node.nodeName) ?? [];
  const without = formatNames(unmeasured, 'node');
  return total && `In use: ${total}${without && `, excluding ${without}`}.`;
}

/** @param {v1.DomainViewJson} view @param {number} now */
export function describeCertificate({ domain, certificate }, now) {
  if (!certificate) return domain?.tls === 'OFF' ? 'No TLS' : 'No certificate yet';
  const { source = '', notAfter = '' } = certificate;
  const authority = source === 'internal' ? 'the internal authority' : source.replace(/^\w+:\/\/([^/]*).*/, '$1');
  const origin = source.startsWith('secret:') ? joinNonEmpty(['the secret', domain?.certificate], ' ') : authority;
  const expiry = Date.parse(notAfter) > now ? `expires ${formatTimeUntil(notAfter, now)}` : `expired ${formatAge(notAfter, now)}`;
  return `Certificate from ${origin}, ${expiry}`;
}

/** @param {v1.ClusterSummaryJson} summary @param {number} stopped the number of stopped services */
export function clusterHeading({ broken, waiting, rollingOut, services }, stopped = 0) {
  const waits = `${waiting === 1 ? 'is' : 'are'} waiting for you.`;
  if (broken) return `${pluralize(broken, 'thing is', 'things are')} broken${waiting ? `, ${formatNumber(waiting)} ${waits}` : '.'}`;
  if (waiting) return `${pluralize(waiting, 'thing')} ${waits}`;
  if (rollingOut) return `${pluralize(rollingOut, 'service is', 'services are')} rolling out; no action needed.`;
  if (!services) return 'No services yet.';
  if (stopped >= services) return `${pluralize(stopped, 'service is', 'services are')} stopped.`;
  if (stopped) return `${pluralize(services - stopped, 'service is', 'services are')} running, ${pluralize(stopped, 'is', 'are')} stopped.`;
  return services === 1 ? '1 service is running.' : `All ${formatNumber(services)} services are running.`;
}

/** @type {Partial<Record<v1.PauseCauseJson, string>>} */
const PAUSE_LABELS = {
  PAUSE_CAUSE_FAILURE: 'is paused after a failure',
  PAUSE_CAUSE_NO_PROGRESS: 'is paused after making no progress',
  PAUSE_CAUSE_CANARY: 'is waiting for you at its canary',
  PAUSE_CAUSE_STAGE: 'is waiting for you after a stage',
  PAUSE_CAUSE_STEP: 'is waiting for you after a step',
  PAUSE_CAUSE_HOOK_FAILED: 'is waiting for you after a failed stop hook',
  PAUSE_CAUSE_NO_PRIMARY: 'is waiting for a primary',
  PAUSE_CAUSE_NODE_LOST: 'is waiting for you after losing a node',
};

/** Returns the phrase that follows a rollout's image in a stage by share. @param {v1.RolloutSummaryJson} rollout */
export const formatShare = ({ sharePercent }) => (sharePercent ? `, which gets ${sharePercent}% of the requests` : '');

/** @param {v1.ServiceSummaryJson} summary */
export function serviceHeading(summary) {
  const { name, rollout, group, desired, running, cells, job, nextRun, removed } = summary;
  const image = serviceImage(summary);
  if (removed) return `${name} is being removed`;
  if (rollout) {
    const done = `${formatNumber(rollout.done)} of ${formatNumber(rollout.slots)}`;
    if (rollout.state === 'ROLLOUT_STATE_UPDATING') return `${name} is updating to ${image}${formatShare(rollout)}: ${done}`;
    if (rollout.state === 'ROLLOUT_STATE_ROLLBACK_STARTED') return `${name} is rolling back to ${image}: ${done}`;
    return `${name} ${PAUSE_LABELS[rollout.pauseCause ?? 'PAUSE_CAUSE_REQUEST'] ?? 'is paused'}: ${done} run ${image}${formatShare(rollout)}`;
  }
  const progress = `${formatNumber(job ? cells?.completed : running)} of ${formatNumber(desired)}`;
  if (group === 'GROUP_BROKEN') return `${name} is broken: ${progress} ${job ? 'completed' : `run ${image}`}`;
  if (nextRun) return `${name} is idle: ${nextRun}`;
  if (!desired) return `${name} is scaled to 0`;
  if (job) return cells?.completed === desired ? `${name} has completed` : `${name} is running: ${progress} completed`;
  return group === 'GROUP_ROLLING_OUT' ? `${name} is starting ${image}: ${progress}` : `${name} runs ${image}`;
}

/** Returns the reason of an update's outcome as a sentence; empty for a plain success. @param {v1.UpdateOutcomeJson} [outcome] */
export function formatOutcome({ result, degraded, reason } = {}) {
  if (!reason || (result === 'SUCCEEDED' && !degraded)) return '';
  return `${reason.charAt(0).toUpperCase()}${reason.slice(1)}.`;
}

/**
 * Describes a stack's rollback, which its services do not show once they run again.
 * @param {v1.StackViewJson} stack @param {number} now
 */
export function stackRollback({ state, failedService, aborted, endedAt }, now) {
  const cause = failedService && !aborted ? `: ${failedService} failed` : '';
  if (state === 'ROLLOUT_STATE_ROLLBACK_PAUSED') return { group: 'GROUP_BROKEN', note: "can't be rolled back" };
  if (state === 'ROLLOUT_STATE_ROLLBACK_STARTED') return { group: 'GROUP_ROLLING_OUT', note: `rolling back${cause}` };
  if (state !== 'ROLLOUT_STATE_ROLLBACK_COMPLETED') return undefined;
  return { group: cause ? 'GROUP_WAITS' : 'GROUP_RUNS', note: `rolled back ${formatAge(endedAt, now)}${cause}` };
}

/** @param {v1.NodeSummaryJson} node */
export function nodeState({ state, availability }) {
  if (state === 'NODE_STATE_DOWN') return 'down';
  if (availability === 'DRAIN') return 'drained';
  if (availability === 'PAUSE') return 'paused';
  return state === 'NODE_STATE_READY' ? 'ready' : 'unknown';
}

/**
 * Labels a node's meters.
 * @param {v1.ResourceAmountsJson} reserved
 * @param {v1.ResourceAmountsJson} capacity
 */
export const formatReserved = (reserved, capacity) => ({
  memory: `${formatBytesOfTotal(Number(reserved.memoryBytes ?? 0), Number(capacity.memoryBytes ?? 0))} reserved`,
  cpus: `${formatCpus(reserved.nanoCpus)} of ${formatCpus(capacity.nanoCpus)} CPU reserved`,
});

/**
 * A revision keeps its stable mark when its tasks fail later.
 * @param {v1.RevisionViewJson} view
 * @param {boolean} serviceBroken
 */
export function revisionMarks({ revision = {}, current, rollbackTarget, restart }, serviceBroken) {
  const stable = revision.failedRequests ? 'failed its requests' : revision.stable && (current && serviceBroken ? 'was stable' : 'stable');
  return joinNonEmpty([
    restart && 'restart',
    current && 'current',
    revision.rejected ? 'rejected' : stable,
    rollbackTarget && 'rollback target',
  ]);
}

/** @param {v1.PlannedDepartureJson[]} tasks the tasks of a drain's plan */
export function describeStoppedServices(tasks) {
  const services = [...new Set(tasks.filter((task) => task.stopsService).map((task) => task.serviceName))];
  return services.length ? `This leaves ${services.join(', ')} without a running task.` : '';
}
