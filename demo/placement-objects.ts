/** Reads the state of the placement example's applications from the hub and from the clusters' disks. */
import { findRamenCondition, isDrpcIdle } from '../api/placement/control.js';
import { DRPC } from '../api/placement/names.js';
import type { DRPlacementControl, VolumeReplicationGroup } from '../api/placement/types.js';
import { SIM_KINDS, type SimDecision } from '../local/placement/kinds.js';
import { SIM_CLUSTERS } from '../local/placement/records.js';
import {
  openSimCluster,
  type SimClusterHandle,
  type SimClusterName,
} from '../local/placement/cluster-handle.js';
import type { Check } from './checks.js';
import { buildCheck, waitUntil, type DemoTools } from './tools.js';

export const NAMESPACE = 'retail';

/** Access to the example's clusters and applications. Applications are identified by name. */
export interface Retail extends Record<SimClusterName, SimClusterHandle> {
  control(name: string): Promise<DRPlacementControl | undefined>;
  remove(name: string): Promise<unknown>;
  /** Describes the replication state in each cluster's manifest, such as `east primary, west secondary`. */
  manifests(name: string): Promise<string>;
  /** Returns the current content of the application's volume on a cluster. */
  lines(name: string, site: SimClusterName): Promise<string[]>;
  /** Returns every line that the application has ever written on a cluster. */
  written(name: string, site: SimClusterName): Promise<string[]>;
  /** Waits for the application to write another line, and returns that line. */
  waitForWrite(name: string, site: SimClusterName): Promise<string>;
  /** Waits until the application is protected and a newly written line reaches the peer cluster. */
  verifyProtectedOn(name: string, site: SimClusterName): Promise<Check[]>;
}

interface Work {
  spec: { workload: { manifests: VolumeReplicationGroup[] } };
}

/** Connects to the hub's two clusters. */
export async function openRetail({ kube, paths }: DemoTools): Promise<Retail> {
  const sites = {
    east: await openSimCluster(paths.root, 'east'),
    west: await openSimCluster(paths.root, 'west'),
  };
  const reading =
    (what: 'lines' | 'written') =>
    async (name: string, site: SimClusterName): Promise<string[]> => {
      const image = (await sites[site].images()).find((id) => id.startsWith(`${NAMESPACE}.${name}.`));
      return image === undefined ? [] : sites[site][what](image);
    };
  const [lines, written] = [reading('lines'), reading('written')];
  const control = (name: string) => kube.get<DRPlacementControl>({ ...DRPC, namespace: NAMESPACE, name });
  const remove = (name: string) => kube.delete({ ...DRPC, namespace: NAMESPACE, name });

  async function manifests(name: string): Promise<string> {
    const states = SIM_CLUSTERS.map(async (site) => {
      const work = await kube.get<Work>({
        ...SIM_KINDS.work,
        namespace: site,
        name: `${name}-${NAMESPACE}-vrg-mw`,
      });
      return `${site} ${work?.spec.workload.manifests[0]?.spec.replicationState ?? 'none'}`;
    });
    return (await Promise.all(states)).join(', ');
  }

  async function waitForWrite(name: string, site: SimClusterName): Promise<string> {
    const { length } = await written(name, site);
    const now = await waitUntil(
      `${name} to write on ${site}`,
      () => written(name, site),
      (all) => all.length > length,
    );
    return now.at(-1) ?? '';
  }

  async function verifyProtectedOn(name: string, site: SimClusterName): Promise<Check[]> {
    const line = await waitForWrite(name, site);
    await waitUntil(
      `${name} to be synced`,
      () => lines(name, site === 'east' ? 'west' : 'east'),
      (copy) => copy.includes(line),
    );
    await waitUntil(
      `${name} to be protected`,
      () => control(name),
      (now) =>
        now !== undefined &&
        isDrpcIdle(now) &&
        findRamenCondition(now, 'Protected')?.status === 'True' &&
        now.status?.lastGroupSyncTime !== undefined,
    );
    const decision = await kube.get<SimDecision>({
      ...SIM_KINDS.decision,
      namespace: NAMESPACE,
      name: `${name}-decision-1`,
    });
    const found = `${await manifests(name)}; decision ${decision?.status?.decisions?.map(({ clusterName }) => clusterName).join()}`;
    const wanted = `${SIM_CLUSTERS.map((each) => `${each} ${each === site ? 'primary' : 'secondary'}`).join(', ')}; decision ${site}`;
    return [
      buildCheck(`${name} writes on ${site} and is synced; manifests ${wanted}`, found === wanted, found),
    ];
  }

  return { ...sites, control, remove, manifests, lines, written, waitForWrite, verifyProtectedOn };
}
