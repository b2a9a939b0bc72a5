/**
 * VolSync in the in-memory model: claims that the application has beside its replicated volume. It loses data where
 * Ramen's operator would (docs/dev/contracts/placement/4-volsync.md).
 */
import type { VolSyncFacts } from '../../../workflows/placement/contract/observation.js';
import type { ModelClusterName, PlacementWorld } from './world.js';

interface Site {
  /** The lines in each claim of the workload. */
  claims: Record<string, number[]>;
  /** The lines of each claim's last complete sync to this cluster. */
  snapshots: Record<string, number[]>;
  syncedAt: Record<string, string>;
  isRestored: boolean;
  /** The schedule was stopped for a final sync. */
  isStopped: boolean;
}

export interface VolSyncModel {
  /** The claims in the application's manifests. */
  wanted: string[];
  /** Every line that was ever written to each claim, except by a test copy. */
  written: Record<string, number[]>;
  sites: Record<ModelClusterName, Site>;
  hasKey: boolean;
  /** Why the hub cannot deliver the key. */
  keyError?: string;
  /** No sync completes. */
  isInterrupted: boolean;
}

export function createVolSyncModel(...wanted: string[]): VolSyncModel {
  const site = (): Site => ({ claims: {}, snapshots: {}, syncedAt: {}, isRestored: false, isStopped: false });
  return { wanted, written: {}, sites: { east: site(), west: site() }, hasKey: false, isInterrupted: false };
}

const pick = <T>(all: Record<string, T>, names: readonly string[]): Record<string, T> =>
  Object.fromEntries(Object.entries(all).filter(([name]) => names.includes(name)));

/** The VRG agent's part. It runs after the replicated volume's, and withholds conditions that are not met yet. */
export function reconcileVolSync(world: PlacementWorld, name: ModelClusterName): void {
  const { vrg, alive, lazy, workload } = world.clusters[name];
  const site = world.volSync?.sites[name];
  if (site === undefined || vrg === undefined || !alive || lazy) return;
  const { rdSpec = [] } = vrg;
  if (vrg.replicationState === 'secondary') {
    Object.assign(site, { isRestored: false, syncedAt: {}, snapshots: pick(site.snapshots, rdSpec) });
    if (rdSpec.length > 0) site.isStopped = false;
    if (!workload) site.claims = {};
    vrg.volSync = rdSpec.length > 0 ? { claims: {}, destinations: rdSpec } : undefined;
    return;
  }
  const withoutSnapshot = site.isRestored
    ? []
    : rdSpec.filter((claim) => site.snapshots[claim] === undefined);
  if (withoutSnapshot.length > 0) Object.assign(vrg, { dataReady: false, clusterDataReady: false });
  else {
    if (!site.isRestored) Object.assign(site.claims, structuredClone(pick(site.snapshots, rdSpec)));
    Object.assign(site, { isRestored: true, snapshots: {} });
    site.isStopped ||= vrg.prepareForFinalSync;
    if (vrg.runFinalSync) vrg.synced = !workload && syncClaims(world, name);
  }
  const claims = [...Object.keys(site.claims), ...withoutSnapshot];
  const facts: VolSyncFacts = {
    claims: Object.fromEntries(claims.map((claim) => [claim, site.syncedAt[claim] ?? ''])),
    destinations: rdSpec,
    ...(withoutSnapshot.length > 0 && { withoutSnapshot }),
  };
  vrg.volSync = claims.length + rdSpec.length > 0 ? facts : undefined;
}

/** The workload creates its claims and writes a line to each, and the schedule syncs them. */
export function writeAndSyncClaims(world: PlacementWorld, name: ModelClusterName): void {
  const { volSync } = world;
  const { vrg, alive, workload } = world.clusters[name];
  if (volSync === undefined || !alive || vrg?.replicationState !== 'primary' || !workload) return;
  const site = volSync.sites[name];
  if (!vrg.prepareForFinalSync && !vrg.runFinalSync) site.claims = pick(site.claims, volSync.wanted);
  for (const claim of volSync.wanted) {
    const line = world.nextLine + world.now;
    (site.claims[claim] ??= []).push(line);
    if (!vrg.dryRun) (volSync.written[claim] ??= []).push(line);
  }
  if (!site.isStopped) syncClaims(world, name);
}

/** @returns whether every claim has arrived */
function syncClaims({ volSync, clusters, now }: PlacementWorld, name: ModelClusterName): boolean {
  const peer = clusters[name === 'east' ? 'west' : 'east'];
  if (volSync === undefined || !volSync.hasKey || volSync.isInterrupted) return false;
  if (!peer.alive || peer.vrg?.replicationState !== 'secondary') return false;
  const site = volSync.sites[name];
  const sent = pick(site.claims, peer.vrg.rdSpec ?? []);
  for (const [claim, lines] of Object.entries(sent)) {
    volSync.sites[peer.name].snapshots[claim] = [...lines];
    site.syncedAt[claim] = new Date(now).toISOString();
  }
  return Object.keys(sent).length === Object.keys(site.claims).length;
}

/** The claims that the view of the other cluster lists, and that this cluster's manifest does not receive. */
export function findUnlistedClaims(world: PlacementWorld, name: ModelClusterName): string[] {
  const work = world.works[name];
  const peer = world.clusters[name === 'east' ? 'west' : 'east'].view?.vrg;
  if (work?.replicationState !== 'secondary' || peer?.replicationState !== 'primary' || peer.dryRun)
    return [];
  return Object.keys(peer.volSync?.claims ?? {}).filter((claim) => work.rdSpec?.includes(claim) !== true);
}
