/**
 * The scenario that one application runs while faults are injected. Invariants and volume data are checked after every
 * move.
 */
import { findRamenCondition, isDrpcIdle, primaryClusterOf } from '../../../api/placement/control.js';
import { SIM_VOLSYNC_CLASS } from '../../../local/placement/classes.js';
import type { TestApplication } from '../../placement/support/application.js';
import {
  findLostLines,
  type PlacementTestEnv,
  type SimClusterName,
} from '../../placement/support/environment.js';
import type { Random } from '../random.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';

/** @returns the cluster that must be the primary afterwards */
type Move = (app: TestApplication, primary: SimClusterName, peer: SimClusterName) => Promise<SimClusterName>;

const MOVES: Record<string, Move> = {
  async failover(app, _primary, peer) {
    await app.failOver(peer);
    return peer;
  },
  async relocate(app, _primary, peer) {
    await app.relocate(peer);
    return peer;
  },
  async stay(app, primary) {
    await app.failOver(primary);
    return primary;
  },
  async turn(app, primary, peer) {
    await app.relocate(peer);
    await app.until(
      (now) => findRamenCondition(now, 'PeerReady')?.observedGeneration === now.metadata.generation,
    );
    await app.relocate(primary);
    return primary;
  },
  async 'test and revert'(app, primary, peer) {
    const { action = null, failoverCluster = null } = (await app.get())?.spec ?? {};
    await app.test(peer);
    await app.patch({ spec: { action, failoverCluster, dryRun: null } });
    return primary;
  },
  async 'quick failback'(app, primary, peer) {
    await app.failOver(peer);
    await app.until((now) => isDrpcIdle(now) && primaryClusterOf(now) === peer);
    return failOverDuringResync(app, peer, primary);
  },
  async 'test, revert and fail over'(app, primary, peer) {
    await MOVES['test and revert']?.(app, primary, peer);
    await app.until(isDrpcIdle);
    return failOverDuringResync(app, primary, peer);
  },
  async 'test and promote'(app, _primary, peer) {
    await app.test(peer);
    await app.failOver(peer);
    return peer;
  },
};

/** Accepts no loss. If a fault lets the failover start from the incomplete copy, it returns to the whole one. */
async function failOverDuringResync(app: TestApplication, from: SimClusterName, to: SimClusterName) {
  await app.failOver(to);
  const isHeld = (now: DRPlacementControl) =>
    findRamenCondition(now, 'Stuck')?.reason === 'SourceStillPrimary';
  if (!isHeld(await app.until((now) => isHeld(now) || (isDrpcIdle(now) && primaryClusterOf(now) === to))))
    return to;
  await app.failOver(from);
  return from;
}

export interface PlacementScenario {
  env: PlacementTestEnv;
  /** The chance, in percent, that the application uses VolSync. */
  volsync: number;
  random: Random;
  signal: AbortSignal;
  done: (what: string) => void;
}

/**
 * Deploys an application, runs moves in random order until they are done or the signal aborts, and then deletes it.
 *
 * @throws Error if an invariant is violated or a move does not finish
 */
export async function runPlacementScenario(
  app: TestApplication,
  { env, volsync, random, signal, done }: PlacementScenario,
): Promise<void> {
  const isVolSync = random.int(100) < volsync;
  await app.deploy({
    storageClass: isVolSync ? SIM_VOLSYNC_CLASS : random.pick(['regional', 'regional-mode']),
    spec: { placementRef: { kind: random.int(4) === 0 ? 'PlacementRule' : 'Placement', name: 'app' } },
  });
  done('deploy');
  let primary: SimClusterName = 'east';
  for (const [name, move] of random.shuffle(Object.entries(MOVES)).slice(random.int(4))) {
    if (signal.aborted) break;
    const peer: SimClusterName = primary === 'east' ? 'west' : 'east';
    const from = primary;
    primary = await moveAndCheck(env, [app], peer, () => move(app, from, peer));
    done(isVolSync ? `${name} (VolSync)` : name);
  }
  await app.remove();
  const violations = app.violations();
  if (violations.length > 0) throw new Error(violations.join('; '));
  done('delete');
}

/** Runs a move that returns the new primary, and checks that this has all data that had reached `peer`. */
export async function moveAndCheck(
  env: PlacementTestEnv,
  apps: TestApplication[],
  peer: SimClusterName,
  move: () => Promise<SimClusterName>,
): Promise<SimClusterName> {
  // An interrupted sync leaves less on the peer's volume than in its snapshot, so the volume is no measure.
  const synced = await Promise.all(apps.map(({ namespace }) => env[peer].snapshot(namespace, 'data')));
  const primary = await move();
  await Promise.all(
    apps.map(async (app, index) => {
      await app.waitUntilIdleOn(primary);
      const lost = findLostLines(
        synced[index] ?? [],
        await env[primary].lines(`${app.namespace}.data.volsync`),
      );
      if (lost.length > 0)
        throw new Error(`${app.namespace} lost ${lost.length} lines of the last complete sync`);
    }),
  );
  return primary;
}
