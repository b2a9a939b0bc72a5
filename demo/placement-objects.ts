/** Reads the state of the placement example's applications from the hub and from the clusters' disks. */
import { conditionOf, isAtRest } from '../api/placement/control.js';
import { DRPC } from '../api/placement/names.js';
import type { DRPlacementControl, VolumeReplicationGroup } from '../api/placement/types.js';
import { KINDS, type Decision } from '../local/placement/kinds.js';
import { SITES } from '../local/placement/records.js';
import { openSite, type SiteHandle, type SiteName } from '../local/placement/site-handle.js';
import type { Check } from './checks.js';
import { check, until, type DemoTools } from './tools.js';

export const NAMESPACE = 'retail';

/** Access to the example's clusters and applications. Applications are identified by name. */
export interface Retail extends Record<SiteName, SiteHandle> {
  control(name: string): Promise<DRPlacementControl | undefined>;
  remove(name: string): Promise<unknown>;
  /** Describes the replication state in each cluster's manifest, such as `east primary, west secondary`. */
  manifests(name: string): Promise<string>;
  /** Returns the current content of the application's volume on a cluster. */
  lines(name: string, site: SiteName): Promise<string[]>;
  /** Returns every line that the application has ever written on a cluster. */
  written(name: string, site: SiteName): Promise<string[]>;
  /** Waits for the application to write another line, and returns that line. */
  writesOn(name: string, site: SiteName): Promise<string>;
  /** Waits until the application is protected and a newly written line reaches the peer cluster. */
  restsOn(name: string, site: SiteName): Promise<Check[]>;
}

interface Work {
  spec: { workload: { manifests: VolumeReplicationGroup[] } };
}

/** Connects to the hub's two clusters. */
export async function openRetail({ kube, paths }: DemoTools): Promise<Retail> {
  const sites = { east: await openSite(paths.root, 'east'), west: await openSite(paths.root, 'west') };
  const reading =
    (what: 'lines' | 'written') =>
    async (name: string, site: SiteName): Promise<string[]> => {
      const image = (await sites[site].images()).find((id) => id.startsWith(`${NAMESPACE}.${name}.`));
      return image === undefined ? [] : sites[site][what](image);
    };
  const [lines, written] = [reading('lines'), reading('written')];
  const control = (name: string) => kube.get<DRPlacementControl>({ ...DRPC, namespace: NAMESPACE, name });
  const remove = (name: string) => kube.delete({ ...DRPC, namespace: NAMESPACE, name });

  async function manifests(name: string): Promise<string> {
    const states = SITES.map(async (site) => {
      const work = await kube.get<Work>({
        ...KINDS.work,
        namespace: site,
        name: `${name}-${NAMESPACE}-vrg-mw`,
      });
      return `${site} ${work?.spec.workload.manifests[0]?.spec.replicationState ?? 'none'}`;
    });
    return (await Promise.all(states)).join(', ');
  }

  async function writesOn(name: string, site: SiteName): Promise<string> {
    const { length } = await written(name, site);
    const now = await until(
      `${name} to write on ${site}`,
      () => written(name, site),
      (all) => all.length > length,
    );
    return now.at(-1) ?? '';
  }

  async function restsOn(name: string, site: SiteName): Promise<Check[]> {
    const line = await writesOn(name, site);
    await until(
      `${name} to be synced`,
      () => lines(name, site === 'east' ? 'west' : 'east'),
      (copy) => copy.includes(line),
    );
    await until(
      `${name} to be protected`,
      () => control(name),
      (now) =>
        now !== undefined &&
        isAtRest(now) &&
        conditionOf(now, 'Protected')?.status === 'True' &&
        now.status?.lastGroupSyncTime !== undefined,
    );
    const decision = await kube.get<Decision>({
      ...KINDS.decision,
      namespace: NAMESPACE,
      name: `${name}-decision-1`,
    });
    const found = `${await manifests(name)}; decision ${decision?.status?.decisions?.map(({ clusterName }) => clusterName).join()}`;
    const wanted = `${SITES.map((each) => `${each} ${each === site ? 'primary' : 'secondary'}`).join(', ')}; decision ${site}`;
    return [check(`${name} writes on ${site} and is synced; manifests ${wanted}`, found === wanted, found)];
  }

  return { ...sites, control, remove, manifests, lines, written, writesOn, restsOn };
}
