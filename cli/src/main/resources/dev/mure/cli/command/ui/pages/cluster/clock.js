// The cluster's state clock and wall clock, advanced by locally elapsed time, because the browser's clock may be wrong.
import { useEffect, useState } from '../preact.js';

let stateClockOffset = 0;
let wallClockOffset = performance.timeOrigin;

/** @param {{clockMillis?: string, now?: string}} response */
export function setClocks({ clockMillis, now }) {
  if (clockMillis) stateClockOffset = Number(clockMillis) - performance.now();
  if (now) wallClockOffset = Date.parse(now) - performance.now();
}

export const stateNow = () => stateClockOffset + performance.now();

export const wallNow = () => wallClockOffset + performance.now();

/** Re-renders the component periodically. @param {number} intervalMs */
export function useTick(intervalMs) {
  const [, setTicks] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTicks((ticks) => ticks + 1), intervalMs);
    return () => clearInterval(timer);
  }, [intervalMs]);
}
