// The cluster's two clocks, carried on by the time that passes here: the browser's own may be wrong.
import { useEffect, useState } from '../preact.js';

let stateAtStart = 0;
let wallAtStart = performance.timeOrigin;

/** @param {{clockMillis?: string, now?: string}} answer */
export function setClocks({ clockMillis, now }) {
  if (clockMillis) stateAtStart = Number(clockMillis) - performance.now();
  if (now) wallAtStart = Date.parse(now) - performance.now();
}

export const stateNow = () => stateAtStart + performance.now();

export const wallNow = () => wallAtStart + performance.now();

/** Has a component drawn anew as time passes. @param {number} millis */
export function useTick(millis) {
  const [, setTicks] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTicks((ticks) => ticks + 1), millis);
    return () => clearInterval(timer);
  }, [millis]);
}
