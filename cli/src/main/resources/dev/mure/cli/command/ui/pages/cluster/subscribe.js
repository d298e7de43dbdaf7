// Streams that reconnect and fail over to another manager. A browser allows six connections per origin across all tabs, so a page
// opens at most two streams, and none while it is hidden.
/** @import * as v1 from 'mure/v1' */
/** @import { CallError } from './api.js' */
import { stream, toCallError } from './api.js';

const MIN_RETRY_DELAY_MS = 100;
const MAX_RETRY_DELAY_MS = 2000;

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
 * @property {(message: v1.Response<M>) => unknown} onMessage returns `'failover'` to switch to another manager
 * @property {(error: CallError) => void} onError
 * @property {() => void} [onEnd] called when the stream has completed
 * @property {number} [idleTimeout] milliseconds without a message before failing over
 */

/**
 * Reads a stream until it completes normally or the returned function is called.
 * @template {v1.Method} M
 * @param {M} method @param {Subscriber<M>} subscriber
 */
export function subscribe(method, subscriber) {
  const subscription = new AbortController();
  let failover = false;
  let retryDelay = MIN_RETRY_DELAY_MS;

  /** @returns true if the stream completed */
  async function attempt() {
    const connection = new AbortController();
    const onIdleTimeout = () => {
      subscriber.onError(Object.assign(new Error('the manager is not responding'), { code: 'unavailable' }));
      failover = true;
      connection.abort();
    };
    document.addEventListener('visibilitychange', () => connection.abort(), { signal: connection.signal });
    subscription.signal.addEventListener('abort', () => connection.abort(), { signal: connection.signal });
    const messages = stream(method, subscriber.request(), connection.signal, failover);
    failover = false;
    let timer;
    try {
      for await (const message of messages) {
        clearTimeout(timer);
        if (subscriber.idleTimeout) timer = setTimeout(onIdleTimeout, subscriber.idleTimeout);
        retryDelay = MIN_RETRY_DELAY_MS;
        failover = subscriber.onMessage(message) === 'failover';
        if (failover) return false;
      }
      subscriber.onEnd?.();
      return true;
    } catch (cause) {
      if (!connection.signal.aborted) {
        subscriber.onError(toCallError(cause));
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
