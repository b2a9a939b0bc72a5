/** Writes Ramen manifests directly, to test the simulators without Drover. */
import type { KubeObject } from '../../../kube/object.js';
import type { SimClaim, SimVrg } from '../../../local/placement/kinds.js';
import { SIM_KINDS } from '../../../local/placement/kinds.js';
import { s3ProfileNameOf } from '../../../local/placement/hub-objects.js';
import { SIM_CLUSTERS } from '../../../local/placement/records.js';
import { sampleApplication } from '../../../local/placement/sample.js';
import { poll } from '../../support/poll.js';
import { unique } from '../../support/unique.js';
import type { SimClusterName, PlacementTestEnv, TestSite } from './environment.js';

/** The desired state in a VRG manifest. */
export interface ManualVrgSpec {
  replicationState: 'primary' | 'secondary';
  action?: 'Failover' | 'Relocate';
  prepareForFinalSync?: boolean;
  runFinalSync?: boolean;
  dryRun?: boolean;
  /** The value of the test failover annotation. */
  test?: 'true' | 'false';
}

/** An application and its Placement, which the test moves manually. */
export interface ManualApplication {
  name: string;
  /** Writes a VRG manifest, and waits until the agent has observed it. */
  applyVrg(site: TestSite, desired: ManualVrgSpec): Promise<SimVrg>;
  /** Reads the VRG from a cluster. */
  getVrg(site: TestSite): Promise<SimVrg | undefined>;
  until(site: TestSite, predicate: (vrg: SimVrg) => boolean): Promise<SimVrg>;
  /** Sets the placement decisions. All but the first are retained. */
  place(...sites: SimClusterName[]): Promise<void>;
  claim(site: TestSite): Promise<SimClaim | undefined>;
  /** Returns the name of the image behind the application's volume on `site`, or on the first cluster that has one. */
  image(site?: TestSite): Promise<string>;
  /** Waits until the volume has at least `count` lines. */
  waitForLines(site: TestSite, count: number): Promise<string[]>;
  /**
   * Creates the primary and secondary VRGs, places the workload, and waits until some lines are written and replicated.
   */
  deploy(primary: TestSite, peer: TestSite): Promise<void>;
  close(): Promise<void>;
}

const isTrue = (vrg: SimVrg, ...types: string[]): boolean =>
  types.every((type) => {
    const condition = vrg.status?.conditions?.find((one) => one.type === type);
    return condition?.status === 'True' && condition.observedGeneration === vrg.metadata.generation;
  });
const isObserved = (vrg: SimVrg): boolean => vrg.status?.observedGeneration === vrg.metadata.generation;

/** Whether the VRG is Primary and its volumes are ready. */
export const isVrgReady = (vrg: SimVrg): boolean =>
  isObserved(vrg) && vrg.status?.state === 'Primary' && isTrue(vrg, 'DataReady', 'ClusterDataReady');
export const isVrgSecondary = (vrg: SimVrg): boolean => isObserved(vrg) && vrg.status?.state === 'Secondary';
export const isVrgProtected = (vrg: SimVrg): boolean => isTrue(vrg, 'DataProtected');

/** Creates a namespace, a Placement and an application that is not placed yet. */
export async function createManualApplication(
  env: PlacementTestEnv,
  prefix: string,
): Promise<ManualApplication> {
  const { hub } = env;
  const name = unique(prefix);
  const create = (object: KubeObject): Promise<unknown> => hub.create(object);
  await create({ ...SIM_KINDS.namespace, metadata: { name } });
  await create({ ...SIM_KINDS.placement, metadata: { name: 'app', namespace: name }, spec: {} });
  await create(sampleApplication(name));
  const decision = { ...SIM_KINDS.decision, namespace: name, name: 'app-decision-1' };
  await create({
    ...SIM_KINDS.decision,
    metadata: {
      name: decision.name,
      namespace: name,
      labels: { 'cluster.open-cluster-management.io/placement': 'app' },
    },
  });
  const vrgKey = { ...SIM_KINDS.vrg, namespace: name, name };
  const getVrg = (site: TestSite): Promise<SimVrg | undefined> => site.kube.get<SimVrg>(vrgKey);
  const claim = (site: TestSite): Promise<SimClaim | undefined> =>
    site.kube.get<SimClaim>({ ...SIM_KINDS.claim, namespace: name, name: 'data' });
  const manual: ManualApplication = {
    name,
    getVrg,
    claim,
    async applyVrg(site, desired) {
      await writeWork(env, site.name, name, desired);
      return manual.until(site, (vrg) => isObserved(vrg) && matchesDesired(vrg, desired));
    },
    until: async (site, predicate) =>
      (await poll(
        () => getVrg(site),
        (vrg) => vrg !== undefined && predicate(vrg),
      )) as SimVrg,
    async place(...sites) {
      const decisions = sites.map((clusterName, index) => ({
        clusterName,
        reason: index === 0 ? '' : 'RetainedForFailover',
      }));
      await hub.patch(decision, { status: { decisions } }, { kind: 'merge', subresource: 'status' });
    },
    async image(only) {
      for (const site of only === undefined ? [env.east, env.west] : [only]) {
        const volumeName = (await claim(site))?.spec.volumeName;
        if (volumeName === undefined) continue;
        const volume = await site.kube.get<KubeObject & { spec: { csi: { volumeHandle: string } } }>({
          ...SIM_KINDS.volume,
          name: volumeName,
        });
        if (volume !== undefined) return volume.spec.csi.volumeHandle;
      }
      throw new Error('no volume yet');
    },
    waitForLines: async (site, count) => {
      const image = await manual.image();
      return poll(
        () => site.lines(image),
        (lines) => lines.length >= count,
      );
    },
    async deploy(primary, peer) {
      await manual.applyVrg(primary, { replicationState: 'primary' });
      await manual.until(primary, isVrgReady);
      await manual.place(primary.name);
      await poll(
        () => claim(primary),
        (found) => found?.status?.phase === 'Bound',
      );
      await manual.applyVrg(peer, { replicationState: 'secondary' });
      await manual.until(
        primary,
        (vrg) => vrg.status?.lastGroupSyncTime !== undefined && isTrue(vrg, 'ClusterDataProtected'),
      );
      await manual.waitForLines(primary, 5);
      await poll(
        async () => peer.lines(await manual.image()),
        (lines) => lines.length > 0,
      );
    },
    async close() {
      await hub.delete({ ...SIM_KINDS.configMap, namespace: name, name: 'app' });
      for (const site of SIM_CLUSTERS)
        await hub.delete({ ...SIM_KINDS.work, namespace: site, name: workName(name) });
      await hub.delete({ ...SIM_KINDS.namespace, name });
    },
  };
  return manual;
}

const SPEC_FIELDS = ['replicationState', 'action', 'prepareForFinalSync', 'runFinalSync', 'dryRun'] as const;

const matchesDesired = ({ spec }: SimVrg, desired: ManualVrgSpec): boolean =>
  SPEC_FIELDS.every((field) => spec[field] === desired[field]);

const workName = (name: string): string => `${name}-${name}-vrg-mw`;

async function writeWork(
  { hub }: PlacementTestEnv,
  cluster: SimClusterName,
  name: string,
  desired: ManualVrgSpec,
): Promise<void> {
  const { test, ...spec } = desired;
  const vrg = {
    ...SIM_KINDS.vrg,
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
      s3Profiles: SIM_CLUSTERS.map(s3ProfileNameOf),
      async: { schedulingInterval: '1m' },
      ...spec,
    },
  };
  const manifests = [{ ...SIM_KINDS.namespace, metadata: { name } }, vrg];
  const key = { ...SIM_KINDS.work, namespace: cluster, name: workName(name) };
  if ((await hub.get(key)) === undefined)
    await hub.create({
      ...SIM_KINDS.work,
      metadata: { name: key.name, namespace: cluster },
      spec: { workload: { manifests } },
    });
  else await hub.patch(key, { spec: { workload: { manifests } } }, { kind: 'merge' });
}
