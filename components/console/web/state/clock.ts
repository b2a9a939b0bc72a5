/** The API server's time, so that a wrong clock in the browser does not misstate the RTO. */
import { useEffect, useState } from 'react';

/** The server knows the API server's time to a second, and smaller corrections would make the clock stutter. */
const TOLERANCE_MS = 1000;
let offsetMs = 0;

export const readClock = (): number => Date.now() + offsetMs;

export function setServerTime(now: number): void {
  if (Math.abs(now - readClock()) > TOLERANCE_MS) offsetMs = now - Date.now();
}

/** Returns the time in Unix milliseconds, and renders the component again at an interval, if one is given. */
export function useNow(intervalMs: number | undefined): number {
  const [, setTicks] = useState(0);
  useEffect(() => {
    if (intervalMs === undefined) return undefined;
    const timer = setInterval(() => setTicks((ticks) => ticks + 1), intervalMs);
    return () => clearInterval(timer);
  }, [intervalMs]);
  return readClock();
}
