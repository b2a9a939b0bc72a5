/** The ConfigMap with the result of each cluster (M1.7). */
import { canonicalJson } from '../../api/core/json.js';
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import { MIGRATION } from '../../api/migration/names.js';
import { parseClusterResults, mergeClusterResults } from '../../api/migration/results.js';
import type { Migration } from '../../api/migration/schema.js';
import type { ClusterResults } from '../../api/migration/stages.js';
import type { KubeClient } from '../../kube/client.js';
import { isForbidden } from '../../kube/error.js';
import { isNamespaceTerminating } from '../../kube/namespace.js';
import type { KubeObject } from '../../kube/object.js';
import { migrationObjectRef } from './state.js';

type ConfigMap = KubeObject & { data?: Record<string, string> };

/**
 * `isForeign` means that no migration owns the ConfigMap. One left by a deleted migration with the same name is
 * replaced.
 */
async function findResultMap(
  kube: KubeClient,
  migration: Migration,
): Promise<{ map?: ConfigMap; data?: ConfigMap['data']; isForeign: boolean }> {
  const { namespace, name, uid } = migrationObjectRef(migration);
  const map = await unlessTerminating(
    kube,
    namespace,
    kube.get<ConfigMap>({ ...HUB_KINDS.configMap, namespace, name }),
  );
  const owner = map?.metadata.ownerReferences?.find(({ kind }) => kind === MIGRATION.kind);
  return {
    map,
    data: owner?.uid === uid ? map?.data : undefined,
    isForeign: map !== undefined && owner === undefined,
  };
}

/** Whether an unrelated ConfigMap already has the migration's name. */
export const isResultNameTaken = async (kube: KubeClient, migration: Migration): Promise<boolean> =>
  (await findResultMap(kube, migration)).isForeign;

export const loadClusterResults = async (kube: KubeClient, migration: Migration): Promise<ClusterResults> =>
  parseClusterResults((await findResultMap(kube, migration)).data);

/** Adds results. */
export async function saveClusterResults(
  kube: KubeClient,
  migration: Migration,
  results: ClusterResults,
): Promise<void> {
  const { namespace, name, uid } = migrationObjectRef(migration);
  const { map, data: known, isForeign } = await findResultMap(kube, migration);
  const data = mergeClusterResults(known, results);
  if (isForeign || canonicalJson(data) === canonicalJson(known)) return;
  const metadata = { ...map?.metadata, namespace, name, ownerReferences: [{ ...MIGRATION, name, uid }] };
  const write = kube[map === undefined ? 'create' : 'replace']({ ...HUB_KINDS.configMap, metadata, data });
  await unlessTerminating(kube, namespace, write);
}

/**
 * A terminating namespace loses the ConfigMap and the RoleBinding that grants access to it, and rejects a new one. That
 * is ignored, because the run must still be able to roll back and end (M6.2).
 */
export async function unlessTerminating<T>(
  kube: KubeClient,
  name: string,
  request: Promise<T>,
): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (isForbidden(error) && (await isNamespaceTerminating(kube, name))) return undefined;
    throw error;
  }
}
