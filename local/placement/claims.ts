/**
 * Simulates a cluster's handling of PVCs, PVs and pods: provisioning, binding, in-use protection, writing workloads and
 * deletion.
 */
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import type { Agent, Surroundings } from './agent.js';
import { createCache, partsOf, type Cache } from './cache.js';
import { claimsOf, KINDS, type Claim, type Deployment, type Volume } from './kinds.js';
import { createQueue } from './queue.js';

export const DRIVER = 'rbd.csi.simulator';
/** Storage classes with this name prefix are shared by both clusters. */
const METRO_CLASS = 'metro';
const IN_USE = 'kubernetes.io/pvc-protection';
const BOUND = 'kubernetes.io/pv-protection';
const LOOK_MS = 100;

export interface Usage {
  /** Whether a pod uses a claim. */
  inUse(namespace: string, claim: string): boolean;
}

/** Removes a finalizer, ignoring NotFound and conflicts. */
export async function dropFinalizer(
  kube: KubeClient,
  object: Claim | Volume,
  finalizer: string,
  key: { apiVersion: string; kind: string },
): Promise<void> {
  const { name, namespace, finalizers = [], resourceVersion } = object.metadata;
  if (!finalizers.includes(finalizer)) return;
  const rest = finalizers.filter((one) => one !== finalizer);
  await kube
    .patch(
      { ...key, name, ...(namespace !== undefined && { namespace }) },
      { metadata: { resourceVersion, finalizers: rest } },
      { kind: 'merge' },
    )
    .catch((error: unknown) => {
      if (!(error instanceof KubeError && [404, 409].includes(error.code))) throw error;
    });
}

/** Creates the agent, which also reports which claims are in use. */
export function createClaimAgent(at: Surroundings): Agent & Usage {
  const { own, log } = at;
  const pods = createPods(at, () => deployments);
  const claimQueue = createQueue({
    name: 'claim',
    log,
    handle: (key) => lookAtClaim(at, volumes, pods, key),
  });
  const volumeQueue = createQueue({ name: 'volume', log, handle: (key) => lookAtVolume(at, claims, key) });
  const deployments = createCache<Deployment>({
    ...KINDS.deployment,
    kube: own,
    log,
    onKey: (key) => {
      pods.changed(key);
      const { namespace } = partsOf(key);
      for (const { metadata } of claims.list())
        if (metadata.namespace === namespace) claimQueue.add(`${metadata.namespace}/${metadata.name}`);
    },
  });
  const claims = createCache<Claim>({
    ...KINDS.claim,
    kube: own,
    log,
    onKey: (key) => {
      claimQueue.add(key);
      for (const { metadata, spec } of volumes.list())
        if (`${spec.claimRef?.namespace}/${spec.claimRef?.name}` === key)
          volumeQueue.add(`/${metadata.name}`);
    },
  });
  const volumes = createCache<Volume>({
    ...KINDS.volume,
    kube: own,
    log,
    onKey: (key) => {
      volumeQueue.add(key);
      const { claimRef } = volumes.get(undefined, partsOf(key).name)?.spec ?? {};
      if (claimRef !== undefined) claimQueue.add(`${claimRef.namespace}/${claimRef.name}`);
    },
  });
  return {
    inUse: pods.inUse,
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
function createPods(at: Surroundings, deployments: () => Cache<Deployment>) {
  const { knobs, storage } = at;
  /** By claim, the time until which the pods of a deleted workload keep running. */
  const stopping = new Map<string, number>();
  const before = new Map<string, string[]>();
  const running = (): Deployment[] => deployments().list().filter(isRunning);
  const usedBy = ({ metadata, spec, ...rest }: Deployment): string[] =>
    claimsOf({ metadata, spec, ...rest }).map((claim) => `${metadata.namespace}/${claim}`);
  return {
    inUse: (namespace: string, claim: string): boolean => {
      const key = `${namespace}/${claim}`;
      return (stopping.get(key) ?? 0) > Date.now() || running().some((one) => usedBy(one).includes(key));
    },
    changed(key: string): void {
      const { namespace, name } = partsOf(key);
      const deployment = deployments().get(namespace, name);
      const uses = deployment !== undefined && isRunning(deployment) ? usedBy(deployment) : [];
      for (const claim of before.get(key) ?? [])
        if (!uses.includes(claim)) stopping.set(claim, Date.now() + knobs.now.podStop);
      before.set(key, uses);
    },
    async run(signal: AbortSignal, claims: Cache<Claim>, volumes: Cache<Volume>): Promise<void> {
      /**
       * Claims whose pods have started. A running pod continues while its claim is terminating, but a new pod does not
       * start.
       */
      const begun = new Set<string>();
      while (!signal.aborted) {
        const wanted = new Set([
          ...running().flatMap(usedBy),
          ...[...stopping].flatMap(([key, until]) => (until > Date.now() && begun.has(key) ? [key] : [])),
        ]);
        for (const key of begun) if (!wanted.has(key)) begun.delete(key);
        await Promise.all(
          [...wanted].map(async (key) => {
            const { namespace, name } = partsOf(key);
            const claim = claims.get(namespace, name);
            if (claim?.status?.phase !== 'Bound') return;
            if (claim.metadata.deletionTimestamp !== undefined && !begun.has(key)) return;
            const handle = volumes.get(undefined, claim.spec.volumeName ?? '')?.spec.csi?.volumeHandle;
            if (handle === undefined) return;
            begun.add(key);
            await storage.append(handle);
          }),
        );
        await new Promise((resolve) => setTimeout(resolve, Math.max(knobs.now.write, 10)));
      }
    },
  };
}

const isRunning = ({ metadata, spec }: Deployment): boolean =>
  metadata.deletionTimestamp === undefined && spec.replicas !== 0;

async function lookAtClaim(
  at: Surroundings,
  volumes: Cache<Volume>,
  usage: Usage,
  key: string,
): Promise<number | undefined> {
  const { own } = at;
  const claim = await own.get<Claim>({ ...KINDS.claim, ...partsOf(key) });
  if (claim === undefined) return undefined;
  const { namespace = '', name, deletionTimestamp, finalizers = [] } = claim.metadata;
  if (deletionTimestamp !== undefined) {
    if (usage.inUse(namespace, name)) return LOOK_MS;
    if (finalizers.includes(IN_USE)) await dropFinalizer(own, claim, IN_USE, KINDS.claim);
    return undefined;
  }
  return claim.status?.phase === 'Bound' ? undefined : bind(at, volumes, claim);
}

/** Binds a claim to the volume reserved for it, or to a new one. */
async function bind(at: Surroundings, volumes: Cache<Volume>, claim: Claim): Promise<number | undefined> {
  const { own } = at;
  const { namespace = '', name, uid } = claim.metadata;
  const wanted = claim.spec.volumeName;
  const fits = ({ metadata, spec: { claimRef } }: Volume): boolean =>
    wanted === undefined
      ? claimRef?.namespace === namespace && claimRef.name === name && [undefined, uid].includes(claimRef.uid)
      : metadata.name === wanted;
  let volume = volumes.list().find(fits);
  if (volume === undefined) {
    // The claim was restored and its volume has not been yet.
    if (wanted !== undefined) return LOOK_MS;
    volume = await provision(at, claim);
  }
  if (volume.metadata.deletionTimestamp !== undefined) return LOOK_MS;
  const volumeKey = { ...KINDS.volume, name: volume.metadata.name };
  const claimKey = { ...KINDS.claim, namespace, name };
  const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid };
  await own.patch(volumeKey, { spec: { claimRef } }, { kind: 'merge' });
  await own.patch(volumeKey, { status: { phase: 'Bound' } }, { kind: 'merge', subresource: 'status' });
  if (wanted === undefined)
    await own.patch(claimKey, { spec: { volumeName: volume.metadata.name } }, { kind: 'merge' });
  await own.patch(claimKey, { status: { phase: 'Bound' } }, { kind: 'merge', subresource: 'status' });
  return undefined;
}

/** Provisions an empty volume for a claim. */
async function provision({ own, storage }: Surroundings, claim: Claim): Promise<Volume> {
  const { namespace = '', name, uid = '' } = claim.metadata;
  const { storageClassName = 'regional', accessModes, resources } = claim.spec;
  const isMetro = storageClassName.startsWith(METRO_CLASS);
  const id = `${isMetro ? 'metro.' : ''}${namespace}.${name}.${uid.slice(0, 8)}`;
  await storage.create(id);
  const volume: Volume = {
    ...KINDS.volume,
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
      csi: { driver: DRIVER, volumeHandle: id },
    },
  };
  const present = await own.get<Volume>({ ...KINDS.volume, name: volume.metadata.name });
  return present ?? own.create<Volume>(volume);
}

/** Deletes or retains a volume whose claim is gone, according to its reclaim policy. */
async function lookAtVolume(
  { own, storage, log }: Surroundings,
  claims: Cache<Claim>,
  key: string,
): Promise<number | undefined> {
  const { name } = partsOf(key);
  const volume = await own.get<Volume>({ ...KINDS.volume, name });
  if (volume === undefined) return undefined;
  const { claimRef, csi, persistentVolumeReclaimPolicy: policy } = volume.spec;
  if (claimRef?.uid !== undefined) {
    const claim =
      claims.get(claimRef.namespace, claimRef.name) ??
      (await own.get<Claim>({ ...KINDS.claim, namespace: claimRef.namespace, name: claimRef.name }));
    if (claim?.metadata.uid === claimRef.uid) return undefined;
    if (policy !== 'Delete') {
      if (volume.status?.phase !== 'Released')
        await own.patch(
          { ...KINDS.volume, name },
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
    if (volume.metadata.deletionTimestamp === undefined) await own.delete({ ...KINDS.volume, name });
  }
  const now = await own.get<Volume>({ ...KINDS.volume, name });
  if (now?.metadata.deletionTimestamp !== undefined) await dropFinalizer(own, now, BOUND, KINDS.volume);
  return undefined;
}
