// Figures, times and states in words. The same thing has one name on all pages.
/** @import * as v1 from 'mure/v1' */

const NUMBER = new Intl.NumberFormat('en');
const SIZES = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** @param {number | string | undefined} value */
export const number = (value) => NUMBER.format(Number(value ?? 0));

/** @param {number | undefined} count @param {string} one @param {string} [many] */
export const counted = (count, one, many = `${one}s`) => `${number(count)} ${count === 1 ? one : many}`;

/** @param {number | undefined} running @param {number | undefined} desired */
export const tasksRunning = (running, desired) => `${number(running)} of ${counted(desired, 'task runs', 'tasks run')}`;

/** @param {number} value */
const rounded = (value) => number(value.toFixed(value < 10 ? 1 : 0));

/** @param {number} bytes */
const scaleOf = (bytes) => Math.max(0, Math.min(SIZES.length - 1, Math.floor(Math.log2(bytes) / 10)));

/** @param {number | string | undefined} value */
export function bytes(value) {
  const scale = scaleOf(Number(value ?? 0));
  return `${rounded(Number(value ?? 0) / 1024 ** scale)} ${SIZES[scale]}`;
}

/** "8.6 of 24 GiB" @param {number} part @param {number} whole */
export const bytesOfAll = (part, whole) => `${rounded(part / 1024 ** scaleOf(whole))} of ${bytes(whole)}`;

/** @param {number | string | undefined} nano */
export const cpus = (nano) => number((Number(nano ?? 0) / 1e9).toFixed(2));

/** "512 MiB, 0.1 CPU" @param {{memoryBytes?: string | number, nanoCpus?: string | number} | undefined} amounts */
export function amounts({ memoryBytes, nanoCpus } = {}) {
  return joined([Number(memoryBytes) > 0 && bytes(memoryBytes), Number(nanoCpus) >= 5e6 && `${cpus(nanoCpus)} CPU`]);
}

/** @param {unknown[]} parts those that are empty or false are left out */
export const joined = (parts, between = ', ') => parts.filter(Boolean).join(between);

/** @param {string | undefined} duration as JSON has it: `1.5s` */
export const millis = (duration) => Number.parseFloat(duration ?? '0') * 1000;

/** "1m 11s" @param {number} time in milliseconds */
export function span(time) {
  const seconds = Math.max(0, Math.ceil(time / 1000));
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  if (hours) return joined([`${hours}h`, minutes && `${minutes}m`], ' ');
  return joined([minutes && `${minutes}m`, seconds % 60 && `${seconds % 60}s`], ' ') || '0s';
}

/** An estimate, never more exact than it is. @param {number} time in milliseconds */
export function about(time) {
  const seconds = time / 1000;
  if (seconds < 90) return `about ${Math.max(5, Math.round(seconds / 5) * 5)} s`;
  return seconds < 5400 ? `about ${Math.round(seconds / 60)} min` : `about ${Math.round(seconds / 3600)} h`;
}

/** @param {string | undefined} at @param {number} now */
export function ago(at, now) {
  if (!at) return '';
  const minutes = Math.floor((now - Date.parse(at)) / 60_000);
  if (minutes < 1) return 'just now';
  if (minutes < 120) return `${minutes} min ago`;
  return minutes < 2880 ? `${Math.floor(minutes / 60)} h ago` : `${Math.floor(minutes / 1440)} days ago`;
}

/** @param {string | number | undefined} at */
export const timeOfDay = (at) => new Date(at ?? 0).toTimeString().slice(0, 8);

/** Without registry, path and digest. @param {string | undefined} image */
export const shortImage = (image = '') => image.replace(/@.*/, '').replace(/.*\//, '');

/** @param {string | undefined} image */
export const tagOf = (image) => shortImage(image).split(':')[1] ?? 'latest';

/** `TASK_STATE_RUNNING` is "running". @param {string | undefined} constant @param {string} prefix */
export const plain = (constant = '', prefix = '') => constant.slice(prefix.length).toLowerCase().replaceAll('_', '-');

/** As it is typed in a shell. @param {string[]} words */
export const commandLine = (words) =>
  words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(' ');

/** @param {v1.LabelJson[] | undefined} labels */
export const labelLines = (labels = []) => labels.map(({ key, value }) => `${key}=${value ?? ''}`).join('\n');

/** @param {v1.TaskViewJson} view */
export const taskName = (view) => `${view.serviceName}.${view.global ? (view.nodeName ?? '') : view.task?.slot}`;

/** "2 at a time · 20s between · start-first" @param {v1.UpdateConfigJson} policy */
export function pace({ parallelism = { count: 1 }, delay, order }) {
  const lanes = parallelism.percent ? `${parallelism.percent}%` : parallelism.count;
  const between = millis(delay) > 0 && `${span(millis(delay))} between`;
  return joined([lanes ? `${lanes} at a time` : 'all at once', between, plain(order)], ' · ');
}

/** @param {v1.GetUsageResponseJson | undefined} usage */
export function usageSentence(usage) {
  const used = amounts(usage?.total);
  const missing = usage?.unmeasured ?? [];
  const without = missing.length > 2 ? counted(missing.length, 'node') : missing.map((it) => it.nodeName).join(' and ');
  return used && `In use: ${used}${without && `, without ${without}`}.`;
}

/** @param {v1.ClusterSummaryJson} sums */
export function clusterHeading({ broken, waiting, rollingOut, services }) {
  const waits = `${waiting === 1 ? 'waits' : 'wait'} for you.`;
  if (broken) return `${counted(broken, 'thing is', 'things are')} broken${waiting ? `, ${number(waiting)} ${waits}` : '.'}`;
  if (waiting) return `${counted(waiting, 'thing')} ${waits}`;
  if (rollingOut) return `${counted(rollingOut, 'service rolls', 'services roll')} out; nothing needs you.`;
  if (!services) return 'Nothing runs yet.';
  return services === 1 ? 'The one service runs.' : `All ${number(services)} services run.`;
}

/** @type {Partial<Record<v1.PauseCauseJson, string>>} */
const PAUSES = {
  PAUSE_CAUSE_FAILURE: 'is paused after a failure',
  PAUSE_CAUSE_NO_PROGRESS: 'is paused, for nothing went on',
  PAUSE_CAUSE_CANARY: 'waits for you at its canary',
  PAUSE_CAUSE_STAGE: 'waits for you after a stage',
  PAUSE_CAUSE_STEP: 'waits for you after a step',
};

/** @param {v1.ServiceSummaryJson} summary */
export function serviceHeading({ name, rollout, group, desired, running, cells, job, removed, image: whole }) {
  const image = shortImage(whole);
  if (removed) return `${name} is being removed`;
  if (rollout) {
    const done = `${number(rollout.done)} of ${number(rollout.slots)}`;
    if (rollout.state === 'ROLLOUT_STATE_UPDATING') return `${name} moves to ${image}: ${done}`;
    if (rollout.state === 'ROLLOUT_STATE_ROLLBACK_STARTED') return `${name} goes back to ${image}: ${done}`;
    return `${name} ${PAUSES[rollout.pauseCause ?? 'PAUSE_CAUSE_REQUEST'] ?? 'is paused'}: ${done} run ${image}`;
  }
  const share = `${number(job ? cells?.completed : running)} of ${number(desired)}`;
  if (group === 'GROUP_BROKEN') return `${name} is broken: ${share} ${job ? 'are done' : `run ${image}`}`;
  if (!desired) return `${name} is to have no tasks`;
  if (job) return cells?.completed === desired ? `${name} has done its work` : `${name} is at work: ${share} are done`;
  return group === 'GROUP_ROLLING_OUT' ? `${name} starts ${image}: ${share}` : `${name} runs ${image}`;
}

/** @param {v1.NodeSummaryJson} node */
export function nodeState({ state, availability }) {
  if (state === 'NODE_STATE_DOWN') return 'down';
  if (availability === 'DRAIN') return 'drained';
  if (availability === 'PAUSE') return 'paused';
  return state === 'NODE_STATE_READY' ? 'ready' : 'not heard of';
}

/** @type {Record<string, string>} */
const UPDATE_STATES = {
  updating: 'rolls out',
  paused: 'is paused',
  completed: 'is rolled out',
  rollback_started: 'goes back',
  rollback_paused: 'is paused on its way back',
  rollback_completed: 'is rolled back',
};

/** What happened, to go behind the name. @param {v1.EventJson} event */
export function eventWords({ action, type, attributes = [] }) {
  const said = Object.fromEntries(attributes.map(({ key, value }) => [key, value ?? '']));
  const changes = ['image', 'replicas', 'availability', 'role', 'state']
    .filter((field) => `${field}.new` in said)
    .map((field) => ({ field, before: said[`${field}.old`], after: said[`${field}.new`] }));
  const other = { create: type === 'node' ? 'joined' : 'was made', remove: 'was removed' }[action ?? ''];
  return {
    name: said.name ?? '',
    by: said.by ?? '',
    what: other ?? UPDATE_STATES[said['updatestate.new'] ?? ''] ?? 'changed',
    why: said['updatestate.error'] ?? said['updatestate.message'] ?? '',
    changes,
  };
}
