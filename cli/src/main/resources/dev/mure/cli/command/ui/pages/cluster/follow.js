// Streams that go on at another manager. A browser has six connections to an address for all of its tabs: so a page follows two
// streams at most, and none while it is hidden.
/** @import * as v1 from 'mure/v1' */
/** @import { CallError } from './api.js' */
import { errorOf, stream } from './api.js';

const FIRST_PAUSE = 100;
const LONGEST_PAUSE = 2000;

/** @param {number} millis */
export const pause = (millis) => new Promise((done) => setTimeout(done, millis));

export async function visible() {
  while (document.hidden) {
    await new Promise((done) => document.addEventListener('visibilitychange', done, { once: true }));
  }
}

/**
 * @template {v1.Method} M
 * @typedef {object} Follower
 * @property {() => v1.Request<M>} request for what was not received yet
 * @property {(message: v1.Answer<M>) => unknown} take gives `'elsewhere'` to go on at another manager
 * @property {(error: CallError) => void} broke
 * @property {number} [silence] milliseconds after which a manager that says nothing is given up
 */

/**
 * Until the stream ends well, or the function is called that is returned.
 * @template {v1.Method} M
 * @param {M} method @param {Follower<M>} follower
 */
export function follow(method, follower) {
  const stopped = new AbortController();
  let elsewhere = false;
  let wait = FIRST_PAUSE;

  /** @returns whether there is no more */
  async function attempt() {
    const over = new AbortController();
    const giveUp = () => {
      follower.broke(Object.assign(new Error('the manager does not answer'), { code: 'unavailable' }));
      elsewhere = true;
      over.abort();
    };
    document.addEventListener('visibilitychange', () => over.abort(), { signal: over.signal });
    stopped.signal.addEventListener('abort', () => over.abort(), { signal: over.signal });
    const messages = stream(method, follower.request(), over.signal, elsewhere);
    elsewhere = false;
    let timer;
    try {
      for await (const message of messages) {
        clearTimeout(timer);
        if (follower.silence) timer = setTimeout(giveUp, follower.silence);
        wait = FIRST_PAUSE;
        elsewhere = follower.take(message) === 'elsewhere';
        if (elsewhere) return false;
      }
      return true;
    } catch (thrown) {
      if (!over.signal.aborted) {
        follower.broke(errorOf(thrown));
        // A manager that refuses has answered, and would be asked first again.
        elsewhere = wait > FIRST_PAUSE;
      }
      return false;
    } finally {
      clearTimeout(timer);
      over.abort();
    }
  }

  async function run() {
    for (await visible(); !stopped.signal.aborted && !(await attempt()); await visible()) {
      await pause(wait);
      wait = Math.min(2 * wait, LONGEST_PAUSE);
    }
  }

  void run();
  return () => stopped.abort();
}
