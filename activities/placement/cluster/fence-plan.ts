/** Determines the NetworkFences that cut a cluster off from the storage that it shares with a peer (P23.2). */
import {
  classViewName,
  clusterConfigViewName,
  readClasses,
  readClusterConfig,
  type StorageClassFacts,
} from '../../../api/placement/cluster-classes.js';
import { fenceWorkName, networkFenceName } from '../../../api/placement/names.js';
import type { DRCluster } from '../../../api/placement/types.js';
import type { CidrValidation } from '../../../workflows/placement/contract/cluster.js';
import { validateCidrs } from './cidrs.js';
import type { PlacementHubClient } from '../hub.js';

const STORAGE = 'drcluster.ramendr.openshift.io';

export interface WantedFence {
  /** The names of the NetworkFence and its ManifestWork. */
  name: string;
  work: string;
  /** The fields of the spec that select the storage. */
  storage: object;
}

export type FencePlan = { ok: true; fences: WantedFence[] } | { ok: false; message: string };

/** Validates `spec.cidrs` against what the cluster last reported. */
export async function readCidrValidation(
  hub: PlacementHubClient,
  drCluster: DRCluster,
): Promise<CidrValidation> {
  const { name } = drCluster.metadata;
  const config = readClusterConfig(name, await hub.view(name, clusterConfigViewName(name)));
  return validateCidrs(drCluster.spec.cidrs ?? [], config.kind === 'Found' ? config.cidrs : []);
}

export async function planFences(
  hub: PlacementHubClient,
  drCluster: DRCluster,
  peer: string,
): Promise<FencePlan> {
  const [cidrs, classes] = await Promise.all([
    readCidrValidation(hub, drCluster),
    readFenceClasses(hub, peer),
  ]);
  const cannot = `DRCluster ${drCluster.metadata.name} cannot be fenced`;
  if (!cidrs.ok) return { ok: false, message: `${cannot}: ${cidrs.message}` };
  if (!Array.isArray(classes))
    return {
      ok: false,
      message: `${cannot} until the NetworkFenceClasses of ${peer} are known: ${classes.message}`,
    };
  return buildFencePlan(drCluster, peer, classes);
}

/** A peer that has no usable DRClusterConfig has no classes. A view that has not answered is waited for. */
async function readFenceClasses(
  hub: PlacementHubClient,
  peer: string,
): Promise<string[] | { message: string }> {
  const view = await hub.view(peer, clusterConfigViewName(peer));
  const config = readClusterConfig(peer, view);
  if (config.kind === 'NoAnswer' && view !== undefined) return config;
  if (config.kind !== 'Found' || config.names.nfc.length === 0) return [];
  const types = ['sc', 'nfc'] as const;
  const names = types.flatMap((type) => config.names[type].map((name) => classViewName(name, type)));
  const views = await Promise.all(names.map((name) => hub.view(peer, name)));
  const read = readClasses(
    { cluster: peer, names: config.names },
    types,
    (name) => views[names.indexOf(name)],
  );
  return read.kind === 'Found' ? selectFenceClasses(read.classes) : read;
}

/** Returns the NetworkFenceClasses that serve the storage of some StorageClass. */
export const selectFenceClasses = ({ sc, nfc }: Record<'sc' | 'nfc', StorageClassFacts[]>): string[] =>
  nfc
    .filter(({ provisioner, fences = [] }) =>
      sc.some((each) => each.provisioner === provisioner && fences.includes(each.labels.storageid ?? '')),
    )
    .map(({ name }) => name);

/** One fence per class, or without classes one from the DRCluster's storage annotations. */
export function buildFencePlan(
  { metadata, spec }: DRCluster,
  peer: string,
  classes: readonly string[],
): FencePlan {
  const cluster = metadata.name;
  const annotation = (name: string): string => metadata.annotations?.[`${STORAGE}/storage-${name}`] ?? '';
  const cannot = (missing: string): FencePlan => ({
    ok: false,
    message: `DRCluster ${cluster} cannot be fenced without ${missing}`,
  });
  const unset = classes.length > 0 ? [] : ['driver', 'clusterid'].filter((name) => annotation(name) === '');
  const missing = [
    ...((spec.cidrs ?? []).length === 0 ? ['spec.cidrs'] : []),
    ...unset.map((name) => `annotation ${STORAGE}/storage-${name}`),
  ].join(', ');
  if (unset.length > 0)
    return cannot(`${missing}; a NetworkFenceClass on ${peer} can replace the annotations`);
  if (missing !== '') return cannot(missing);
  const byClass = classes.map((networkFenceClassName) => ({
    name: networkFenceName(`${networkFenceClassName}-${cluster}`),
    work: fenceWorkName(`${cluster}-${networkFenceClassName}`, peer),
    storage: { networkFenceClassName },
  }));
  if (byClass.length > 0) return { ok: true, fences: byClass };
  const secret = { name: annotation('secret-name'), namespace: annotation('secret-namespace') };
  const storage = {
    driver: annotation('driver'),
    parameters: { clusterID: annotation('clusterid') },
    ...(secret.name !== '' && { secret }),
  };
  return {
    ok: true,
    fences: [{ name: networkFenceName(cluster), work: fenceWorkName(cluster, peer), storage }],
  };
}
