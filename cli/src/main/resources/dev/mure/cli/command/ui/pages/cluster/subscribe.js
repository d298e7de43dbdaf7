// Streams that reconnect, and that report whether they are live. `mure ui` ends a stream whose manager is silent or partitioned, and
// opens the next one at another manager. A browser allows six connections per origin across all tabs, so a page opens at most two
// streams, and none while it is hidden.
/** @import * as v1 from 'mure/v1' */
/** @import { CallError } from './api.js' */
import { stream, toCallError } from './api.js';
import { wallNow } from './clock.js';

const MIN_RETRY_DELAY_MS = 100;
const MAX_RETRY_DELAY_MS = 2000;
/** `mure ui` sends a ping every second. */
const PING_TIMEOUT_MS = 6000;
/** Shorter outages are not shown: a leader election or a failover takes less time and is not worth reporting. */
const OUTAGE_GRACE_MS = 2000;

/**
 * @typedef {object} Outage
 * @property {string} [reason] absent while the stream is connecting
 * @property {number} [snapshotTime] the wall time of the last up-to-date message, if any
 */

/** @type {Outage} */
export const CONNECTING = {};

/** @param {Outage | undefined} outage */
export const liveLabel = (outage) => (!outage ? 'live' : outage.reason ? 'not live' : 'connecting');

/** @param {number} ms */
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

export async function whenVisible() {
  while (document.hidden) {
    await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
  }
}

/**
 * @template {v1.Method} M
 * @typedef {object} Subscriber
 * @property {() => v1.Request<M>} request builds the request for the data not yet received
 * @property {(message: v1.Response<M>) => void} onMessage
 * @property {(error: CallError) => void} onError
 * @property {() => void} [onEnd] called when the stream has completed
 * @property {(outage: Outage | undefined) => void} [onOutage] called with undefined when the stream is live
 */

/** Reports the outages of one subscription. */
class OutageReporter {
  /** @type {Outage | undefined} */
  #reported = CONNECTING;
  /** @type {Outage | undefined} */
  #latest;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  /** @type {number | undefined} */
  #snapshotTime;
  #listener;

  /** @param {(outage: Outage | undefined) => void} listener */
  constructor(listener) {
    this.#listener = listener;
  }

  /** @param {Outage | undefined} outage */
  report(outage) {
    this.cancel();
    if (outage?.reason !== this.#reported?.reason || !outage !== !this.#reported) this.#listener(outage);
    this.#reported = outage;
  }

  onLive() {
    this.#snapshotTime = wallNow();
    this.report(undefined);
  }

  /** Only a stream that was live gets the grace period. @param {string} reason @param {string} [since] */
  onProblem(reason, since) {
    this.#latest = { reason, snapshotTime: Date.parse(since ?? '') || this.#snapshotTime };
    if (this.#reported) this.report(this.#latest);
    else this.#timer ??= setTimeout(() => this.report(this.#latest), OUTAGE_GRACE_MS);
  }

  cancel() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}

/**
 * Reads a stream until it completes normally or the returned function is called.
 * @template {v1.Method} M
 * @param {M} method @param {Subscriber<M>} subscriber
 */
export function subscribe(method, subscriber) {
  const subscription = new AbortController();
  const outages = new OutageReporter((outage) => subscription.signal.aborted || subscriber.onOutage?.(outage));
  let failover = false;
  let retryDelay = MIN_RETRY_DELAY_MS;

  /** @param {CallError} error */
  function onError(error) {
    // A manager that finds nothing is not an outage.
    if (error.code === 'not_found') outages.onLive();
    else outages.onProblem(error.message);
    subscriber.onError(error);
  }

  /** @returns true if the stream completed */
  async function attempt() {
    const connection = new AbortController();
    const onHidden = () => {
      outages.report(CONNECTING);
      connection.abort();
    };
    document.addEventListener('visibilitychange', onHidden, { signal: connection.signal });
    subscription.signal.addEventListener('abort', () => connection.abort(), { signal: connection.signal });
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const onData = () => {
      clearTimeout(timer);
      timer = setTimeout(() => {
        onError(toCallError(undefined));
        connection.abort();
      }, PING_TIMEOUT_MS);
    };
    const messages = stream(method, subscriber.request(), connection.signal, failover, onData);
    failover = false;
    let hasHeartbeats = false;
    try {
      for await (const message of messages) {
        retryDelay = MIN_RETRY_DELAY_MS;
        const { heartbeat, stale, staleness } = /** @type {v1.ReadLogsResponseJson} */ (message);
        hasHeartbeats ||= Boolean(heartbeat);
        if (!heartbeat) subscriber.onMessage(message);
        // Only a heartbeat is conclusive, because the lines of a log have no such flag.
        if (stale) outages.onProblem(staleness?.reason || 'the cluster has no leader', staleness?.noLeaderSince);
        else if (heartbeat || !hasHeartbeats) outages.onLive();
      }
      outages.cancel();
      subscriber.onEnd?.();
      return true;
    } catch (cause) {
      if (!connection.signal.aborted) {
        onError(toCallError(cause));
        // A manager that rejects the call has still responded, so it would otherwise be tried first again.
        failover = retryDelay > MIN_RETRY_DELAY_MS;
      }
      return false;
    } finally {
      clearTimeout(timer);
      connection.abort();
    }
  }

  async function run() {
    for (await whenVisible(); !subscription.signal.aborted && !(await attempt()); await whenVisible()) {
      await sleep(retryDelay);
      retryDelay = Math.min(2 * retryDelay, MAX_RETRY_DELAY_MS);
    }
  }

  void run();
  return () => subscription.abort();
}
