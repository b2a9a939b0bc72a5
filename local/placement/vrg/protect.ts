/** How a simulated VRG protects, restores and releases the claims that it selects. */
import { gunzipSync, gzipSync } from 'node:zlib';
import { errorMessage } from '../../../api/core/errors.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { matchesSimSelector } from '../../label-selector.js';
import type { SimAgentContext } from '../agent.js';
import { removeStorageFinalizer } from '../claims.js';
import { SIM_KINDS, type SimClaim, type SimVolume, type SimVrg } from '../kinds.js';
import {
  deleteSimS3Prefix,
  getSimS3Object,
  listSimS3Keys,
  putSimS3Object,
  SimS3Error,
  type SimS3Profile,
} from '../s3.js';

const PREFIX = 'volumereplicationgroups.ramendr.openshift.io';
/** Finalizer on a claim that a VRG protects. */
export const VRG_CLAIM_FINALIZER = `${PREFIX}/pvc-vr-protection`;
/** On a claim: it and its volume have been uploaded to the stores and are not uploaded again. */
const ARCHIVED = `${PREFIX}/vr-archived`;
/** On a volume: its reclaim policy was changed so that it is not deleted with its claim. */
const RETAINED = `${PREFIX}/pv-retained`;
const RESTORED = `${PREFIX}/ramen-restore`;
/** The profile name that means "no store". */
const NO_STORE = 'NoS3';

/** A claim that a VRG selects, with its volume. */
export interface SelectedClaim {
  claim: SimClaim;
  volume: SimVolume | undefined;
  /** ID of the storage image that holds the volume's data. */
  image: string | undefined;
}

const storeKeysOf = ({ metadata }: SimVrg) => {
  const root = `${metadata.namespace}/${metadata.name}/`;
  return {
    root,
    volumes: `${root}v1.PersistentVolume/`,
    claims: `${root}v1.PersistentVolumeClaim/`,
    vrg: `${root}v1alpha1.VolumeReplicationGroup/a`,
  };
};

export async function listSelectedClaims(context: SimAgentContext, vrg: SimVrg): Promise<SelectedClaim[]> {
  const { own } = context;
  const { protectedNamespaces = [], pvcSelector } = vrg.spec;
  const namespaces =
    protectedNamespaces.length > 0 ? protectedNamespaces : [vrg.metadata.namespace ?? 'default'];
  const labelSelector = Object.entries(pvcSelector?.matchLabels ?? {})
    .map((pair) => pair.join('='))
    .join();
  const lists = await Promise.all(
    namespaces.map((namespace) => own.list<SimClaim>(SIM_KINDS.claim, { namespace, labelSelector })),
  );
  const claims = lists
    .flatMap(({ items }) => items)
    .filter(({ metadata }) => matchesSimSelector(pvcSelector ?? {}, metadata.labels));
  return Promise.all(claims.map((claim) => withVolume(context, claim)));
}

export async function withVolume({ own }: SimAgentContext, claim: SimClaim): Promise<SelectedClaim> {
  const name = claim.spec.volumeName;
  const volume = name === undefined ? undefined : await own.get<SimVolume>({ ...SIM_KINDS.volume, name });
  return { claim, volume, image: volume?.spec.csi?.volumeHandle };
}

/** Resolves a VRG's S3 profiles. An unknown profile is treated as unreachable. */
function storesOf(
  { operator, settings }: SimAgentContext,
  vrg: SimVrg,
): { name: string; profile: SimS3Profile | undefined }[] {
  return (vrg.spec.s3Profiles ?? [])
    .filter((name) => name !== NO_STORE)
    .map((name) => ({ name, profile: settings.now.storesFrozen ? undefined : operator.findS3Profile(name) }));
}

/**
 * Adds the finalizer to a claim and retains its volume. Except in a test failover, also uploads both to every store
 * (Ramen: `preparePVCForVRProtection`, `uploadPVandPVCtoS3Stores`).
 *
 * @returns the error message, or undefined on success
 */
export async function protectClaim(
  context: SimAgentContext,
  vrg: SimVrg,
  { claim, volume }: SelectedClaim,
): Promise<string | undefined> {
  const { own } = context;
  if (volume === undefined) return 'the claim is not bound';
  const { namespace = '', name, finalizers = [], annotations = {} } = claim.metadata;
  if (!finalizers.includes(VRG_CLAIM_FINALIZER)) {
    const metadata = {
      resourceVersion: claim.metadata.resourceVersion,
      finalizers: [...finalizers, VRG_CLAIM_FINALIZER],
    };
    await own.patch({ ...SIM_KINDS.claim, namespace, name }, { metadata }, { kind: 'merge' });
  }
  await setRetained(context, volume, true);
  if (vrg.spec.dryRun === true || annotations[ARCHIVED] !== undefined) return undefined;
  const keys = storeKeysOf(vrg);
  for (const { name: store, profile } of storesOf(context, vrg)) {
    if (profile === undefined) return `s3 profile ${store} cannot be reached`;
    try {
      await putSimS3Object(profile, keys.volumes + volume.metadata.name, pack(volume));
      await putSimS3Object(profile, `${keys.claims}${namespace}/${name}`, pack(claim));
    } catch (error) {
      return `s3 profile ${store}: ${errorMessage(error)}`;
    }
  }
  await own.patch(
    { ...SIM_KINDS.claim, namespace, name },
    { metadata: { annotations: { [ARCHIVED]: `archiveV1-${volume.metadata.generation ?? 1}` } } },
    { kind: 'merge' },
  );
  return undefined;
}

/** Sets whether a volume is retained when its claim is deleted. */
export async function setRetained(
  { own }: SimAgentContext,
  volume: SimVolume,
  isRetained: boolean,
): Promise<void> {
  const wanted = isRetained ? 'Retain' : 'Delete';
  if (volume.spec.persistentVolumeReclaimPolicy === wanted) return;
  await own.patch(
    { ...SIM_KINDS.volume, name: volume.metadata.name },
    {
      metadata: { annotations: { [RETAINED]: isRetained ? 'Retained' : null } },
      spec: { persistentVolumeReclaimPolicy: wanted },
    },
    { kind: 'merge' },
  );
}

/**
 * Releases a claim and its volume for deletion. Whether the data is deleted depends on whether the image is primary
 * here.
 */
export async function releaseClaim(
  context: SimAgentContext,
  { spec }: SimVrg,
  { claim, volume }: SelectedClaim,
): Promise<void> {
  // On shared storage, a secondary's volume is the primary's volume, so it stays retained.
  const belongsToPeer = spec.sync !== undefined && spec.replicationState !== 'primary';
  if (volume !== undefined && !belongsToPeer) await setRetained(context, volume, false);
  await removeStorageFinalizer(context.own, claim, VRG_CLAIM_FINALIZER, SIM_KINDS.claim);
}

/**
 * Handles a claim that was deleted while its VRG is primary and no final sync is requested. Its protection ends and its
 * data is lost.
 */
export async function unprotectClaim(
  context: SimAgentContext,
  vrg: SimVrg,
  selected: SelectedClaim,
): Promise<void> {
  const { claim, volume, image } = selected;
  const keys = storeKeysOf(vrg);
  context.log(
    `claim ${claim.metadata.namespace}/${claim.metadata.name} was deleted while primary: unprotected`,
  );
  for (const { profile } of storesOf(context, vrg)) {
    if (profile === undefined) continue;
    if (volume !== undefined)
      await deleteSimS3Prefix(profile, keys.volumes + volume.metadata.name).catch(() => undefined);
    const key = `${keys.claims}${claim.metadata.namespace}/${claim.metadata.name}`;
    await deleteSimS3Prefix(profile, key).catch(() => undefined);
  }
  if (image !== undefined) await context.storage.stopMirror(image);
  await releaseClaim(context, vrg, selected);
}

export type ClaimRestoreResult = { kind: 'restored'; count: number } | { kind: 'failed'; message: string };

/** Restores the volumes and claims from the first store that responds with as many of each, even if that store is empty. */
export async function restoreClaims(context: SimAgentContext, vrg: SimVrg): Promise<ClaimRestoreResult> {
  const { s3Profiles = [] } = vrg.spec;
  if (s3Profiles.length === 0 || s3Profiles.includes(NO_STORE)) return { kind: 'restored', count: 0 };
  const keys = storeKeysOf(vrg);
  const failures: string[] = [];
  for (const { name, profile } of storesOf(context, vrg)) {
    try {
      if (profile === undefined) throw new SimS3Error('cannot be reached');
      const volumes = await download<SimVolume>(profile, keys.volumes);
      const claims = await download<SimClaim>(profile, keys.claims);
      if (volumes.length !== claims.length) throw new SimS3Error('it has not as many volumes as claims');
      for (const volume of volumes) {
        await createIfAbsent(context, toRestoredVolume(volume));
        if (vrg.spec.sync !== undefined) await unbindReleased(context, volume.metadata.name);
      }
      for (const claim of claims) await createIfAbsent(context, toRestoredClaim(claim));
      return { kind: 'restored', count: volumes.length + claims.length };
    } catch (error) {
      failures.push(`${name}: ${errorMessage(error)}`);
    }
  }
  return { kind: 'failed', message: failures.join('; ') };
}

const download = async <T>(profile: SimS3Profile, prefix: string): Promise<T[]> => {
  const found: T[] = [];
  for (const key of await listSimS3Keys(profile, prefix)) {
    const content = await getSimS3Object(profile, key);
    if (content !== undefined) found.push(JSON.parse(gunzipSync(content).toString('utf8')) as T);
  }
  return found;
};

/** Makes a shared volume claimable again after it was retained when the application moved away. */
async function unbindReleased({ own }: SimAgentContext, name: string): Promise<void> {
  const key = { ...SIM_KINDS.volume, name };
  if ((await own.get<SimVolume>(key))?.status?.phase === 'Released')
    await own.patch(key, { spec: { claimRef: { uid: null, resourceVersion: null } } }, { kind: 'merge' });
}

/** An existing object counts as restored. */
async function createIfAbsent({ own }: SimAgentContext, object: KubeObject): Promise<void> {
  try {
    await own.create(object, { fieldManager: 'vrg-agent' });
  } catch (error) {
    if (!(error instanceof KubeError && error.reason === 'AlreadyExists')) throw error;
  }
}

const restoredAnnotations = (annotations: Record<string, string> = {}): Record<string, string> => ({
  ...Object.fromEntries(
    Object.entries(annotations).filter(
      ([key]) => !key.startsWith(PREFIX) && !key.startsWith('pv.kubernetes.io/'),
    ),
  ),
  [RESTORED]: 'True',
});

function toRestoredVolume({ metadata, spec }: SimVolume): KubeObject {
  const { namespace = '', name = '' } = spec.claimRef ?? {};
  return {
    ...SIM_KINDS.volume,
    metadata: {
      name: metadata.name,
      labels: metadata.labels ?? {},
      annotations: restoredAnnotations(metadata.annotations),
    },
    spec: { ...spec, claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name } },
  };
}

const toRestoredClaim = ({ metadata, spec }: SimClaim): KubeObject => ({
  ...SIM_KINDS.claim,
  metadata: {
    name: metadata.name,
    namespace: metadata.namespace ?? 'default',
    labels: metadata.labels ?? {},
    annotations: restoredAnnotations(metadata.annotations),
  },
  spec,
});

const pack = (object: KubeObject): Buffer => gzipSync(JSON.stringify(object));

/** Uploads a VRG to each of its stores, skipping unreachable ones. Returns the first error message. */
export async function archiveVrg(context: SimAgentContext, vrg: SimVrg): Promise<string | undefined> {
  const failures = await Promise.all(
    storesOf(context, vrg).map(async ({ name, profile }) => {
      if (profile === undefined) return `s3 profile ${name} cannot be reached`;
      return putSimS3Object(profile, storeKeysOf(vrg).vrg, pack(vrg)).then(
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
 *
 * @throws SimS3Error if a store cannot be cleaned, so that the VRG keeps its finalizer (Ramen: `s3StoresDo`)
 */
export async function deleteVrgFromStores(context: SimAgentContext, vrg: SimVrg): Promise<void> {
  for (const { name, profile } of storesOf(context, vrg)) {
    if (profile === undefined) throw new SimS3Error(`s3 profile ${name} cannot be reached`);
    await deleteSimS3Prefix(profile, storeKeysOf(vrg).root);
  }
}
