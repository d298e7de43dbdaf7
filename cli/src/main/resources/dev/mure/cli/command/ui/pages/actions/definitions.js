// All actions of the web UI, each with its preview, its equivalent command line and its request.
/** @import * as v1 from 'mure/v1' */
/** @import { ComponentChildren } from 'preact' */
import { call, toCallError } from '../cluster/api.js';
import { parseDuration, pluralize } from '../format.js';
import { html } from '../preact.js';
import { DrainPlan, RolloutPlan } from './plans.js';
import { planRollback } from './rollback.js';

/** @typedef {v1.Action_KindJson | 'SCALE' | 'RUN_NOW' | 'BACK_UP_NOW' | 'ROLL_BACK_STACK'} Kind */
/** @typedef {{kind?: Kind, target?: string, targetName?: string, revision?: string, deployment?: string}} Action */

/**
 * Content and behaviour of an action's dialog. `value` is the current value of the input field.
 * @typedef {object} ActionForm
 * @property {string} title
 * @property {{label: string, value: string, min?: number}} [field] an integer field if `min` is set
 * @property {(value: string) => string} button the label of the submit button
 * @property {(value: string) => string[]} command
 * @property {(value: string, signal: AbortSignal) => Promise<{content: ComponentChildren, disabled?: boolean}>} plan
 *   builds the preview; `disabled` if the action would change nothing
 * @property {(value: string, request: v1.RequestIdJson) => Promise<unknown>} run
 */

/** @param {string} text @returns {ActionForm['plan']} */
const staticPlan = (text) => async () => ({ content: html`<p>${text}</p>` });

/** @param {string} text @param {v1.PlanUpdateResponseJson} plan */
const rolloutPlan = (text, plan) => ({
  content: html`${text && html`<p>${text}</p>`}<${RolloutPlan} plan=${plan} />`,
  disabled: plan.effect === 'UNCHANGED',
});

/** @param {v1.PlanUpdateResponseJson} plan */
const describeRollback = (plan) =>
  `Rolls back to revision ${plan.revision}${plan.undoesRollback ? ', which undoes the previous rollback' : ''}.`;

/**
 * @param {string} button @param {string} verb the `mure rollout` subcommand
 * @param {v1.ControlRolloutRequestJson} control @param {string} [text] by default, the target of a rollback
 * @returns {(action: Action) => ActionForm}
 */
const rolloutControl =
  (button, verb, control, text) =>
  ({ target: service, targetName: name = '' }) => ({
    title: `${button} ${name}`,
    button: () => button,
    command: () => ['rollout', verb, name],
    async plan(_, signal) {
      if (control.pause) return { content: html`<p>${text}</p>` };
      const plan = await call('PlanRollout', { control: { service, ...control }, showValues: true }, signal);
      return { ...rolloutPlan(text ?? describeRollback(plan), plan), disabled: false };
    },
    run: (_, request) => call('ControlRollout', { request, service, ...control }),
  });

/** @param {Action} action @returns {ActionForm} */
const step = ({ target: service, targetName: name = '' }) => ({
  title: `Advance ${name} by one step`,
  field: { label: 'Slots', value: '1', min: 1 },
  button: (slots) => `Replace ${Number(slots) || 1} more`,
  command: (slots) => ['rollout', 'step', name, slots],
  plan: async (slots, signal) => ({
    ...rolloutPlan('', await call('PlanRollout', { control: { service, step: { slots: Number(slots) } } }, signal)),
    disabled: false,
  }),
  run: (slots, request) => call('ControlRollout', { request, service, step: { slots: Number(slots) } }),
});

/** @param {Action} action @returns {ActionForm} */
function rollBack({ target: service, targetName: name = '', revision }) {
  /** @type {v1.RollbackServiceRequestJson} */
  let rollback = { service, toRevision: revision };
  return {
    title: `Roll back ${name}`,
    button: () => 'Roll back',
    command: () => ['service', 'rollback', ...(rollback.toRevision ? ['--to', rollback.toRevision] : []), name],
    async plan(_, signal) {
      const { request, plan, skipsRestart } = await planRollback({ service, toRevision: revision }, (planned) =>
        call('PlanRollout', { rollback: planned, showValues: true }, signal),
      );
      rollback = request;
      const restart = skipsRestart ? 'The last change was only a restart, so this goes back to the previous release. ' : '';
      return rolloutPlan(restart + describeRollback(plan), plan);
    },
    run: (_, request) => call('RollbackService', { request, ...rollback }),
  };
}

/** Reads the current spec. The returned `update` builds a request that is rejected after a concurrent change. @param {Action} action */
async function readService({ target }) {
  const {
    id: service,
    specVersion,
    spec = {},
    desiredTasks = 0,
    scheduleStatus,
  } = (await call('GetService', { service: target })).service ?? {};
  /** @param {v1.ServiceSpecJson} changes @param {v1.UpdateServiceRequestJson} [options] @returns {v1.UpdateServiceRequestJson} */
  const update = (changes, options) => ({ service, specVersion, spec: { ...spec, ...changes }, keepPaused: true, ...options });
  return { spec, name: spec.name ?? '', desiredTasks, runs: scheduleStatus?.runs ?? [], update };
}

/** @param {Action} action @returns {Promise<ActionForm>} */
async function updateImage(action) {
  const { spec, name, update } = await readService(action);
  const current = spec.task?.container?.image ?? '';
  /** @param {string} image @param {boolean} resolveDigest */
  const buildRequest = (image, resolveDigest) =>
    update(
      { task: { ...spec.task, container: { ...spec.task?.container, image } } },
      resolveDigest ? { imageChoice: 'IMAGE_CHOICE_LOOK_UP' } : {},
    );
  return {
    title: `Update ${name}`,
    field: { label: 'Image', value: current },
    button: () => 'Roll out',
    command: (image) => ['service', 'update', '--image', image, name],
    // Registries are rate-limited, so the preview does not look up input that may be half typed. It does look up the current tag,
    // because only the registry can report that the tag has moved.
    plan: async (image, signal) => rolloutPlan('', await call('PlanUpdate', { update: buildRequest(image, image === current) }, signal)),
    run: (image, request) => call('UpdateService', { ...buildRequest(image, true), request }),
  };
}

/** Builds the request of `service update --force`. @param {Awaited<ReturnType<typeof readService>>} service */
const forcedUpdate = ({ spec, update }) =>
  update({ task: { ...spec.task, forceUpdate: String(Number(spec.task?.forceUpdate ?? 0) + 1) } }, { imageChoice: 'IMAGE_CHOICE_KEEP' });

/** @param {Action} action @returns {Promise<ActionForm>} */
async function runNow(action) {
  const service = await readService(action);
  const { name, spec, runs } = service;
  const isRunning = runs.some((run) => run.state === 'RUNNING');
  const isScaledToZero = spec.replicatedJob?.totalCompletions === 0;
  const text = isRunning
    ? 'The run in progress is stopped, and the job starts over.'
    : 'The job runs once now. Its schedule does not change.';
  return {
    title: `Run ${name} now`,
    button: () => 'Run now',
    command: () => ['service', 'update', '--force', name],
    plan: async () => ({
      content: html`<p>${isScaledToZero ? 'The job is scaled to 0, so it would run nothing.' : text}</p>`,
      disabled: isScaledToZero,
    }),
    run: (_, request) => call('UpdateService', { ...forcedUpdate(service), request }),
  };
}

/** @param {Action} action @returns {Promise<ActionForm>} */
async function restart(action) {
  const service = await readService(action);
  const { name } = service;
  const forced = forcedUpdate(service);
  return {
    title: `Restart ${name}`,
    button: () => 'Restart',
    command: () => ['service', 'restart', name],
    plan: async (_, signal) =>
      rolloutPlan('Each task is replaced by an identical one.', await call('PlanUpdate', { update: forced }, signal)),
    run: (_, request) => call('UpdateService', { ...forced, request }),
  };
}

/** @param {Action} action @returns {Promise<ActionForm>} */
async function scale(action) {
  const { name, desiredTasks, update } = await readService(action);
  /** @param {string} replicas */
  const buildRequest = (replicas) => update({ replicated: { replicas: Number(replicas) } });
  return {
    title: `Scale ${name}`,
    field: { label: 'Tasks', value: String(desiredTasks), min: 0 },
    button(replicas) {
      const delta = Number(replicas || desiredTasks) - desiredTasks;
      return delta > 0 ? `Start ${delta} more` : delta < 0 ? `Stop ${-delta}` : 'Scale';
    },
    command: (replicas) => ['service', 'scale', `${name}=${replicas}`],
    async plan(replicas, signal) {
      const text = `The service has ${pluralize(desiredTasks, 'task')}${Number(replicas) === desiredTasks ? '' : `, and will have ${Number(replicas) || 'none'}`}.`;
      return rolloutPlan(text, await call('PlanUpdate', { update: buildRequest(replicas) }, signal));
    },
    run: (replicas, request) => call('UpdateService', { ...buildRequest(replicas), request }),
  };
}

/** @param {Action} action @returns {ActionForm} */
const drain = ({ target: node, targetName: name = '' }) => ({
  title: `Drain ${name}`,
  button: () => 'Drain',
  command: () => ['node', 'update', '--availability', 'drain', name],
  async plan(_, signal) {
    const plan = await call('PlanNodeUpdate', { update: { node, availability: 'DRAIN' } }, signal);
    return { content: html`<${DrainPlan} plan=${plan} />` };
  },
  run: (_, request) => call('UpdateNode', { request, node, availability: 'DRAIN' }),
});

/** @param {Action} action @returns {ActionForm} */
const activate = ({ target: node, targetName: name = '' }) => ({
  title: `Activate ${name}`,
  button: () => 'Activate',
  command: () => ['node', 'update', '--availability', 'active', name],
  plan: staticPlan('The node accepts new tasks, including those waiting for it. Tasks on other nodes are not moved.'),
  run: (_, request) => call('UpdateNode', { request, node, availability: 'ACTIVE' }),
});

/** @param {Action} action @returns {ActionForm} */
const removeNode = ({ target: node, targetName: name = '' }) => ({
  title: `Remove ${name} permanently`,
  button: () => 'Remove permanently',
  command: () => ['node', 'rm', name],
  plan: staticPlan(
    "The node is deleted and cannot rejoin. Tasks with data on it wait until you restore or release their volumes. This can't be undone.",
  ),
  run: (_, request) => call('RemoveNode', { request, node }),
});

/** @param {Action} action @returns {ActionForm} */
const releaseVolume = ({ target: name = '' }) => ({
  title: `Continue without the data of ${name}`,
  button: () => 'Start without the data',
  command: () => ['volume', 'release', name],
  plan: staticPlan("Waiting tasks start on another node, with an empty volume or that node's existing one. The data is not moved."),
  run: (_, request) => call('ReleaseVolume', { request, name }),
});

/** @param {Action} action @returns {ActionForm} */
const backUpNow = ({ target: volume = '' }) => ({
  title: `Back up ${volume}`,
  button: () => 'Back up now',
  command: () => ['volume', 'backup', volume],
  async plan(_, signal) {
    const policy = (await call('ListVolumes', { names: [volume] }, signal)).volumes?.[0]?.backups?.policy;
    const destinations = policy?.destinations?.map(({ s3 }) => s3 ?? 'a node of the cluster').join(' and ') ?? 'a node of the cluster';
    const pauses = !policy || parseDuration(policy.maxPause) > 0;
    return { content: html`<p>Saves a snapshot to ${destinations}.${pauses && ' Tasks that use the volume are paused briefly.'}</p>` };
  },
  run: (_, request) => call('BackUpVolume', { request, volume }),
});

/** @param {Action} action @returns {ActionForm} */
const rollBackStack = ({ target: stack = '', deployment: toDeployment }) => ({
  title: `Roll back ${stack}`,
  button: () => 'Roll back',
  command: () => ['stack', 'rollback', ...(toDeployment ? ['--to', toDeployment] : []), stack],
  async plan(_, signal) {
    /** @type {v1.RollBackStackResponseJson} */
    const plan = await call('PlanStackRollback', { rollback: { stack, toDeployment } }, signal).catch((cause) => {
      // An older manager has no plan, but can still undo the last deployment.
      if (toDeployment || toCallError(cause).code !== 'unimplemented') throw cause;
      return {};
    });
    if (plan.unchanged) return { content: html`<p>Nothing would change.</p>`, disabled: true };
    const goal = plan.toDeployment ? `Returns to deployment ${plan.toDeployment}` : 'Rolls back the last deployment';
    return {
      content: html`
        <p>${goal}, all services in parallel.</p>
        <ul>${plan.targets?.map((target) => html`<li>${target}</li>`)}</ul>
        ${plan.warnings?.map((line) => html`<p class="problem waits">${line}</p>`)}
        ${plan.jobs && html`<p>Jobs that have run since, and are not undone: ${plan.jobs.join(', ')}.</p>`}`,
    };
  },
  run: (_, request) => call('RollBackStack', { request, stack, toDeployment }),
});

/** @type {Partial<Record<Kind, {label: string, create: (action: Action) => ActionForm | Promise<ActionForm>}>>} */
export const ACTIONS = {
  PAUSE: {
    label: 'Pause',
    create: rolloutControl(
      'Pause',
      'pause',
      { pause: {} },
      'No more slots are updated. Slots whose old task is already stopping are completed.',
    ),
  },
  RESUME: { label: 'Resume', create: rolloutControl('Resume', 'resume', { resume: {} }, 'The rollout continues up to its next stage.') },
  PROMOTE: {
    label: 'Promote',
    create: rolloutControl('Promote', 'promote', { promote: {} }, 'The rollout continues to the end, through all stages.'),
  },
  ABORT: { label: 'Roll back', create: rolloutControl('Roll back', 'abort', { abort: {} }) },
  STEP: { label: 'Step', create: step },
  ROLL_BACK: { label: 'Roll back', create: rollBack },
  UPDATE_IMAGE: { label: 'Update image', create: updateImage },
  RESTART: { label: 'Restart', create: restart },
  RUN_NOW: { label: 'Run now', create: runNow },
  SCALE: { label: 'Scale', create: scale },
  DRAIN_NODE: { label: 'Drain', create: drain },
  ACTIVATE_NODE: { label: 'Activate', create: activate },
  REMOVE_NODE: { label: 'Remove', create: removeNode },
  RELEASE_VOLUME: { label: 'Release', create: releaseVolume },
  BACK_UP_NOW: { label: 'Back up now', create: backUpNow },
  ROLL_BACK_STACK: { label: 'Roll back', create: rollBackStack },
};
