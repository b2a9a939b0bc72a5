/** How a simulated VRG protects, restores and releases the claims that it selects. */
import { gunzipSync, gzipSync } from 'node:zlib';
import { errorMessage } from '../../api/core/errors.js';
import { KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import type { Surroundings } from './agent.js';
import { dropFinalizer } from './claims.js';
import { KINDS, selects, type Claim, type Volume, type Vrg } from './kinds.js';
import { deleteAll, getObject, listKeys, putObject, StoreError, type StoreProfile } from './s3.js';

const PREFIX = 'volumereplicationgroups.ramendr.openshift.io';
/** Finalizer on a claim that a VRG protects. */
export const CLAIM_FINALIZER = `${PREFIX}/pvc-vr-protection`;
/** On a claim: it and its volume have been uploaded to the stores and are not uploaded again. */
const ARCHIVED = `${PREFIX}/vr-archived`;
/** On a volume: its reclaim policy was changed so that it is not deleted with its claim. */
const RETAINED = `${PREFIX}/pv-retained`;
const RESTORED = `${PREFIX}/ramen-restore`;
/** The profile name that means "no store". */
const NO_STORE = 'NoS3';

/** A claim that a VRG selects, with its volume. */
export interface Selected {
  claim: Claim;
  volume: Volume | undefined;
  /** ID of the storage image that holds the volume's data. */
  image: string | undefined;
}

const keysOf = ({ metadata }: Vrg) => {
  const root = `${metadata.namespace}/${metadata.name}/`;
  return {
    root,
    volumes: `${root}v1.PersistentVolume/`,
    claims: `${root}v1.PersistentVolumeClaim/`,
    vrg: `${root}v1alpha1.VolumeReplicationGroup/a`,
  };
};

export async function selectedBy({ own }: Surroundings, vrg: Vrg): Promise<Selected[]> {
  const { protectedNamespaces = [], pvcSelector } = vrg.spec;
  const namespaces =
    protectedNamespaces.length > 0 ? protectedNamespaces : [vrg.metadata.namespace ?? 'default'];
  const lists = await Promise.all(namespaces.map((namespace) => own.list<Claim>(KINDS.claim, { namespace })));
  const claims = lists
    .flatMap(({ items }) => items)
    .filter(({ metadata }) => selects(pvcSelector, metadata.labels));
  return Promise.all(
    claims.map(async (claim) => {
      const name = claim.spec.volumeName;
      const volume = name === undefined ? undefined : await own.get<Volume>({ ...KINDS.volume, name });
      return { claim, volume, image: volume?.spec.csi?.volumeHandle };
    }),
  );
}

/** Resolves a VRG's S3 profiles. An unknown profile is treated as unreachable. */
function storesOf(
  { config, knobs }: Surroundings,
  vrg: Vrg,
): { name: string; profile: StoreProfile | undefined }[] {
  return (vrg.spec.s3Profiles ?? [])
    .filter((name) => name !== NO_STORE)
    .map((name) => ({ name, profile: knobs.now.storesFrozen ? undefined : config.stores[name] }));
}

/**
 * Adds the finalizer to a claim and retains its volume. Except in a test failover, also uploads both to every store
 * (Ramen: `preparePVCForVRProtection`, `uploadPVandPVCtoS3Stores`).
 *
 * @returns the error message, or undefined on success
 */
export async function protect(
  at: Surroundings,
  vrg: Vrg,
  { claim, volume }: Selected,
): Promise<string | undefined> {
  const { own } = at;
  if (volume === undefined) return 'the claim is not bound';
  const { namespace = '', name, finalizers = [], annotations = {} } = claim.metadata;
  if (!finalizers.includes(CLAIM_FINALIZER)) {
    const metadata = {
      resourceVersion: claim.metadata.resourceVersion,
      finalizers: [...finalizers, CLAIM_FINALIZER],
    };
    await own.patch({ ...KINDS.claim, namespace, name }, { metadata }, { kind: 'merge' });
  }
  await retain(at, volume, true);
  if (vrg.spec.dryRun === true || annotations[ARCHIVED] !== undefined) return undefined;
  const keys = keysOf(vrg);
  for (const { name: store, profile } of storesOf(at, vrg)) {
    if (profile === undefined) return `s3 profile ${store} cannot be reached`;
    try {
      await putObject(profile, keys.volumes + volume.metadata.name, pack(volume));
      await putObject(profile, `${keys.claims}${namespace}/${name}`, pack(claim));
    } catch (error) {
      return `s3 profile ${store}: ${errorMessage(error)}`;
    }
  }
  await own.patch(
    { ...KINDS.claim, namespace, name },
    { metadata: { annotations: { [ARCHIVED]: `archiveV1-${volume.metadata.generation ?? 1}` } } },
    { kind: 'merge' },
  );
  return undefined;
}

/** Sets whether a volume is retained when its claim is deleted. */
async function retain({ own }: Surroundings, volume: Volume, isHeld: boolean): Promise<void> {
  const wanted = isHeld ? 'Retain' : 'Delete';
  if (volume.spec.persistentVolumeReclaimPolicy === wanted) return;
  await own.patch(
    { ...KINDS.volume, name: volume.metadata.name },
    {
      metadata: { annotations: { [RETAINED]: isHeld ? 'Retained' : null } },
      spec: { persistentVolumeReclaimPolicy: wanted },
    },
    { kind: 'merge' },
  );
}

/**
 * Releases a claim and its volume for deletion. Whether the data is deleted depends on whether the image is primary
 * here.
 */
export async function release(at: Surroundings, { spec }: Vrg, { claim, volume }: Selected): Promise<void> {
  // On shared storage, a secondary's volume is the primary's volume, so it stays retained.
  const isPeers = spec.sync !== undefined && spec.replicationState !== 'primary';
  if (volume !== undefined && !isPeers) await retain(at, volume, false);
  await dropFinalizer(at.own, claim, CLAIM_FINALIZER, KINDS.claim);
}

/**
 * Handles a claim that was deleted while its VRG is primary and no final sync is requested. Its protection ends and its
 * data is lost.
 */
export async function unprotect(at: Surroundings, vrg: Vrg, selected: Selected): Promise<void> {
  const { claim, volume, image } = selected;
  const keys = keysOf(vrg);
  at.log(`claim ${claim.metadata.namespace}/${claim.metadata.name} was deleted while primary: unprotected`);
  for (const { profile } of storesOf(at, vrg)) {
    if (profile === undefined) continue;
    if (volume !== undefined)
      await deleteAll(profile, keys.volumes + volume.metadata.name).catch(() => undefined);
    const key = `${keys.claims}${claim.metadata.namespace}/${claim.metadata.name}`;
    await deleteAll(profile, key).catch(() => undefined);
  }
  if (image !== undefined) await at.storage.stopMirror(image);
  await release(at, vrg, selected);
}

export type Restored = { kind: 'restored'; count: number } | { kind: 'failed'; message: string };

/** Restores the volumes and claims from the first store that responds, even if that store is empty. */
export async function restore(at: Surroundings, vrg: Vrg): Promise<Restored> {
  const { s3Profiles = [] } = vrg.spec;
  if (s3Profiles.length === 0 || s3Profiles.includes(NO_STORE)) return { kind: 'restored', count: 0 };
  const keys = keysOf(vrg);
  const failures: string[] = [];
  for (const { name, profile } of storesOf(at, vrg)) {
    try {
      if (profile === undefined) throw new StoreError('cannot be reached');
      const volumes = await download<Volume>(profile, keys.volumes);
      const claims = await download<Claim>(profile, keys.claims);
      for (const volume of volumes) {
        await create(at, bareVolume(volume));
        if (vrg.spec.sync !== undefined) await unbindReleased(at, volume.metadata.name);
      }
      for (const claim of claims) await create(at, bareClaim(claim));
      return { kind: 'restored', count: volumes.length + claims.length };
    } catch (error) {
      failures.push(`${name}: ${errorMessage(error)}`);
    }
  }
  return { kind: 'failed', message: failures.join('; ') };
}

const download = async <T>(profile: StoreProfile, prefix: string): Promise<T[]> => {
  const found: T[] = [];
  for (const key of await listKeys(profile, prefix)) {
    const content = await getObject(profile, key);
    if (content !== undefined) found.push(JSON.parse(gunzipSync(content).toString('utf8')) as T);
  }
  return found;
};

/** Makes a shared volume claimable again after it was retained when the application moved away. */
async function unbindReleased({ own }: Surroundings, name: string): Promise<void> {
  const key = { ...KINDS.volume, name };
  if ((await own.get<Volume>(key))?.status?.phase === 'Released')
    await own.patch(key, { spec: { claimRef: { uid: null, resourceVersion: null } } }, { kind: 'merge' });
}

/** An existing object counts as restored. */
async function create({ own }: Surroundings, object: KubeObject): Promise<void> {
  try {
    await own.create(object, { fieldManager: 'vrg-agent' });
  } catch (error) {
    if (!(error instanceof KubeError && error.reason === 'AlreadyExists')) throw error;
  }
}

const without = (annotations: Record<string, string> = {}): Record<string, string> => ({
  ...Object.fromEntries(
    Object.entries(annotations).filter(
      ([key]) => !key.startsWith(PREFIX) && !key.startsWith('pv.kubernetes.io/'),
    ),
  ),
  [RESTORED]: 'True',
});

function bareVolume({ metadata, spec }: Volume): KubeObject {
  const { namespace = '', name = '' } = spec.claimRef ?? {};
  return {
    ...KINDS.volume,
    metadata: {
      name: metadata.name,
      labels: metadata.labels ?? {},
      annotations: without(metadata.annotations),
    },
    spec: { ...spec, claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name } },
  };
}

const bareClaim = ({ metadata, spec }: Claim): KubeObject => ({
  ...KINDS.claim,
  metadata: {
    name: metadata.name,
    namespace: metadata.namespace ?? 'default',
    labels: metadata.labels ?? {},
    annotations: without(metadata.annotations),
  },
  spec,
});

const pack = (object: KubeObject): Buffer => gzipSync(JSON.stringify(object));

/** Uploads a VRG to each of its stores, skipping unreachable ones. Returns the first error message. */
export async function archiveVrg(at: Surroundings, vrg: Vrg): Promise<string | undefined> {
  const failures = await Promise.all(
    storesOf(at, vrg).map(async ({ name, profile }) => {
      if (profile === undefined) return `s3 profile ${name} cannot be reached`;
      return putObject(profile, keysOf(vrg).vrg, pack(vrg)).then(
        () => undefined,
        (error: unknown) => `s3 profile ${name}: ${errorMessage(error)}`,
      );
    }),
  );
  return failures.find((failure) => failure !== undefined);
}

/**
 * When a primary VRG is deleted, removes everything under its prefix from its stores, regardless of which cluster wrote
 * it.
 */
export async function emptyStores(at: Surroundings, vrg: Vrg): Promise<void> {
  for (const { name, profile } of storesOf(at, vrg)) {
    if (profile === undefined) continue;
    await deleteAll(profile, keysOf(vrg).root).catch((error: unknown) =>
      at.log(`s3 profile ${name}: cannot delete ${keysOf(vrg).root}: ${errorMessage(error)}`),
    );
  }
}
