// Describes events, and filters them by that text.
/** @import * as v1 from 'mure/v1' */
import { formatNumber, formatTime, joinNonEmpty } from './format.js';

/** @typedef {Record<string, string>} Attributes */
/** What happened, which follows the object's name, and why. @typedef {[string, (string | undefined)?]} Phrase */

/** The author of a change that came through a manager's socket. */
const LOCAL_OPERATOR = "an operator on a manager's machine";

/** @type {Record<string, string>} */
const UPDATE_STATES = {
  updating: 'is rolling out',
  paused: 'is paused',
  completed: 'is rolled out',
  rollback_started: 'is rolling back',
  rollback_paused: 'is paused during rollback',
  rollback_completed: 'is rolled back',
};

/** @type {Record<string, string>} */
const SERVICE_PROBLEMS = {
  'domain-failing': 'is failing requests',
  'update-judged-bad': 'had its update judged bad',
  'directory-left-behind': 'left a directory behind',
};

/** @type {Record<string, string>} */
const BACKUPS = {
  started: 'is being backed up',
  succeeded: 'was backed up',
  failed: 'had a failed backup',
  interrupted: 'had its backup interrupted',
};

/** @type {Record<string, string>} */
const BACKUP_PROBLEMS = {
  'backup-failed': 'had a failed backup',
  'backup-overdue': 'has an overdue backup',
  'backup-damaged': 'has a damaged backup',
};

/** @type {Record<string, string>} */
const UPDATES = { secret: 'got new content', config: 'got new content', image: 'was pushed again' };

/** @param {'failed' | 'killed'} outcome @param {Attributes} attributes @returns {Phrase} */
function describeEndedTasks(outcome, { omitted, 'task.node': node, 'task.error': error, 'task.message': message }) {
  const count = 1 + Number(omitted ?? 0);
  const tasks = count > 1 ? `${formatNumber(count)} ${outcome} tasks, the last` : `a ${outcome} task`;
  return [`had ${tasks} on ${node}`, error ?? message];
}

/** @param {string} action @param {Attributes} values @returns {Phrase | undefined} */
function describeService(action, values) {
  const { 'problem.new': problem, 'updatestate.new': state, 'run.number': run } = values;
  if (action === 'task-failed') return describeEndedTasks('failed', values);
  if (action === 'task-killed') return describeEndedTasks('killed', values);
  if (action === 'task-stop') return [`stopped a task on ${values['task.node']}`, `cause: ${values.cause}`];
  if (action === 'hook-failed') return [`had a failed stop hook on ${values['task.node']}`, values['task.hook']];
  if (values['run.result']) return [`failed its run ${run}`, values['run.error']];
  if (problem === 'none') return ['is no longer failing requests', `revision ${values.revision} has recovered or stopped`];
  if (problem) return [SERVICE_PROBLEMS[problem] ?? 'has a problem', values['problem.message']];
  if (values.run) return [run ? `started its run ${run}` : 'started a run'];
  if (values.restart) return [values.slot ? `had slot ${values.slot} restarted` : 'was restarted'];
  if (state) return [UPDATE_STATES[state] ?? state, values['updatestate.error'] ?? values['updatestate.message']];
  return values['replicas.new'] && !values['revision.new'] && !values.changed ? ['was scaled'] : undefined;
}

/** @param {Attributes} values @returns {Phrase | undefined} */
function describeNode({ 'problem.new': problem, 'problem.message': details, routes, message, 'state.new': state }) {
  if (problem === 'none') return ['agrees with the cluster again'];
  if (problem) return ['has a problem', details];
  if (routes) return ['did not confirm its new routes in time', message];
  return state ? [`is ${state}`] : undefined;
}

/** @param {Attributes} values @returns {Phrase | undefined} */
function describeVolume(values) {
  const { move, restore, from, to, backup, 'problem.new': problem, 'shrank.message': shrinkage } = values;
  const transfer = move ?? restore;
  if (transfer) {
    const route = joinNonEmpty([move && from && `from ${from}`, to && `${move ? 'to' : 'on'} ${to}`], ' ');
    const verb = { started: 'is being', completed: 'was' }[transfer] ?? 'was not';
    return [joinNonEmpty([verb, move ? 'moved' : 'restored', route], ' '), values.message];
  }
  if (shrinkage) return ['has shrunk', shrinkage];
  if (problem && problem !== 'none') return [BACKUP_PROBLEMS[problem] ?? 'has a problem', values['problem.message']];
  if (backup) return [BACKUPS[backup] ?? backup, values['backup.error']];
  return problem ? ['no longer has a problem with its backups'] : undefined;
}

/** @param {Attributes} values @returns {Phrase} */
function describeDomain({ certificate, expires = '', path, 'problem.message': problem, 'protection.removed': protection }) {
  const validity = `valid until ${expires.slice(0, 'YYYY-MM-DD'.length)}`;
  if (protection) return [`lost a protection at ${path}`, protection];
  if (certificate === 'issued') return ['got a certificate', validity];
  if (problem) return ['has a problem', problem];
  return certificate ? ['has an expiring certificate', validity] : ['has recovered'];
}

/** @param {string} type @param {string} action @param {Attributes} values @returns {Phrase | undefined} */
function describe(type, action, values) {
  if (action === 'create') return [type === 'node' ? 'joined' : 'was created'];
  if (action === 'remove') return ['was removed'];
  if (type === 'service') return describeService(action, values);
  if (type === 'node') return describeNode(values);
  if (type === 'volume') return describeVolume(values);
  return type === 'domain' ? describeDomain(values) : undefined;
}

/** Returns one line for each setting with its values, one for the other settings, and the revision. @param {Attributes} values */
function listChanges(values) {
  const { changed, 'changed.omitted': omitted, revision, 'problem.new': problem } = values;
  /** @param {string} key */
  const transition = (key) => `${key}.new` in values && `${key} ${values[`${key}.old`]} → ${values[`${key}.new`]}`;
  return [
    ...['name', 'image', 'replicas', 'availability', 'role', 'state'].map(transition),
    (changed || omitted) && `changed ${joinNonEmpty([changed?.replaceAll(',', ', '), omitted && `${omitted} more`], ' and ')}`,
    // The message of a problem names its revision.
    transition('revision') || (revision && !problem && `revision ${revision}`),
  ].filter((line) => typeof line === 'string');
}

/** Returns the texts of an event's row. `description` follows the type and the name. @param {v1.EventJson} event */
export function describeEvent({ at, action = '', type = '', attributes = [] }) {
  /** @type {Attributes} */
  const values = Object.fromEntries(attributes.map(({ key, value }) => [key, value ?? '']));
  const [description, reason = ''] = describe(type, action, values) ?? [UPDATES[type] ?? 'was updated'];
  return {
    time: formatTime(at),
    type,
    name: values.name ?? '',
    description,
    reason,
    changes: listChanges(values),
    by: values.by === LOCAL_OPERATOR ? 'local' : values.by || 'the cluster',
    requested: Boolean(values.by),
  };
}

/** Few keyboards have the arrow, and a copied row has tabs and line breaks. @param {string} text */
const normalize = (text) => text.toLowerCase().replaceAll('->', '→').replace(/\s+/g, ' ').trim();

/** True if the event's row shows the text. @param {ReturnType<typeof describeEvent>} event @param {string} query */
export const showsText = ({ time, type, name, description, reason, changes, by }, query) =>
  normalize([time, type, name, joinNonEmpty([description, reason], ': '), ...changes, by].join(' ')).includes(normalize(query));
