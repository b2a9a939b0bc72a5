/** The actions that tests interrupt before each effect, and their expected end states. */
import type { PlacementDesired } from '../../../workflows/placement/contract.js';
import { drive, type Driver } from './driver.js';
import { CLUSTERS, newWorld, type Name, type World } from './world.js';

export type Spec = Partial<PlacementDesired>;
export const failover = (to: Name): Spec => ({
  action: 'Failover',
  failoverCluster: to,
  preferredCluster: 'east',
});
export const relocate = (to: Name): Spec => ({ action: 'Relocate', preferredCluster: to });
export const test = (on: Name): Spec => ({ ...failover(on), dryRun: true });
export const DEPLOY: Spec = { preferredCluster: 'east' };

/** Reconciles until the placement is idle, is running a test failover, or is paused for the user. */
export async function settle(driver: Driver): Promise<void> {
  const isQuiet = (): boolean => {
    const { paused, observed } = driver.life.state;
    const { released, deleting, generation } = driver.world;
    return deleting
      ? released
      : driver.idle || paused !== undefined || (driver.step() === 'T1' && observed === generation);
  };
  // Repeat, to handle changes that were made during the last reconcile.
  for (let round = 0; round < 3 && !driver.world.released; round += 1) {
    await driver.look();
    await driver.until('a stable state', isQuiet);
  }
}

/** Returns a driver whose placement has been deployed and has then executed these specs in order. */
export async function after(...specs: Spec[]): Promise<Driver> {
  const driver = drive(newWorld());
  await settle(driver);
  for (const spec of specs) {
    driver.ask(spec);
    await settle(driver);
  }
  return driver;
}

const asking =
  (spec: Spec, ...before: Spec[]) =>
  async (): Promise<Driver> => {
    const driver = await after(...before);
    driver.ask(spec);
    return driver;
  };

/** Each action, requested but not started, and the cluster on which it must end. */
export const SCENES = {
  deploy: { open: () => Promise.resolve(drive(newWorld())), end: 'east' },
  failover: { open: asking(failover('west')), end: 'west' },
  relocate: { open: asking(relocate('west')), end: 'west' },
  turn: {
    open: async () => {
      const driver = await asking(relocate('west'))();
      await driver.until('R4', () => driver.step() === 'R4');
      driver.ask(relocate('east'));
      return driver;
    },
    end: 'east',
  },
  promote: { open: asking(failover('west'), test('west')), end: 'west' },
  revert: { open: asking(DEPLOY, test('west')), end: 'east' },
} satisfies Record<string, { open: () => Promise<Driver>; end: Name }>;

/** Runs an action once for each of its effects, and interrupts it just before that effect. */
export async function* interrupted(
  open: () => Promise<Driver>,
  interrupt: (driver: Driver) => void,
): AsyncGenerator<{ driver: Driver; at: string }> {
  for (let nth = 0; ; nth += 1) {
    const driver = await open();
    const { meanwhile } = driver;
    const struck: string[] = [];
    let effects = 0;
    driver.meanwhile = (what) => {
      meanwhile(what);
      if (effects++ !== nth) return;
      struck.push(`${driver.step() ?? 'idle'}, before effect ${nth}: ${what}`);
      interrupt(driver);
    };
    await settle(driver);
    const [at] = struck;
    if (at === undefined) return;
    await settle(driver);
    yield { driver, at };
  }
}

/** Where the application is, according to the manifests, VRGs, workloads and decisions. */
export const standing = ({ works, clusters, decision, violations, claims }: World) => ({
  manifests: CLUSTERS.filter((name) => works[name]?.replicationState === 'primary'),
  primaries: CLUSTERS.filter((name) => clusters[name].vrg?.state === 'Primary'),
  workloads: CLUSTERS.filter((name) => clusters[name].workload),
  decisions: [decision.current, ...decision.retained],
  claims: Object.values(claims).flat(),
  violations,
});

/** The expected summary for an application that is healthy on one cluster. */
export const wholeOn = (name: Name): ReturnType<typeof standing> => ({
  manifests: [name],
  primaries: [name],
  workloads: [name],
  decisions: [name],
  claims: [],
  violations: [],
});

/** Whether a cluster has every line that was ever written. */
export const hasAllLines = ({ clusters, nextLine }: World, name: Name): boolean =>
  clusters[name].lines.length === nextLine - 1;
