/**
 * Simulates a cluster's handling of PVCs, PVs and pods: provisioning, binding, in-use protection, writing workloads and
 * deletion.
 */
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import type { SimAgent, SimAgentContext } from './agent.js';
import { createSimCache, splitCacheKey, type SimCache } from './cache.js';
import { SIM_CSI_DRIVER, SIM_FILE_DRIVER, SIM_VOLSYNC_CLASS } from './classes.js';
import { claimNamesOf, SIM_KINDS, type SimClaim, type SimDeployment, type SimVolume } from './kinds.js';
import { createSimWorkQueue } from './queue.js';

/** Storage classes with this name prefix are shared by both clusters. */
const METRO_CLASS = 'metro';
const PVC_PROTECTION = 'kubernetes.io/pvc-protection';
const PV_PROTECTION = 'kubernetes.io/pv-protection';
const REQUEUE_MS = 100;

export interface ClaimUsage {
  /** Whether a pod uses a claim. */
  inUse(namespace: string, claim: string): boolean;
  /** Undefined if no claim is bound to the image's volume. */
  findClaimOfImage(image: string): SimClaim | undefined;
}

/** Removes a finalizer. A conflict is retried here, because the owner of the finalizer may be about to disappear. */
export async function removeStorageFinalizer(
  kube: KubeClient,
  object: SimClaim | SimVolume,
  finalizer: string,
  key: { apiVersion: string; kind: string },
): Promise<void> {
  const { name, namespace, uid, finalizers = [], resourceVersion } = object.metadata;
  if (!finalizers.includes(finalizer)) return;
  const target = { ...key, name, ...(namespace !== undefined && { namespace }) };
  const rest = finalizers.filter((one) => one !== finalizer);
  try {
    await kube.patch(target, { metadata: { resourceVersion, finalizers: rest } }, { kind: 'merge' });
  } catch (error) {
    if (!(error instanceof KubeError && [404, 409].includes(error.code))) throw error;
    const current = await kube.get<SimClaim | SimVolume>(target);
    if (current !== undefined && current.metadata.uid === uid)
      await removeStorageFinalizer(kube, current, finalizer, key);
  }
}

/** Creates the agent, which also reports which claims are in use. */
export function createClaimAgent(
  context: SimAgentContext,
  onClaim: (claim: SimClaim) => void,
): SimAgent & ClaimUsage {
  const { own, log } = context;
  const pods = createPods(context, () => deployments);
  const claimQueue = createSimWorkQueue({
    name: 'claim',
    log,
    handle: (key) => reconcileClaim(context, volumes, pods, key),
  });
  const volumeQueue = createSimWorkQueue({
    name: 'volume',
    log,
    handle: (key) => reconcileVolume(context, claims, key),
  });
  const deployments = createSimCache<SimDeployment>({
    ...SIM_KINDS.deployment,
    kube: own,
    log,
    onKey: (key) => {
      pods.changed(key);
      const { namespace } = splitCacheKey(key);
      for (const { metadata } of claims.list())
        if (metadata.namespace === namespace) claimQueue.add(`${metadata.namespace}/${metadata.name}`);
    },
  });
  const claims = createSimCache<SimClaim>({
    ...SIM_KINDS.claim,
    kube: own,
    log,
    onKey: (key) => {
      claimQueue.add(key);
      const { namespace, name } = splitCacheKey(key);
      const claim = claims.get(namespace, name);
      if (claim?.status?.phase === 'Bound') onClaim(claim);
      for (const { metadata, spec } of volumes.list())
        if (`${spec.claimRef?.namespace}/${spec.claimRef?.name}` === key)
          volumeQueue.add(`/${metadata.name}`);
    },
  });
  const volumes = createSimCache<SimVolume>({
    ...SIM_KINDS.volume,
    kube: own,
    log,
    onKey: (key) => {
      volumeQueue.add(key);
      const { claimRef } = volumes.get(undefined, splitCacheKey(key).name)?.spec ?? {};
      if (claimRef !== undefined) claimQueue.add(`${claimRef.namespace}/${claimRef.name}`);
    },
  });
  return {
    inUse: pods.inUse,
    findClaimOfImage(image) {
      const ref = volumes.list().find(({ spec }) => spec.csi?.volumeHandle === image)?.spec.claimRef;
      return ref && claims.get(ref.namespace, ref.name);
    },
    run: (signal) =>
      Promise.all([
        ...[deployments, claims, volumes].map((cache) => cache.run(signal)),
        claimQueue.run(signal),
        volumeQueue.run(signal),
        pods.run(signal, claims, volumes),
      ]),
  };
}

/** Simulates the pods of workloads. Each one periodically appends a line to each of its volumes. */
function createPods(context: SimAgentContext, deployments: () => SimCache<SimDeployment>) {
  const { settings, storage } = context;
  /** By claim, the time until which the pods of a deleted workload keep running. */
  const stopping = new Map<string, number>();
  const before = new Map<string, string[]>();
  const running = (): SimDeployment[] => deployments().list().filter(isRunning);
  const usedBy = ({ metadata, spec, ...rest }: SimDeployment): string[] =>
    claimNamesOf({ metadata, spec, ...rest }).map((claim) => `${metadata.namespace}/${claim}`);
  return {
    inUse: (namespace: string, claim: string): boolean => {
      const key = `${namespace}/${claim}`;
      return (stopping.get(key) ?? 0) > Date.now() || running().some((one) => usedBy(one).includes(key));
    },
    changed(key: string): void {
      const { namespace, name } = splitCacheKey(key);
      const deployment = deployments().get(namespace, name);
      const uses = deployment !== undefined && isRunning(deployment) ? usedBy(deployment) : [];
      for (const claim of before.get(key) ?? [])
        if (!uses.includes(claim)) stopping.set(claim, Date.now() + settings.now.podStop);
      before.set(key, uses);
    },
    async run(signal: AbortSignal, claims: SimCache<SimClaim>, volumes: SimCache<SimVolume>): Promise<void> {
      /**
       * Claims whose pods have started. A running pod continues while its claim is terminating, but a new pod does not
       * start.
       */
      const started = new Set<string>();
      while (!signal.aborted) {
        const wanted = new Set([
          ...running().flatMap(usedBy),
          ...[...stopping].flatMap(([key, until]) => (until > Date.now() && started.has(key) ? [key] : [])),
        ]);
        for (const key of started) if (!wanted.has(key)) started.delete(key);
        await Promise.all(
          [...wanted].map(async (key) => {
            const { namespace, name } = splitCacheKey(key);
            const claim = claims.get(namespace, name);
            if (claim?.status?.phase !== 'Bound') return;
            if (claim.metadata.deletionTimestamp !== undefined && !started.has(key)) return;
            const handle = volumes.get(undefined, claim.spec.volumeName ?? '')?.spec.csi?.volumeHandle;
            if (handle === undefined) return;
            started.add(key);
            await storage.append(handle);
          }),
        );
        await new Promise((resolve) => setTimeout(resolve, Math.max(settings.now.write, 10)));
      }
    },
  };
}

const isRunning = ({ metadata, spec }: SimDeployment): boolean =>
  metadata.deletionTimestamp === undefined && spec.replicas !== 0;

async function reconcileClaim(
  context: SimAgentContext,
  volumes: SimCache<SimVolume>,
  usage: Pick<ClaimUsage, 'inUse'>,
  key: string,
): Promise<number | undefined> {
  const { own } = context;
  const claim = await own.get<SimClaim>({ ...SIM_KINDS.claim, ...splitCacheKey(key) });
  if (claim === undefined) return undefined;
  const { namespace = '', name, deletionTimestamp, finalizers = [] } = claim.metadata;
  if (deletionTimestamp !== undefined) {
    if (usage.inUse(namespace, name)) return REQUEUE_MS;
    if (finalizers.includes(PVC_PROTECTION))
      await removeStorageFinalizer(own, claim, PVC_PROTECTION, SIM_KINDS.claim);
    return undefined;
  }
  return claim.status?.phase === 'Bound' ? undefined : bind(context, volumes, claim);
}

/** Binds a claim to the volume reserved for it, or to a new one. */
async function bind(
  context: SimAgentContext,
  volumes: SimCache<SimVolume>,
  claim: SimClaim,
): Promise<number | undefined> {
  const { own } = context;
  const { namespace = '', name, uid } = claim.metadata;
  const wanted = claim.spec.volumeName;
  const fits = ({ metadata, spec: { claimRef } }: SimVolume): boolean =>
    wanted === undefined
      ? claimRef?.namespace === namespace && claimRef.name === name && [undefined, uid].includes(claimRef.uid)
      : metadata.name === wanted;
  let volume = volumes.list().find(fits);
  if (volume === undefined) {
    // The claim was restored and its volume has not been yet.
    if (wanted !== undefined) return REQUEUE_MS;
    // The volume of an earlier claim with this name is still being deleted or released.
    const id = imageIdOf(claim);
    const earlier = volumes.list().find(({ spec }) => spec.csi?.volumeHandle === id);
    if (earlier !== undefined) {
      await discardIfReleased(context, earlier);
      return REQUEUE_MS;
    }
    volume = await provision(context, claim);
  }
  if (volume.metadata.deletionTimestamp !== undefined) return REQUEUE_MS;
  const volumeKey = { ...SIM_KINDS.volume, name: volume.metadata.name };
  const claimKey = { ...SIM_KINDS.claim, namespace, name };
  const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid };
  await own.patch(volumeKey, { spec: { claimRef } }, { kind: 'merge' });
  await own.patch(volumeKey, { status: { phase: 'Bound' } }, { kind: 'merge', subresource: 'status' });
  if (wanted === undefined)
    await own.patch(claimKey, { spec: { volumeName: volume.metadata.name } }, { kind: 'merge' });
  await own.patch(
    claimKey,
    { status: { phase: 'Bound', capacity: volume.spec['capacity'] } },
    { kind: 'merge', subresource: 'status' },
  );
  return undefined;
}

/** Kubernetes leaves a Released volume unused and provisions an empty one. Here the new one needs its image name. */
async function discardIfReleased(
  { own }: SimAgentContext,
  { metadata, spec, status }: SimVolume,
): Promise<void> {
  if (status?.phase !== 'Released' || spec.persistentVolumeReclaimPolicy === 'Delete') return;
  const { name, resourceVersion } = metadata;
  await own.patch(
    { ...SIM_KINDS.volume, name },
    { metadata: { resourceVersion }, spec: { persistentVolumeReclaimPolicy: 'Delete' } },
    { kind: 'merge' },
  );
}

/** A VolSync claim has the same image name on both clusters and after every move, so that its lines are easy to follow. */
function imageIdOf({ metadata: { namespace = '', name, uid = '' }, spec }: SimClaim): string {
  if (spec.storageClassName === SIM_VOLSYNC_CLASS) return `${namespace}.${name}.volsync`;
  const isMetro = spec.storageClassName?.startsWith(METRO_CLASS) === true;
  return `${isMetro ? 'metro.' : ''}${namespace}.${name}.${uid.slice(0, 8)}`;
}

/** Provisions an empty volume for a claim. */
async function provision({ own, storage }: SimAgentContext, claim: SimClaim): Promise<SimVolume> {
  const { namespace = '', name, uid = '' } = claim.metadata;
  const { storageClassName = 'regional', accessModes, resources } = claim.spec;
  const id = imageIdOf(claim);
  await storage.create(id);
  const volume: SimVolume = {
    ...SIM_KINDS.volume,
    metadata: { name: `pvc-${uid}` },
    spec: {
      accessModes,
      capacity: (resources as { requests?: object } | undefined)?.requests ?? { storage: '1Gi' },
      storageClassName,
      persistentVolumeReclaimPolicy: 'Delete',
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid } as {
        namespace: string;
        name: string;
      },
      csi: {
        driver: storageClassName === SIM_VOLSYNC_CLASS ? SIM_FILE_DRIVER : SIM_CSI_DRIVER,
        volumeHandle: id,
      },
    },
  };
  const present = await own.get<SimVolume>({ ...SIM_KINDS.volume, name: volume.metadata.name });
  return present ?? own.create<SimVolume>(volume);
}

/** Deletes or retains a volume whose claim is gone, according to its reclaim policy. */
async function reconcileVolume(
  { own, storage, log }: SimAgentContext,
  claims: SimCache<SimClaim>,
  key: string,
): Promise<number | undefined> {
  const { name } = splitCacheKey(key);
  const volume = await own.get<SimVolume>({ ...SIM_KINDS.volume, name });
  if (volume === undefined) return undefined;
  const { claimRef, csi, persistentVolumeReclaimPolicy: policy } = volume.spec;
  if (claimRef?.uid !== undefined) {
    const { namespace, name: claimName, uid } = claimRef;
    if (claims.get(namespace, claimName)?.metadata.uid === uid) return undefined;
    const claim = await own.get<SimClaim>({ ...SIM_KINDS.claim, namespace, name: claimName });
    if (claim?.metadata.uid === claimRef.uid) return undefined;
    if (policy !== 'Delete') {
      if (volume.status?.phase !== 'Released')
        await own.patch(
          { ...SIM_KINDS.volume, name },
          { status: { phase: 'Released' } },
          { kind: 'merge', subresource: 'status' },
        );
      return undefined;
    }
    const id = csi?.volumeHandle;
    // For a secondary image, only the PV is deleted, because the replica belongs to the peer.
    if (id !== undefined && storage.get(id)?.role === 'primary') {
      log(`volume ${name}: deleting its image ${id}`);
      await storage.remove(id);
    }
    if (volume.metadata.deletionTimestamp === undefined) await own.delete({ ...SIM_KINDS.volume, name });
  }
  const now = await own.get<SimVolume>({ ...SIM_KINDS.volume, name });
  if (now?.metadata.deletionTimestamp !== undefined)
    await removeStorageFinalizer(own, now, PV_PROTECTION, SIM_KINDS.volume);
  return undefined;
}
