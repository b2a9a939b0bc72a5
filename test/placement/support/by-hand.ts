/** Writes Ramen manifests directly, to test the simulators without Drover. */
import type { KubeObject } from '../../../kube/object.js';
import type { Claim, Vrg } from '../../../local/placement/kinds.js';
import { KINDS } from '../../../local/placement/kinds.js';
import { profileOf } from '../../../local/placement/hub-objects.js';
import { SITES } from '../../../local/placement/records.js';
import { applicationOf } from '../../../local/placement/sample.js';
import { poll, unique } from '../../support/stack.js';
import type { SiteName, Stand, TestSite } from './stand.js';

/** The desired state in a VRG manifest. */
export interface Want {
  replicationState: 'primary' | 'secondary';
  action?: 'Failover' | 'Relocate';
  prepareForFinalSync?: boolean;
  runFinalSync?: boolean;
  dryRun?: boolean;
  /** The value of the test failover annotation. */
  test?: 'true' | 'false';
}

/** An application and its Placement, which the test moves manually. */
export interface Manual {
  name: string;
  /** Writes a VRG manifest, and waits until the agent has observed it. */
  vrg(site: TestSite, want: Want): Promise<Vrg>;
  /** Reads the VRG from a cluster. */
  seen(site: TestSite): Promise<Vrg | undefined>;
  until(site: TestSite, what: (vrg: Vrg) => boolean): Promise<Vrg>;
  /** Sets the placement decisions. All but the first are retained. */
  place(...sites: SiteName[]): Promise<void>;
  claim(site: TestSite): Promise<Claim | undefined>;
  /** Returns the name of the image behind the application's volume on `site`, or on the first cluster that has one. */
  image(site?: TestSite): Promise<string>;
  /** Waits until the volume has at least `count` lines. */
  writes(site: TestSite, count: number): Promise<string[]>;
  /**
   * Creates the primary and secondary VRGs, places the workload, and waits until some lines are written and replicated.
   */
  deploy(home: TestSite, peer: TestSite): Promise<void>;
  close(): Promise<void>;
}

const isTrue = (vrg: Vrg, ...types: string[]): boolean =>
  types.every((type) => {
    const condition = vrg.status?.conditions?.find((one) => one.type === type);
    return condition?.status === 'True' && condition.observedGeneration === vrg.metadata.generation;
  });
const isLooked = (vrg: Vrg): boolean => vrg.status?.observedGeneration === vrg.metadata.generation;

/** Whether the VRG is Primary and its volumes are ready. */
export const isReady = (vrg: Vrg): boolean =>
  isLooked(vrg) && vrg.status?.state === 'Primary' && isTrue(vrg, 'DataReady', 'ClusterDataReady');
export const isSecondary = (vrg: Vrg): boolean => isLooked(vrg) && vrg.status?.state === 'Secondary';
export const isProtected = (vrg: Vrg): boolean => isTrue(vrg, 'DataProtected');

/** Creates a namespace, a Placement and an application that is not placed yet. */
export async function openManual(stand: Stand, prefix: string): Promise<Manual> {
  const { hub } = stand;
  const name = unique(prefix);
  const create = (object: KubeObject): Promise<unknown> => hub.create(object);
  await create({ ...KINDS.namespace, metadata: { name } });
  await create({ ...KINDS.placement, metadata: { name: 'app', namespace: name }, spec: {} });
  await create(applicationOf(name));
  const decision = { ...KINDS.decision, namespace: name, name: 'app-decision-1' };
  await create({
    ...KINDS.decision,
    metadata: {
      name: decision.name,
      namespace: name,
      labels: { 'cluster.open-cluster-management.io/placement': 'app' },
    },
  });
  const vrgKey = { ...KINDS.vrg, namespace: name, name };
  const seen = (site: TestSite): Promise<Vrg | undefined> => site.kube.get<Vrg>(vrgKey);
  const claim = (site: TestSite): Promise<Claim | undefined> =>
    site.kube.get<Claim>({ ...KINDS.claim, namespace: name, name: 'data' });
  const manual: Manual = {
    name,
    seen,
    claim,
    async vrg(site, want) {
      const before = await seen(site);
      await writeWork(stand, site.name, name, want);
      const was = before?.metadata.generation ?? 0;
      return manual.until(
        site,
        (vrg) =>
          isLooked(vrg) &&
          (before === undefined || (vrg.metadata.generation ?? 0) > was || saysSame(vrg, want)),
      );
    },
    until: async (site, what) =>
      (await poll(
        () => seen(site),
        (vrg) => vrg !== undefined && what(vrg),
      )) as Vrg,
    async place(...sites) {
      const decisions = sites.map((clusterName, index) => ({
        clusterName,
        reason: index === 0 ? '' : 'RetainedForFailover',
      }));
      await hub.patch(decision, { status: { decisions } }, { kind: 'merge', subresource: 'status' });
    },
    async image(only) {
      for (const site of only === undefined ? [stand.east, stand.west] : [only]) {
        const volumeName = (await claim(site))?.spec.volumeName;
        if (volumeName === undefined) continue;
        const volume = await site.kube.get<KubeObject & { spec: { csi: { volumeHandle: string } } }>({
          ...KINDS.volume,
          name: volumeName,
        });
        if (volume !== undefined) return volume.spec.csi.volumeHandle;
      }
      throw new Error('no volume yet');
    },
    writes: async (site, count) => {
      const image = await manual.image();
      return poll(
        () => site.lines(image),
        (lines) => lines.length >= count,
      );
    },
    async deploy(home, peer) {
      await manual.vrg(home, { replicationState: 'primary' });
      await manual.until(home, isReady);
      await manual.place(home.name);
      await poll(
        () => claim(home),
        (found) => found?.status?.phase === 'Bound',
      );
      await manual.vrg(peer, { replicationState: 'secondary' });
      await manual.until(
        home,
        (vrg) => vrg.status?.lastGroupSyncTime !== undefined && isTrue(vrg, 'ClusterDataProtected'),
      );
      await manual.writes(home, 5);
      await poll(
        async () => peer.lines(await manual.image()),
        (lines) => lines.length > 0,
      );
    },
    async close() {
      await hub.delete({ ...KINDS.configMap, namespace: name, name: 'app' });
      for (const site of SITES) await hub.delete({ ...KINDS.work, namespace: site, name: workName(name) });
      await hub.delete({ ...KINDS.namespace, name });
    },
  };
  return manual;
}

const saysSame = ({ spec }: Vrg, want: Want): boolean =>
  spec.replicationState === want.replicationState && (spec.action ?? '') === (want.action ?? '');

const workName = (name: string): string => `${name}-${name}-vrg-mw`;

async function writeWork({ hub }: Stand, cluster: SiteName, name: string, want: Want): Promise<void> {
  const { test, ...spec } = want;
  const vrg = {
    ...KINDS.vrg,
    metadata: {
      name,
      namespace: name,
      annotations: {
        'drplacementcontrol.ramendr.openshift.io/destination-cluster': cluster,
        ...(test !== undefined && { 'drplacementcontrol.ramendr.openshift.io/test-failover-dryrun': test }),
      },
    },
    spec: {
      pvcSelector: { matchLabels: { app: 'app' } },
      s3Profiles: SITES.map(profileOf),
      async: { schedulingInterval: '1m' },
      ...spec,
    },
  };
  const manifests = [{ ...KINDS.namespace, metadata: { name } }, vrg];
  const key = { ...KINDS.work, namespace: cluster, name: workName(name) };
  if ((await hub.get(key)) === undefined)
    await hub.create({
      ...KINDS.work,
      metadata: { name: key.name, namespace: cluster },
      spec: { workload: { manifests } },
    });
  else await hub.patch(key, { spec: { workload: { manifests } } }, { kind: 'merge' });
}
