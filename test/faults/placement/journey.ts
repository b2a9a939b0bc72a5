/**
 * The scenario that one application runs while faults are injected. Invariants and volume data are checked after every
 * move.
 */
import { conditionOf } from '../../../api/placement/control.js';
import type { Application } from '../../placement/support/application.js';
import type { SiteName } from '../../placement/support/stand.js';
import type { Random } from '../random.js';

/** @returns the cluster that must be the primary afterwards */
type Move = (app: Application, home: SiteName, peer: SiteName) => Promise<SiteName>;

const MOVES: Record<string, Move> = {
  async failover(app, _home, peer) {
    await app.failOver(peer);
    return peer;
  },
  async relocate(app, _home, peer) {
    await app.relocate(peer);
    return peer;
  },
  async stay(app, home) {
    await app.failOver(home);
    return home;
  },
  async turn(app, home, peer) {
    await app.relocate(peer);
    await app.until((now) => conditionOf(now, 'PeerReady')?.observedGeneration === now.metadata.generation);
    await app.relocate(home);
    return home;
  },
  async 'test and revert'(app, home, peer) {
    const { action = null, failoverCluster = null } = (await app.get())?.spec ?? {};
    await app.test(peer);
    await app.patch({ spec: { action, failoverCluster, dryRun: null } });
    return home;
  },
  async 'test and promote'(app, _home, peer) {
    await app.test(peer);
    await app.failOver(peer);
    return peer;
  },
};

/**
 * Deploys an application, runs moves in random order until they are done or the signal aborts, and then deletes it.
 *
 * @throws Error if an invariant is violated or a move does not finish
 */
export async function travel(
  app: Application,
  { random, signal, done }: { random: Random; signal: AbortSignal; done: (what: string) => void },
): Promise<void> {
  await app.deploy({ storageClass: random.pick(['regional', 'regional-mode']) });
  done('deploy');
  let home: SiteName = 'east';
  for (const [name, move] of random.shuffle(Object.entries(MOVES)).slice(random.int(4))) {
    if (signal.aborted) break;
    home = await move(app, home, home === 'east' ? 'west' : 'east');
    await app.restsOn(home);
    done(name);
  }
  await app.remove();
  const violations = app.violations();
  if (violations.length > 0) throw new Error(violations.join('; '));
  done('delete');
}
