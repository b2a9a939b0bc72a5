/** Reads whether the applications that a Failover action has moved can return, without moving them (S14.8). */
import { formatTruncatedList } from '../../../../api/core/text.js';
import { primaryClusterOf } from '../../../../api/placement/control.js';
import {
  checkCanMoveBack,
  moveOf,
  requestsMove,
  type PlacementMove,
} from '../../../../api/placement/move.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import type { Attempt } from '../../attempt/handler.js';
import type { PriorState } from '../../objects/prior.js';
import { findUnavailableClusters, readPlacements } from './evacuation/hub.js';
import { readJournalEntries } from './evacuation/journal.js';

type Reader = Pick<Attempt, 'kube' | 'signal'>;

interface MovedApplication {
  name: string;
  control: DRPlacementControl | undefined;
  forward: PlacementMove;
  /** The cluster that it has left. */
  from: string;
}

const MAX_NAMED = 2;

/** Returns undefined if every application is back, or can be relocated now. */
export async function findReturnObstacle(
  state: PriorState | undefined,
  reader: Reader,
): Promise<string | undefined> {
  const moved = (await readMovedApplications(state, reader)).filter(({ forward }) => !forward.dryRun);
  const unavailable = await findUnavailableClusters(
    reader,
    moved.flatMap(({ control }) => control ?? []),
    moved.map(({ from }) => from),
  );
  const obstacles = moved.flatMap(({ name, control, forward, from }) => {
    if (control === undefined) return `${name} no longer exists`;
    if (unavailable.includes(from)) return `${name}: the hub reports ${from} as unavailable`;
    // A request that never arrived has left it there, and an earlier undo or a user may have moved it back.
    if (primaryClusterOf(control) === from && moveOf(control.spec).cluster !== forward.cluster) return [];
    const back = checkCanMoveBack(control, forward);
    return back.kind === 'done' ? [] : `${name}: ${back.message}`;
  });
  return obstacles.length === 0 ? undefined : formatTruncatedList(obstacles, MAX_NAMED);
}

async function readMovedApplications(
  state: PriorState | undefined,
  reader: Reader,
): Promise<MovedApplication[]> {
  const entries = readJournalEntries(state);
  if (entries.size > 0) {
    const controls = await readPlacements(reader, [...entries.values()].at(-1)?.scope ?? {}, entries);
    return [...entries].map(([name, { forward, back }]) => ({
      name,
      control: controls.get(name),
      forward,
      from: back.cluster,
    }));
  }
  const [document] = state?.documents ?? [];
  if (document === undefined || document.object === null) return [];
  const { key } = document;
  const before = document.object as unknown as DRPlacementControl;
  const { spec } = document.intent as unknown as DRPlacementControl;
  const forward = { ...moveOf(spec), dryRun: spec.dryRun === true };
  const from = primaryClusterOf(before);
  if (from === undefined || from === forward.cluster || requestsMove(before.spec, forward)) return [];
  const control = await reader.kube.get<DRPlacementControl>(key, { signal: reader.signal });
  return [{ name: `${key.namespace}/${key.name}`, control, forward, from }];
}
