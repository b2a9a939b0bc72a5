/** Updates of status that the bridge has not been told yet (P10.1). Pure. */
import type { PlacementUpdate } from './contract.js';

/** What `kubectl get -w` and `kubectl wait` see of an update. */
export const lineOf = ({ phase, progression, observedGeneration, conditions }: PlacementUpdate): string =>
  JSON.stringify([
    phase,
    progression,
    observedGeneration,
    [conditions.Available, conditions.PeerReady, conditions.Stuck, conditions.Progressing].map(
      (one) => one?.status,
    ),
  ]);

/**
 * A backlog with one more update. It takes the place of the last, and its Events along, where that would show nothing but words of
 * its own: it differs no more than that from this one, or from what status shows.
 *
 * @param shown the line of the update that was sent last
 */
export function withUpdate(
  backlog: readonly PlacementUpdate[],
  update: PlacementUpdate,
  shown: string,
): PlacementUpdate[] {
  const last = backlog.at(-1);
  if (last === undefined) return [update];
  const isWords = lineOf(last) === lineOf(update) || (backlog.length === 1 && lineOf(last) === shown);
  if (!isWords) return [...backlog, update];
  const events = [...(last.events ?? []), ...(update.events ?? [])];
  const ended = [...(last.ended ?? []), ...(update.ended ?? [])];
  return [...backlog.slice(0, -1), { ...update, events, ended }];
}
