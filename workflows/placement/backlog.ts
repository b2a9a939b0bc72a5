/** Updates of status that the bridge has not been told yet (P10.1). Pure. */
import type { PlacementUpdate } from './contract.js';

/** What `kubectl get -w` and `kubectl wait` see of an update. */
const lineOf = ({ phase, progression, observedGeneration, conditions }: PlacementUpdate): string =>
  JSON.stringify([
    phase,
    progression,
    observedGeneration,
    [conditions.Available, conditions.PeerReady, conditions.Stuck, conditions.Progressing].map(
      (one) => one?.status,
    ),
  ]);

/** A backlog with one more update. One that differs from the last in words alone takes its place, and its Events along. */
export function withUpdate(backlog: readonly PlacementUpdate[], update: PlacementUpdate): PlacementUpdate[] {
  const last = backlog.at(-1);
  if (last === undefined || lineOf(last) !== lineOf(update)) return [...backlog, update];
  const events = [...(last.events ?? []), ...(update.events ?? [])];
  const ended = [...(last.ended ?? []), ...(update.ended ?? [])];
  return [...backlog.slice(0, -1), { ...update, events, ended }];
}
