/** Finds the claims that Ramen's operator would restore from the S3 stores (P27.3). */
import { NO_S3 } from '../../../api/placement/names.js';
import type { StoredClaims } from '../../../workflows/placement/contract/observation.js';
import type { DrpcContext } from '../drpc-context.js';
import { liveProfilesOf } from '../vrg/manifest.js';
import { withNamedProfile, type S3StoreContext } from './store.js';

/** Like the operator, takes the first store that responds with as many volumes as claims, even if it has none. */
export async function listStoredClaims(
  stores: S3StoreContext,
  { names, drClusters }: DrpcContext,
): Promise<StoredClaims> {
  const { vrgNamespace, drpc } = names;
  // The keys of volumes and of claims both start with this.
  const prefix = `${vrgNamespace}/${drpc.name}/v1.PersistentVolume`;
  const problems: string[] = [];
  for (const profile of liveProfilesOf(drClusters).filter((name) => name !== NO_S3)) {
    const listed = await withNamedProfile(stores, profile, (store, signal) => store.listKeys(prefix, signal));
    if (listed.kind === 'failed') {
      problems.push(`${profile}: ${listed.message}`);
      continue;
    }
    const under = (folder: string): string[] =>
      listed.keys.filter((key) => key.startsWith(folder)).map((key) => key.slice(folder.length));
    const volumes = under(`${prefix}/`);
    // Earlier versions of the operator omitted the namespace.
    const claims = under(`${prefix}Claim/`).map((key) =>
      key.includes('/') ? key : `${vrgNamespace}/${key}`,
    );
    if (claims.length === volumes.length) return { kind: 'Listed', profile, claims };
    problems.push(`${profile}: it has ${volumes.length} PersistentVolumes for ${claims.length} claims`);
  }
  return { kind: 'Unknown', message: problems.join('; ') || 'no DRCluster names an S3 profile' };
}
