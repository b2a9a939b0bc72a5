/** Status updates that have not been sent to the bridge yet (P10.1). Pure. */
import type { PlacementUpdate } from '../contract.js';

/** The parts of an update that `kubectl get -w` and `kubectl wait` see. */
export const statusLineOf = (update: PlacementUpdate): string =>
  `${columnsOf(update)}${update.conditions.Progressing?.status ?? ''}`;

/** The same without the Progressing status, whose earlier values do not matter once it has changed. */
const columnsOf = ({ phase, progression, observedGeneration, conditions }: PlacementUpdate): string =>
  JSON.stringify([
    phase,
    progression,
    observedGeneration,
    [conditions.Available, conditions.PeerReady, conditions.Stuck].map((one) => one?.status),
  ]);

/**
 * Appends an update to the backlog. If the last entry differs only in its messages from the new update or from the
 * current status, the new update replaces it and takes over its Events.
 *
 * @param shown the status line of the last update that was sent
 */
export function appendStatusUpdate(
  backlog: readonly PlacementUpdate[],
  update: PlacementUpdate,
  shown: string,
): PlacementUpdate[] {
  const last = backlog.at(-1);
  if (last === undefined) return [update];
  const differsOnlyInMessages =
    columnsOf(last) === columnsOf(update) || (backlog.length === 1 && statusLineOf(last) === shown);
  if (!differsOnlyInMessages) return [...backlog, update];
  const events = [...(last.events ?? []), ...(update.events ?? [])];
  const ended = [...(last.ended ?? []), ...(update.ended ?? [])];
  return [...backlog.slice(0, -1), { ...update, events, ended }];
}
