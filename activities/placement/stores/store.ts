/**
 * Access to the S3 stores of profiles: loads credentials, queries all stores in parallel and finds the newest primary
 * VRG (P3.7).
 */
import { NO_S3, vrgStoreKey } from '../../../api/placement/names.js';
import type { S3Profile } from '../../../api/placement/settings.js';
import type { DRCluster, VolumeReplicationGroup } from '../../../api/placement/types.js';
import type { KubeObject } from '../../../kube/object.js';
import { withBoundedSignal } from '../../core/bounded-signal.js';
import type { PlacementHubClient } from '../hub.js';
import { openS3, type S3Store, type StoredVrg } from './s3.js';
import { liveProfilesOf } from '../vrg/manifest.js';
import { readRamenSettings } from '../settings.js';

const STORE_TIMEOUT_MS = 10_000;

/** The newest primary VRG across all stores. */
export type NewestPrimary =
  | { kind: 'found'; vrg: VolumeReplicationGroup; profile: string }
  | { kind: 'none' }
  /** `isNoneElsewhere`: another store responded, and has no record. */
  | { kind: 'unknown'; message: string; isNoneElsewhere?: true };

export interface S3StoreContext {
  hub: PlacementHubClient;
  signal: AbortSignal;
}

/** Opens a profile's store with the credentials in its Secret, or reports why it cannot. */
export async function openS3Profile(
  { hub }: S3StoreContext,
  profile: S3Profile,
): Promise<{ kind: 'open'; store: S3Store } | { kind: 'failed'; message: string }> {
  const { name, namespace = hub.ramenNamespace } = profile.s3SecretRef;
  const where = `Secret ${namespace}/${name} of profile ${profile.s3ProfileName}`;
  const secret = await hub.get<KubeObject & { data?: Record<string, string> }>({
    apiVersion: 'v1',
    kind: 'Secret',
    namespace,
    name,
  });
  if (secret === undefined) return { kind: 'failed', message: `${where} does not exist` };
  const [accessKeyId, secretAccessKey] = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'].map((key) =>
    Buffer.from(secret.data?.[key] ?? '', 'base64').toString(),
  );
  if (!accessKeyId || !secretAccessKey)
    return { kind: 'failed', message: `${where} lacks AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY` };
  return { kind: 'open', store: await openS3(profile, { accessKeyId, secretAccessKey }) };
}

/** Calls `run` with a profile's store, then closes the store. */
export async function withS3Profile<T>(
  stores: S3StoreContext,
  profile: S3Profile,
  run: (store: S3Store, signal: AbortSignal) => Promise<T>,
): Promise<T | { kind: 'failed'; message: string }> {
  const opened = await openS3Profile(stores, profile);
  if (opened.kind === 'failed') return opened;
  try {
    return await withBoundedSignal(stores.signal, STORE_TIMEOUT_MS, (signal) => run(opened.store, signal));
  } finally {
    opened.store.close();
  }
}

/** Like {@link withS3Profile}, for a profile of Ramen's settings. */
export async function withNamedProfile<T>(
  stores: S3StoreContext,
  name: string,
  run: (store: S3Store, signal: AbortSignal) => Promise<T>,
): Promise<T | { kind: 'failed'; message: string }> {
  const read = await readRamenSettings(stores.hub);
  if (read.kind === 'bad') return { kind: 'failed', message: read.message };
  const profile = read.settings.profiles.find(({ s3ProfileName }) => s3ProfileName === name);
  if (profile === undefined) return { kind: 'failed', message: `the Ramen config has no profile ${name}` };
  return withS3Profile(stores, profile, run);
}

/**
 * Queries the stores of both clusters in parallel. Any copy is enough, but `none` requires every store to report that
 * it has none.
 */
export async function findNewestPrimary(
  stores: S3StoreContext,
  drpc: { name: string; vrgNamespace: string },
  drClusters: readonly DRCluster[],
): Promise<NewestPrimary> {
  const names = [...new Set(drClusters.map(({ spec }) => spec.s3ProfileName))].filter(
    (name) => name !== NO_S3,
  );
  if (names.length === 0)
    return { kind: 'unknown', message: `both clusters have profile ${NO_S3}: nothing is stored` };
  const key = vrgStoreKey(drpc.vrgNamespace, drpc.name);
  const answers = await Promise.all(
    names.map(async (name): Promise<{ name: string; answer: StoredVrg }> => {
      const answer = await withNamedProfile(stores, name, (store, signal) => store.read(key, signal));
      return {
        name,
        answer: answer.kind === 'failed' ? { kind: 'unknown', message: answer.message } : answer,
      };
    }),
  );
  return selectNewestPrimary(answers);
}

/** The profiles that a VRG may keep. The store of an abandoned cluster is among them only while it responds (P12.5). */
export async function listLiveStores(
  stores: S3StoreContext,
  drClusters: readonly DRCluster[],
  abandoned: readonly string[] = [],
): Promise<string[]> {
  const live = await Promise.all(
    drClusters.map(async (cluster) => {
      if (!abandoned.includes(cluster.metadata.name)) return [cluster];
      const listed = await withNamedProfile(stores, cluster.spec.s3ProfileName, (store, signal) =>
        store.list(signal),
      );
      return 'ok' in listed && listed.ok ? [cluster] : [];
    }),
  );
  return liveProfilesOf(live.flat());
}

export function selectNewestPrimary(answers: readonly { name: string; answer: StoredVrg }[]): NewestPrimary {
  const primaries = answers
    .flatMap(({ name, answer }) => (answer.kind === 'found' ? [{ profile: name, vrg: answer.vrg }] : []))
    .filter(({ vrg }) => vrg.spec.replicationState === 'primary' && vrg.spec.dryRun !== true)
    .sort((a, b) => updatedAt(b.vrg) - updatedAt(a.vrg));
  const [newest] = primaries;
  if (newest !== undefined) return { kind: 'found', ...newest };
  const problems = answers.flatMap(({ name, answer }) =>
    answer.kind === 'unknown' ? [`${name}: ${answer.message}`] : [],
  );
  if (problems.length === 0) return { kind: 'none' };
  const isNoneElsewhere = answers.some(({ answer }) => answer.kind === 'none');
  return { kind: 'unknown', message: problems.join('; '), ...(isNoneElsewhere && { isNoneElsewhere }) };
}

const updatedAt = ({ status }: VolumeReplicationGroup): number =>
  Date.parse(status?.lastUpdateTime ?? '') || 0;
