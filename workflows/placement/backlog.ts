/** Updates of status that the bridge has not been told yet (P10.1). Pure. */
import type { PlacementUpdate } from './contract.js';

/** What `kubectl get -w` and `kubectl wait` see of an update. */
export const lineOf = (update: PlacementUpdate): string =>
  `${columnsOf(update)}${update.conditions.Progressing?.status ?? ''}`;

/** The same, but for whether something is under way: that is of no interest once it has changed. */
const columnsOf = ({ phase, progression, observedGeneration, conditions }: PlacementUpdate): string =>
  JSON.stringify([
    phase,
    progression,
    observedGeneration,
    [conditions.Available, conditions.PeerReady, conditions.Stuck].map((one) => one?.status),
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
  const isWords = columnsOf(last) === columnsOf(update) || (backlog.length === 1 && lineOf(last) === shown);
  if (!isWords) return [...backlog, update];
  const events = [...(last.events ?? []), ...(update.events ?? [])];
  const ended = [...(last.ended ?? []), ...(update.ended ?? [])];
  return [...backlog.slice(0, -1), { ...update, events, ended }];
}
