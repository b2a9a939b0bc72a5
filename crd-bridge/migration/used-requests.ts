/**
 * Holds a migration that an apply has created again after it was used or withdrawn (M2.7). The record is a ConfigMap
 * without an owner, because it must outlive the migration.
 */
import { createHash } from 'node:crypto';
import { parseCancelAnnotation } from '../../api/core/cancel.js';
import { isGitOps } from '../../api/core/foreign-marks.js';
import { GROUP } from '../../api/core/group.js';
import { canonicalJson, isObject, parseJson } from '../../api/core/json.js';
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import { MIGRATION, MIGRATION_ANNOTATIONS, USED_REQUESTS_NAME } from '../../api/migration/names.js';
import { findMigrationCondition, readMigrationRunRecord } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { MIGRATION_STAGES } from '../../api/migration/stages.js';
import type { KubeClient } from '../../kube/client.js';
import { isAlreadyExists, isConflict } from '../../kube/error.js';
import type { KubeMeta, KubeObject } from '../../kube/object.js';
import { checkRequestFreshness } from '../task-flow/freshness.js';
import { unlessTerminating } from './result-map.js';
import { hasMigrationEnded, migrationObjectRef } from './state.js';

export interface UsedRequests {
  /** Whether the migration has used or withdrawn its request, and this process has not recorded that yet. */
  isUnrecorded(migration: Migration): boolean;
  record(migration: Migration): Promise<void>;
  /** Returns why a new migration must wait. If a new request time releases it, that is recorded. */
  findHold(migration: Migration): Promise<string | undefined>;
}

/** The newest migration that has used a request. */
interface RequestUse {
  uid: string;
  created: string;
  requestedAt?: string | undefined;
}

type ConfigMap = KubeObject & { data?: Record<string, string> };

/** Keeps the ConfigMap far below the size limit of an object. The oldest entries are dropped. */
const MAX_USED_REQUESTS = 2000;
const MAX_ATTEMPTS = 5;
const MAX_TIME_LENGTH = 40;

export function createUsedRequests(kube: KubeClient): UsedRequests {
  const recorded = new Set<string>();
  const record = async (migration: Migration): Promise<void> => {
    const { namespace, uid } = migrationObjectRef(migration);
    await unlessTerminating(kube, namespace, saveUse(kube, migration));
    recorded.add(uid);
  };
  return {
    isUnrecorded: (migration) => !recorded.has(migrationObjectRef(migration).uid) && isRequestUsed(migration),
    record,
    async findHold(migration) {
      const { namespace, name, uid } = migrationObjectRef(migration);
      const earlier = parseUse((await readUses(kube, namespace))?.data?.[requestKeyOf(migration)]);
      if (earlier === undefined || earlier.uid === uid) return undefined;
      // The cache drops the managed fields.
      const live = await kube.get({ ...MIGRATION, namespace, name });
      if (live !== undefined && !wasApplied(live.metadata)) return undefined;
      if (!isRenewed(migration, earlier, kube.now()))
        return `the same migration was created at ${earlier.created}, and has run or was cancelled; an apply has created it again; to run it again: kubectl annotate mcm ${name} -n ${namespace} --overwrite ${MIGRATION_ANNOTATIONS.requestedAt}=$(date -u +%FT%TZ)`;
      // Otherwise the request time would expire while the migration is queued.
      await record(migration);
      return undefined;
    },
  };
}

/** A migration that Validating has refused has changed nothing, so its manifest can be applied again after a fix. */
function isRequestUsed(migration: Migration): boolean {
  const { annotations, deletionTimestamp } = migration.metadata;
  const validated = findMigrationCondition(migration, MIGRATION_STAGES.Validating.type);
  const isWithdrawn = hasMigrationEnded(migration)
    ? validated?.reason === 'Cancelled'
    : deletionTimestamp !== undefined || parseCancelAnnotation(annotations) !== undefined;
  return isWithdrawn || (validated?.status === 'True' && readMigrationRunRecord(migration) !== undefined);
}

/** The same move under another name is a new request. A sync hook has another name each time, but the same prefix. */
function requestKeyOf({ metadata, spec }: Migration): string {
  const { name, generateName } = metadata as KubeMeta;
  // Global Hub's own CRD admits objects without a spec.
  const { from, to, includedManagedClusters = [], includedManagedClustersPlacementRef = '' } = { ...spec };
  const clusters = [...new Set(includedManagedClusters)].sort();
  const request = {
    name: generateName || name,
    from,
    to,
    clusters,
    placement: includedManagedClustersPlacementRef,
  };
  return createHash('sha256').update(canonicalJson(request)).digest('hex').slice(0, 32);
}

const wasApplied = (metadata: KubeMeta): boolean =>
  isGitOps(metadata) ||
  metadata.annotations?.['kubectl.kubernetes.io/last-applied-configuration'] !== undefined ||
  metadata.managedFields?.some(({ operation }) => operation === 'Apply') === true;

const useOf = ({ metadata }: Migration): RequestUse => ({
  uid: metadata.uid ?? '',
  created: metadata.creationTimestamp ?? '',
  requestedAt: metadata.annotations?.[MIGRATION_ANNOTATIONS.requestedAt]?.slice(0, MAX_TIME_LENGTH),
});

/** A time that the manifest already had for the earlier migration renews nothing, however recent it is. */
function isRenewed(migration: Migration, earlier: RequestUse, now: number): boolean {
  const { requestedAt = '' } = useOf(migration);
  return (
    requestedAt !== earlier.requestedAt &&
    Date.parse(requestedAt) >= Date.parse(earlier.created) &&
    checkRequestFreshness({ group: GROUP }, migration, now) === undefined
  );
}

/** Users can edit the ConfigMap, so an invalid entry counts as absent. */
function parseUse(text = ''): RequestUse | undefined {
  const value = parseJson(text);
  return isObject(value) && typeof value.created === 'string' ? (value as unknown as RequestUse) : undefined;
}

const readUses = (kube: KubeClient, namespace: string): Promise<ConfigMap | undefined> =>
  kube.get<ConfigMap>({ ...HUB_KINDS.configMap, namespace, name: USED_REQUESTS_NAME });

async function saveUse(kube: KubeClient, migration: Migration, attempt = 1): Promise<void> {
  const { namespace } = migrationObjectRef(migration);
  const [key, use] = [requestKeyOf(migration), useOf(migration)];
  const map = await readUses(kube, namespace);
  const known = parseUse(map?.data?.[key]);
  if (known !== undefined && (known.uid === use.uid || known.created > use.created)) return;
  const entries = Object.entries({ ...map?.data, [key]: JSON.stringify(use) })
    .map(([name, text]) => ({ name, text, created: parseUse(text)?.created ?? '' }))
    .sort((a, b) => b.created.localeCompare(a.created))
    .slice(0, MAX_USED_REQUESTS);
  try {
    await kube[map === undefined ? 'create' : 'replace']({
      ...HUB_KINDS.configMap,
      metadata: { ...map?.metadata, namespace, name: USED_REQUESTS_NAME },
      data: Object.fromEntries(entries.map(({ name, text }) => [name, text])),
    });
  } catch (error) {
    if (attempt === MAX_ATTEMPTS || !(isConflict(error) || isAlreadyExists(error))) throw error;
    await saveUse(kube, migration, attempt + 1);
  }
}
