/** The warning that a user's own ManifestWorks do not move with their cluster (M7.3). */
import { formatFirstFive } from './stages.js';

/** The reason of the Event, and of the condition that keeps the warning after the Event has expired. */
export const WORKS_STAY_BEHIND = 'WorksStayBehind';
export const WORKS_CONDITION = 'ManifestWorksMigrated';

/** @param clusters those that have such ManifestWorks, or undefined if the source's agent does not report them */
export function buildWorksWarnings(
  clusters: readonly string[] | undefined,
  target: string,
): { reason: string; message: string }[] {
  if (clusters?.length === 0) return [];
  const cause =
    clusters === undefined
      ? "the source's agent does not report whether the clusters have ManifestWorks of your own, which are not migrated"
      : `the ManifestWorks of ${formatFirstFive(clusters.toSorted())} are not migrated`;
  return [
    {
      reason: WORKS_STAY_BEHIND,
      message: `${cause}; create them on ${target} within an hour, or the work agent removes the resources that they applied`,
    },
  ];
}
