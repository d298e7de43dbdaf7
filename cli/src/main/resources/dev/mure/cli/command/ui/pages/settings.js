// Describes the settings of a service.
/** @import * as v1 from 'mure/v1' */
import { formatCommand, formatDuration, formatLatency, joinNonEmpty, parseDuration, pluralize } from './format.js';

/** Returns names and values, sorted by name. A later entry overrides an earlier one. @param {v1.ContainerSpecJson} container */
export function variablesOf({ env = [] }) {
  const values = new Map();
  for (const entry of env) {
    const [name, ...value] = entry.split('=');
    values.set(name, value.join('='));
  }
  return /** @type {[string, string][]} */ ([...values].sort(([a], [b]) => a.localeCompare(b)));
}

/** `line` is the part that the service sets, and `note` names the part that comes from the image. @param {v1.ContainerSpecJson} container */
export function describeCommand({ command = [], args = [] }) {
  const note = args.length ? "the image's entrypoint, if any, then" : "the image's";
  return { note: command.length ? '' : note, line: formatCommand([...command, ...args]) };
}

/** @param {string} label @param {string | undefined} duration */
function labelDuration(label, duration) {
  const ms = parseDuration(duration);
  return ms > 0 && `${label} ${ms % 1000 ? formatLatency(ms) : formatDuration(ms)}`;
}

/** `check` is the command or the probe, if the service sets one. @param {v1.HealthConfigJson | undefined} health */
export function describeHealthCheck({ probe, test = [], interval, timeout, startPeriod, retries } = {}) {
  const [kind, ...args] = test;
  const timing = joinNonEmpty([
    labelDuration('every', interval),
    labelDuration('timeout', timeout),
    labelDuration('start period', startPeriod),
    retries && `unhealthy after ${pluralize(retries, 'failure')}`,
  ]);
  if (probe)
    return { check: `${probe.httpPath ? 'GET' : 'TCP'} ${probe.port ? `:${probe.port}` : ''}${probe.httpPath ?? ''}`, note: timing };
  if (kind === 'NONE') return { check: '', note: 'disabled' };
  if (kind) return { check: kind === 'CMD-SHELL' ? args.join(' ') : formatCommand(args), note: timing };
  return { check: '', note: `the image's, ${timing || 'if any'}` };
}

/** @type {Partial<Record<v1.UpdateConfig_FailureActionJson, string>>} */
const FAILURE_ACTION_LABELS = { PAUSE: 'pause', CONTINUE: 'continue', ROLLBACK: 'roll back' };

/** @param {v1.UpdateConfig_FailureActionJson} action @param {boolean} deployed true if the managers deploy the service's stack */
export const describeFailureAction = (action, deployed) =>
  deployed && action === 'PAUSE' ? 'roll back the stack; outside a deployment, pause' : FAILURE_ACTION_LABELS[action];
