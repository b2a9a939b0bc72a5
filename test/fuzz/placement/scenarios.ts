/** The actions that tests interrupt before each effect, and their expected end states. */
import type { MoveOrigins, PlacementStepRequest } from '../../../api/placement/requests.js';
import type { PlacementDesired } from '../../../workflows/placement/contract.js';
import { createPlacementDriver, type PlacementDriver } from './driver.js';
import { CLUSTERS, createPlacementWorld, type ModelClusterName, type PlacementWorld } from './world.js';

export type PartialPlacementSpec = Partial<PlacementDesired>;
export const failoverSpec = (to: ModelClusterName): PartialPlacementSpec => ({
  action: 'Failover',
  failoverCluster: to,
  preferredCluster: 'east',
});
export const relocateSpec = (to: ModelClusterName): PartialPlacementSpec => ({
  action: 'Relocate',
  preferredCluster: to,
});
export const testFailoverSpec = (on: ModelClusterName): PartialPlacementSpec => ({
  ...failoverSpec(on),
  dryRun: true,
});
export const DEPLOY_SPEC: PartialPlacementSpec = { preferredCluster: 'east' };

/** Reconciles until the placement is idle, is running a test failover, or is paused for the user. */
export async function runUntilStable(driver: PlacementDriver, eachTime?: () => void): Promise<void> {
  const isStable = (): boolean => {
    eachTime?.();
    const { paused, observed } = driver.placement.state;
    const { released, deleting, generation } = driver.world;
    return deleting
      ? released
      : driver.idle || paused !== undefined || (driver.step() === 'T1' && observed === generation);
  };
  // Repeat, to handle changes that were made during the last reconcile.
  for (let round = 0; round < 3 && !driver.world.released; round += 1) {
    await driver.reconcile();
    await driver.until('a stable state', isStable);
  }
}

/** Returns a driver whose placement has been deployed and has then executed these specs in order. */
export async function driverAfter(...specs: PartialPlacementSpec[]): Promise<PlacementDriver> {
  const driver = createPlacementDriver(createPlacementWorld());
  await runUntilStable(driver);
  for (const spec of specs) {
    driver.setSpec(spec);
    await runUntilStable(driver);
  }
  return driver;
}

/** The user gives up the writes on the target of a reversed failover (P29.3), and repeats a held request (P9.7). */
export const runAcceptingReversals = (driver: PlacementDriver, also?: () => void): Promise<void> =>
  runUntilStable(driver, () => {
    also?.();
    const { stuck, running } = driver.placement.state;
    if (stuck?.reason === 'SourceStillPrimary' && running !== undefined && driver.words.length === 0)
      sendRequest(driver, { verb: 'acceptLoss', generation: running.record.generation });
    if (driver.placement.state.stale?.isHeld === true) renewRequest(driver);
  });

export function sendRequest({ words, world }: PlacementDriver, request: PlacementStepRequest): void {
  words.push({
    ...request,
    id: `${world.now}/${words.length}`,
    at: new Date(world.now).toISOString(),
    seal: '',
  });
}

const withPendingSpec =
  (spec: PartialPlacementSpec, ...before: PartialPlacementSpec[]) =>
  async (): Promise<PlacementDriver> => {
    const driver = await driverAfter(...before);
    driver.setSpec(spec);
    return driver;
  };

/** Each action, requested but not started, and the cluster on which it must end. */
export const PLACEMENT_SCENARIOS = {
  deploy: { open: () => Promise.resolve(createPlacementDriver(createPlacementWorld())), end: 'east' },
  failover: { open: withPendingSpec(failoverSpec('west')), end: 'west' },
  relocate: { open: withPendingSpec(relocateSpec('west')), end: 'west' },
  turn: {
    open: async () => {
      const driver = await withPendingSpec(relocateSpec('west'))();
      await driver.until('R4', () => driver.step() === 'R4');
      driver.setSpec(relocateSpec('east'));
      return driver;
    },
    end: 'east',
  },
  promote: { open: withPendingSpec(failoverSpec('west'), testFailoverSpec('west')), end: 'west' },
  revert: { open: withPendingSpec(DEPLOY_SPEC, testFailoverSpec('west')), end: 'east' },
} satisfies Record<string, { open: () => Promise<PlacementDriver>; end: ModelClusterName }>;

/** Runs an action once for each of its effects, and interrupts it just before that effect. */
export async function* interruptAtEachEffect(
  open: () => Promise<PlacementDriver>,
  interrupt: (driver: PlacementDriver) => void,
): AsyncGenerator<{ driver: PlacementDriver; at: string }> {
  for (let nth = 0; ; nth += 1) {
    const driver = await open();
    const { beforeEffect } = driver;
    const interruptions: string[] = [];
    let effects = 0;
    driver.beforeEffect = (what) => {
      beforeEffect(what);
      if (effects++ !== nth) return;
      interruptions.push(`${driver.step() ?? 'idle'}, before effect ${nth}: ${what}`);
      interrupt(driver);
    };
    await runAcceptingReversals(driver);
    const [at] = interruptions;
    if (at === undefined) return;
    await runAcceptingReversals(driver);
    yield { driver, at };
  }
}

/** Where the application is, according to the manifests, VRGs, workloads and decisions. */
export const summarizePlacement = ({ works, clusters, decision, violations, claims }: PlacementWorld) => ({
  manifests: CLUSTERS.filter((name) => works[name]?.replicationState === 'primary'),
  primaries: CLUSTERS.filter((name) => clusters[name].vrg?.state === 'Primary'),
  workloads: CLUSTERS.filter((name) => clusters[name].workload),
  decisions: [decision.current, ...decision.retained],
  claims: Object.values(claims).flat(),
  violations,
});

/** The expected summary for an application that is healthy on one cluster. */
export const healthyOn = (name: ModelClusterName): ReturnType<typeof summarizePlacement> => ({
  manifests: [name],
  primaries: [name],
  workloads: [name],
  decisions: [name],
  claims: [],
  violations: [],
});

/** Whether a cluster has every line that was ever written. */
export const hasAllLines = ({ clusters, nextLine }: PlacementWorld, name: ModelClusterName): boolean =>
  clusters[name].lines.length === nextLine - 1;

export const originsOf = (manifest: PartialPlacementSpec): MoveOrigins =>
  Object.fromEntries(
    Object.keys(manifest).map((field) => [field, manifest.action === undefined ? 'Leftover' : 'Manifest']),
  );

/** A Git sync, which owns the fields that its manifest declares. */
export function applySpec(driver: PlacementDriver, manifest: PartialPlacementSpec): void {
  driver.setSpec({ ...driver.world.spec, dryRun: undefined, ...manifest });
  driver.world.facts = { ...driver.world.facts, origins: originsOf(manifest) };
}

/** What the CLI does for a move that is held. */
export function renewRequest({ world }: PlacementDriver): void {
  world.facts = { ...world.facts, requestedAt: new Date(world.now).toISOString() };
}
