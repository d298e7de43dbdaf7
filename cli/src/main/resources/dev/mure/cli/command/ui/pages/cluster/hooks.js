// How components get what the cluster says.
/** @import * as v1 from 'mure/v1' */
/** @import { CallError } from './api.js' */
import { createContext, useContext, useEffect, useLayoutEffect, useRef, useState } from '../preact.js';
import { call, errorOf, STALE } from './api.js';
import { setClocks, wallNow } from './clock.js';
import { follow, pause, visible } from './follow.js';
import { clusterAfter, serviceAfter } from './pictures.js';

/** An election is over sooner, and is nothing to tell people of. */
const UNMENTIONED = 2000;
/** Managers say something three times as often. */
const SILENCE = 6000;
/** After so long without a leader another manager is asked: this one may be cut off from the rest. */
const WITHOUT_LEADER = 5000;
const BETWEEN_LOADS = 1000;

/** @typedef {{why: string, pictureOf?: number}} Outage the wall time of the last picture that was sure, if there was one */

/**
 * @typedef {object} Surroundings
 * @property {boolean} admin
 * @property {Outage} [outage]
 * @property {(outage: Outage | undefined) => void} setOutage
 * @property {(action: import('../deeds/deeds.js').Action) => void} ask opens its dialog
 * @property {string[]} flags with which a command talks to the same managers
 */

export const App = createContext(/** @type {Surroundings} */ ({}));

/**
 * The stream that a page lives by: whether it comes is whether the page is live.
 * @template {'WatchCluster' | 'WatchService'} M
 * @template Picture
 * @param {M} method @param {v1.Request<M>} request
 * @param {(before: Picture | undefined, message: v1.Answer<M>) => Picture} after
 */
function useLive(method, request, after) {
  const { setOutage } = useContext(App);
  const [seen, setSeen] = useState(/** @type {{picture?: Picture, missing?: string}} */ ({}));
  // Before the first paint, which the answer need not wait for.
  useLayoutEffect(() => {
    /** @type {Picture | undefined} */
    let picture;
    /** @type {number | undefined} */
    let pictureOf;
    let openedAt = 0;
    let troubledAt = 0;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    /** @param {string | undefined} why */
    const report = (why) => {
      clearTimeout(timer);
      troubledAt = why ? troubledAt || performance.now() : 0;
      if (why) timer = setTimeout(() => setOutage({ why, pictureOf }), troubledAt + UNMENTIONED - performance.now());
      else setOutage(undefined);
    };
    const stop = follow(method, {
      silence: SILENCE,
      request() {
        openedAt = performance.now();
        return request;
      },
      take(message) {
        /** @type {v1.WatchClusterResponseJson | v1.ServiceProgressJson} */
        const { more, stale, staleness, clockMillis, now } = message;
        setClocks({ clockMillis, now });
        picture = after(picture, message);
        if (!more) setSeen({ picture });
        pictureOf = stale ? Date.parse(staleness?.noLeaderSince ?? '') || pictureOf : wallNow();
        report(stale ? staleness?.reason || 'no manager leads' : undefined);
        return stale && performance.now() - Math.max(openedAt, troubledAt) > WITHOUT_LEADER && 'elsewhere';
      },
      broke({ code, message }) {
        if (code === 'not_found') setSeen({ missing: message });
        if (code === 'unimplemented') report('these pages need managers of a newer version');
        else report(code === 'not_found' ? undefined : message);
      },
    });
    return () => {
      stop();
      clearTimeout(timer);
    };
  }, [JSON.stringify(request)]);
  return seen;
}

export const useCluster = () => useLive('WatchCluster', {}, clusterAfter).picture;

/** @param {string} service */
export const useService = (service) => useLive('WatchService', { service, changes: true, ...STALE }, serviceAfter);

/**
 * Asks when something in `reasons` is another, one call at a time. The last answer stays meanwhile, and a failure is tried again.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T> | undefined} load @param {unknown[]} reasons
 */
export function useLoad(load, reasons) {
  const [loaded, setLoaded] = useState(/** @type {{answer?: T, error?: CallError}} */ ({}));
  const work = useRef({ load, due: false, busy: false, over: new AbortController() }).current;
  work.load = load;
  async function run() {
    work.due = true;
    if (work.busy) return;
    work.busy = true;
    while (work.due && !work.over.signal.aborted) {
      work.due = false;
      try {
        const asked = work.load(work.over.signal);
        setLoaded({ answer: await asked });
        if (!asked) continue;
      } catch (thrown) {
        const error = errorOf(thrown);
        work.due ||= error.code === 'unavailable';
        if (!work.over.signal.aborted) setLoaded(({ answer }) => ({ answer, error }));
      }
      await pause(BETWEEN_LOADS);
      await visible();
    }
    work.busy = false;
  }
  useEffect(() => void run(), reasons);
  useEffect(() => () => work.over.abort(), []);
  return loaded;
}

/**
 * What tasks really use. Nodes measure when they are asked, so it is asked rarely; nothing where managers can't tell.
 * @param {v1.GetUsageRequestJson} request @param {number} tasks how many there are to measure
 */
export function useUsage(request, tasks) {
  const [usage, setUsage] = useState(/** @type {v1.GetUsageResponseJson | undefined} */ (undefined));
  const period = tasks > 500 ? 60_000 : 5000;
  useEffect(() => {
    const over = new AbortController();
    async function run() {
      while (!over.signal.aborted) {
        const answer = await call('GetUsage', request, over.signal).catch(() => undefined);
        if (!over.signal.aborted) setUsage(answer);
        await pause(period);
        await visible();
      }
    }
    void run();
    return () => over.abort();
  }, [JSON.stringify(request), period]);
  return usage;
}

/** @param {string} title */
export function useTitle(title) {
  useEffect(() => {
    document.title = `${title} · mure`;
  }, [title]);
}
