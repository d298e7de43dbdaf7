// All that the pages can change: what it will do, the command line that does the same, and the request.
/** @import * as v1 from 'mure/v1' */
/** @import { ComponentChildren } from 'preact' */
import { call } from '../cluster/api.js';
import { html } from '../preact.js';
import { counted } from '../words.js';
import { DrainPlan, RolloutPlan } from './plans.js';

/** @typedef {v1.Action_KindJson | 'SCALE' | 'ROLL_BACK_STACK'} Kind */
/** @typedef {{kind?: Kind, target?: string, targetName?: string, revision?: string}} Action */

/**
 * With `value` what stands in its field.
 * @typedef {object} Deed
 * @property {string} title
 * @property {{label: string, value: string, least?: number}} [field] with `least` it takes a whole number
 * @property {(value: string) => string} button names the deed
 * @property {(value: string) => string[]} command
 * @property {(value: string, signal: AbortSignal) => Promise<{says: ComponentChildren, idle?: boolean}>} plan idle if it would change nothing
 * @property {(value: string, request: v1.RequestIdJson) => Promise<unknown>} run
 */

/** @param {string} text @returns {Deed['plan']} */
const saying = (text) => async () => ({ says: html`<p>${text}</p>` });

/** @param {string} text @param {v1.PlanUpdateResponseJson} plan */
const planned = (text, plan) => ({
  says: html`${text && html`<p>${text}</p>`}<${RolloutPlan} plan=${plan} />`,
  idle: plan.effect === 'UNCHANGED',
});

/**
 * @param {string} button @param {string} verb of `mure rollout` @param {v1.ControlRolloutRequestJson} how @param {string} text
 * @returns {(action: Action) => Deed}
 */
const steering =
  (button, verb, how, text) =>
  ({ target: service, targetName: name = '' }) => ({
    title: `${button} ${name}`,
    button: () => button,
    command: () => ['rollout', verb, name],
    plan: how.pause
      ? saying(text)
      : async (_, signal) => ({ ...planned(text, await call('PlanRollout', { control: { service, ...how } }, signal)), idle: false }),
    run: (_, request) => call('ControlRollout', { request, service, ...how }),
  });

/** @param {Action} action @returns {Deed} */
const step = ({ target: service, targetName: name = '' }) => ({
  title: `Go on with ${name}, a step`,
  field: { label: 'Slots', value: '1', least: 1 },
  button: (slots) => `Replace ${Number(slots) || 1} more`,
  command: (slots) => ['rollout', 'step', name, slots],
  plan: async (slots, signal) => ({
    ...planned('', await call('PlanRollout', { control: { service, step: { slots: Number(slots) } } }, signal)),
    idle: false,
  }),
  run: (slots, request) => call('ControlRollout', { request, service, step: { slots: Number(slots) } }),
});

/** @param {Action} action @returns {Deed} */
const rollBack = ({ target: service, targetName: name = '', revision: toRevision }) => ({
  title: `Roll back ${name}`,
  button: () => 'Roll back',
  command: () => ['service', 'rollback', ...(toRevision ? ['--to', toRevision] : []), name],
  async plan(_, signal) {
    const plan = await call('PlanRollout', { rollback: { service, toRevision } }, signal);
    return planned(`It goes back to ${toRevision ? `revision ${toRevision}` : 'the last revision that ran well'}.`, plan);
  },
  run: (_, request) => call('RollbackService', { request, service, toRevision }),
});

/** The spec as it is now, and a way to ask for another one that is refused if somebody else was quicker. @param {Action} action */
async function readService({ target }) {
  const { id: service, specVersion, spec = {}, desiredTasks = 0 } = (await call('GetService', { service: target })).service ?? {};
  /** @param {v1.ServiceSpecJson} other @param {v1.UpdateServiceRequestJson} [more] @returns {v1.UpdateServiceRequestJson} */
  const update = (other, more) => ({ service, specVersion, spec: { ...spec, ...other }, ...more });
  return { spec, name: spec.name ?? '', desiredTasks, update };
}

/** @param {Action} action @returns {Promise<Deed>} */
async function updateImage(action) {
  const { spec, name, update } = await readService(action);
  const current = spec.task?.container?.image ?? '';
  /** @param {string} image @param {boolean} lookUp */
  const to = (image, lookUp) =>
    update(
      { task: { ...spec.task, container: { ...spec.task?.container, image } } },
      lookUp ? { imageChoice: 'IMAGE_CHOICE_LOOK_UP' } : {},
    );
  return {
    title: `Update ${name}`,
    field: { label: 'Image', value: current },
    button: () => 'Roll out',
    command: (image) => ['service', 'update', '--image', image, name],
    // Registries count requests, so none is asked for what is only half typed. Of the same tag only a registry knows whether it moved.
    plan: async (image, signal) => planned('', await call('PlanUpdate', { update: to(image, image === current) }, signal)),
    run: (image, request) => call('UpdateService', { ...to(image, true), request }),
  };
}

/** @param {Action} action @returns {Promise<Deed>} */
async function restart(action) {
  const { spec, name, update } = await readService(action);
  const forced = update(
    { task: { ...spec.task, forceUpdate: String(Number(spec.task?.forceUpdate ?? 0) + 1) } },
    { imageChoice: 'IMAGE_CHOICE_KEEP' },
  );
  return {
    title: `Restart ${name}`,
    button: () => 'Restart',
    command: () => ['service', 'update', '--force', name],
    plan: async (_, signal) => planned('Each task is replaced by an equal one.', await call('PlanUpdate', { update: forced }, signal)),
    run: (_, request) => call('UpdateService', { ...forced, request }),
  };
}

/** @param {Action} action @returns {Promise<Deed>} */
async function scale(action) {
  const { name, desiredTasks, update } = await readService(action);
  /** @param {string} replicas */
  const to = (replicas) => update({ replicated: { replicas: Number(replicas) } }, { keepPaused: true });
  return {
    title: `Scale ${name}`,
    field: { label: 'Tasks', value: String(desiredTasks), least: 0 },
    button(replicas) {
      const more = Number(replicas || desiredTasks) - desiredTasks;
      return more > 0 ? `Start ${more} more` : more < 0 ? `Stop ${-more}` : 'Scale';
    },
    command: (replicas) => ['service', 'scale', `${name}=${replicas}`],
    async plan(replicas, signal) {
      const text = `It has ${counted(desiredTasks, 'task')}${Number(replicas) === desiredTasks ? '' : `, and will have ${Number(replicas) || 'none'}`}.`;
      return planned(text, await call('PlanUpdate', { update: to(replicas) }, signal));
    },
    run: (replicas, request) => call('UpdateService', { ...to(replicas), request }),
  };
}

/** @param {Action} action @returns {Deed} */
const drain = ({ target: node, targetName: name = '' }) => ({
  title: `Drain ${name}`,
  button: () => 'Drain',
  command: () => ['node', 'update', '--availability', 'drain', name],
  async plan(_, signal) {
    const plan = await call('PlanNodeUpdate', { update: { node, availability: 'DRAIN' } }, signal);
    return { says: html`<${DrainPlan} plan=${plan} />` };
  },
  run: (_, request) => call('UpdateNode', { request, node, availability: 'DRAIN' }),
});

/** @param {Action} action @returns {Deed} */
const activate = ({ target: node, targetName: name = '' }) => ({
  title: `Use ${name} again`,
  button: () => 'Use again',
  command: () => ['node', 'update', '--availability', 'active', name],
  plan: saying('It takes new tasks, and those that wait for it. What runs elsewhere stays there.'),
  run: (_, request) => call('UpdateNode', { request, node, availability: 'ACTIVE' }),
});

/** @param {Action} action @returns {Deed} */
const removeNode = ({ target: node, targetName: name = '' }) => ({
  title: `Remove ${name} for good`,
  button: () => 'Remove for good',
  command: () => ['node', 'rm', name],
  plan: saying(
    "The cluster forgets it and does not let it in again. Tasks whose data is there wait until you give that up. This can't be undone.",
  ),
  run: (_, request) => call('RemoveNode', { request, node }),
});

/** @param {Action} action @returns {Deed} */
const releaseVolume = ({ target: name = '' }) => ({
  title: `Go on without the data of ${name}`,
  button: () => 'Start without the data',
  command: () => ['volume', 'release', name],
  plan: saying('Tasks that wait for it start on another node, with an empty volume or what is there. The data stays where it is.'),
  run: (_, request) => call('ReleaseVolume', { request, name }),
});

/** @param {Action} action @returns {Deed} */
const rollBackStack = ({ target: stack = '' }) => ({
  title: `Roll back ${stack}`,
  button: () => 'Roll back',
  command: () => ['stack', 'rollback', stack],
  plan: saying('Its last deployment is taken back, all services at once: those that it changed go back, those that it made are removed.'),
  run: (_, request) => call('RollBackStack', { request, stack }),
});

/** @type {Partial<Record<Kind, {label: string, of: (action: Action) => Deed | Promise<Deed>}>>} */
export const DEEDS = {
  PAUSE: {
    label: 'Pause',
    of: steering('Pause', 'pause', { pause: {} }, 'No further slot is begun. Those whose old task was told to stop are finished.'),
  },
  RESUME: { label: 'Resume', of: steering('Resume', 'resume', { resume: {} }, 'It goes on, up to its next stage.') },
  PROMOTE: { label: 'Promote', of: steering('Promote', 'promote', { promote: {} }, 'It goes on to the end, past all stages.') },
  ABORT: { label: 'Roll back', of: steering('Roll back', 'abort', { abort: {} }, 'It goes back to the last revision that ran well.') },
  STEP: { label: 'Step', of: step },
  ROLL_BACK: { label: 'Roll back', of: rollBack },
  UPDATE_IMAGE: { label: 'Update image', of: updateImage },
  RESTART: { label: 'Restart', of: restart },
  SCALE: { label: 'Scale', of: scale },
  DRAIN_NODE: { label: 'Drain', of: drain },
  ACTIVATE_NODE: { label: 'Use again', of: activate },
  REMOVE_NODE: { label: 'Remove', of: removeNode },
  RELEASE_VOLUME: { label: 'Release', of: releaseVolume },
  ROLL_BACK_STACK: { label: 'Roll back', of: rollBackStack },
};
