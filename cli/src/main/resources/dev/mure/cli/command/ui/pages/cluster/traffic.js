// Turns successive responses of GetTraffic into the points of a chart.
/** @import * as v1 from 'mure/v1' */
import { parseDuration } from '../format.js';

export const TRAFFIC_INTERVAL_MS = 3000;
export const TRAFFIC_WINDOW_MS = 5 * 60_000;
/** A rate over a longer time, such as while the page was hidden, would hide what happened in between. */
const MAX_GAP_MS = 5 * TRAFFIC_INTERVAL_MS;

/** @typedef {{requestsPerSecond?: number, errorPercent?: number, latencyMs?: number}} Measurement absent values are unknown */
/** @typedef {{time: number, revisions: Map<string, Measurement>}} Point */
/** @typedef {{latest: v1.GetTrafficResponseJson, points: Point[]}} TrafficHistory */

/**
 * @param {v1.RevisionTrafficJson | undefined} before @param {v1.RevisionTrafficJson} after @param {number} elapsedMs
 * @returns {Measurement}
 */
function measure(before, after, elapsedMs) {
  const requests = Number(after.totalRequests ?? 0) - Number(before?.totalRequests ?? 0);
  const errors = Number(after.totalErrors ?? 0) - Number(before?.totalErrors ?? 0);
  // The totals decrease when an agent restarts.
  if (requests < 0 || errors < 0 || errors > requests) return {};
  if (requests === 0) return { requestsPerSecond: 0 };
  return {
    requestsPerSecond: (1000 * requests) / elapsedMs,
    errorPercent: (100 * errors) / requests,
    latencyMs: after.latencyP90 ? parseDuration(after.latencyP90) : undefined,
  };
}

/**
 * Adds a response, and drops the points that have left the window.
 * @param {TrafficHistory | undefined} history @param {v1.GetTrafficResponseJson} response @param {number} time in milliseconds
 * @returns {TrafficHistory}
 */
export function addTraffic(history, response, time) {
  const points = history?.points ?? [];
  const elapsedMs = time - (points.at(-1)?.time ?? -Infinity);
  // A node that responds again adds all its requests to the totals at once.
  const comparable = elapsedMs <= MAX_GAP_MS && String(history?.latest.missingNodes) === String(response.missingNodes);
  const before = new Map(history?.latest.revisions?.map((item) => [item.revision, item]));
  const revisions = new Map(
    (comparable ? response.revisions : [])?.map((item) => [item.revision ?? '', measure(before.get(item.revision), item, elapsedMs)]),
  );
  return { latest: response, points: [...points.filter((point) => point.time >= time - TRAFFIC_WINDOW_MS), { time, revisions }] };
}
