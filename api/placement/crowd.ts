/** The number of simultaneous moves from which Drover favors the speed of all over the detail of each (P11.6). */
export const CROWD_SIZE = 10;

export const SLOW_VIEW_SECONDS = 30;
const SILENT_VIEW_SECONDS = 600;
/** Of the five writes a second that a cluster's view agent makes. */
const IDLE_WRITES_PER_SECOND = 3;

/**
 * The update interval of a view that no step waits for (P3.6). A primary reports its syncs, while a secondary has
 * nothing to say until it is promoted.
 *
 * @param views the number of views on its cluster
 */
export function idleViewSeconds(views: number, isSecondary: boolean): number {
  if (isSecondary) return views > SLOW_VIEW_SECONDS ? SILENT_VIEW_SECONDS : SLOW_VIEW_SECONDS;
  return Math.min(
    Math.max(Math.ceil(views / IDLE_WRITES_PER_SECOND), SLOW_VIEW_SECONDS),
    SILENT_VIEW_SECONDS,
  );
}
