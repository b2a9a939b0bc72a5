/** Reads the objects that make up a backup. */
import { API_VERSION, LABELS, PRIOR_STATE_TYPE } from '../../../../api/core/group.js';
import type { KindDescriptor } from '../../../../api/core/kind-descriptor.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { CLAIM_CONFIG_MAP } from '../../../../kube/claim-tokens.js';
import type { KubeClient, KubeList, ListOptions } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import { listPages } from '../../../../kube/pages.js';
import { withoutManagedFields } from '../../core/output.js';
import { BACKUP_CATEGORIES } from './manifest.js';
import type { BackupManifest } from './manifest.js';
import { readReportKeys } from './report-keys.js';

/** The objects of one archive entry. */
export interface BackupChunk {
  sort: string;
  objects: KubeObject[];
}

/**
 * Reads all objects to back up, page by page. Kinds are read in reverse order, executions before plans, so that a plan
 * is never older than its executions: its history may list too many runs, but never too few. Objects that executions
 * refer to are read last.
 *
 * @param options.namespace the installation namespace, from which the claim ConfigMap is read
 * @param options.withSecrets whether to read prior state and the report keys; the keyring is read elsewhere
 * @throws KubeError, with code 403 if a read permission is missing
 */
export async function* collectBackupObjects(
  kube: KubeClient,
  options: { kinds: readonly KindDescriptor[]; namespace: string; withSecrets: boolean },
): AsyncGenerator<BackupChunk> {
  for (const { group, version, kind, plural } of [...options.kinds].reverse())
    yield* listChunks(kube, plural, { apiVersion: `${group}/${version}`, kind });
  const revisions = { apiVersion: 'apps/v1', kind: 'ControllerRevision' };
  yield* listChunks(kube, BACKUP_CATEGORIES.snapshots, revisions, { labelSelector: LABELS.snapshot });
  const claim = await kube.get<KubeObject>({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    namespace: options.namespace,
    name: CLAIM_CONFIG_MAP,
  });
  if (claim !== undefined) yield { sort: BACKUP_CATEGORIES.claim, objects: [withoutManagedFields(claim)] };
  if (!options.withSecrets) return;
  const reportKeys = await readReportKeys(kube, options.namespace);
  if (reportKeys.length > 0) yield { sort: BACKUP_CATEGORIES.reportKeys, objects: reportKeys };
  const secrets = { apiVersion: 'v1', kind: 'Secret' };
  yield* listChunks(kube, BACKUP_CATEGORIES.priorState, secrets, {
    fieldSelector: `type=${PRIOR_STATE_TYPE}`,
  });
}

async function* listChunks(
  kube: KubeClient,
  category: string,
  type: { apiVersion: string; kind: string },
  selection: Pick<ListOptions, 'labelSelector' | 'fieldSelector'> = {},
): AsyncGenerator<BackupChunk> {
  const pages: AsyncGenerator<KubeList<KubeObject>> = listPages(kube, type, selection);
  for await (const { items } of pages) {
    // Terminating objects must not come back in a restore.
    const objects = items
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map((item) => withoutManagedFields({ ...type, ...item }));
    if (objects.length > 0) yield { sort: category, objects };
  }
}

/** Information about the runs in a backup, for its manifest. */
export interface BackupRunSummary {
  live: BackupManifest['live'];
  namespaceIds: Set<string>;
  /** The Temporal namespace in the most recently read status. */
  namespace: string | undefined;
}

/** Adds the executions in a chunk to the summary. */
export function recordBackupRuns(seen: BackupRunSummary, { objects }: BackupChunk): void {
  for (const object of objects) {
    if (object.apiVersion !== API_VERSION || object.kind !== 'DRPlanExecution') continue;
    const { metadata, status } = object as unknown as DRPlanExecution;
    const { namespaceId, namespace, workflowId = null } = status?.temporal ?? {};
    if (namespaceId !== undefined) seen.namespaceIds.add(namespaceId);
    seen.namespace = namespace ?? seen.namespace;
    if (isTerminalExecution(status?.phase)) continue;
    const execution = `${metadata.namespace ?? ''}/${metadata.name}`;
    seen.live.push({ execution, phase: status?.phase ?? 'Pending', workflowId });
  }
}

/** Returns the Drover CRDs that are installed in a cluster, with their served versions. */
export async function readInstalledCrdVersions(
  kube: KubeClient,
  kinds: readonly KindDescriptor[],
): Promise<BackupManifest['definitions']> {
  const found = await Promise.all(
    kinds.map(({ plural, group }) =>
      kube.get<KubeObject & { spec?: { versions?: { name: string; served: boolean }[] } }>({
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        name: `${plural}.${group}`,
      }),
    ),
  );
  return found.flatMap((definition) =>
    definition === undefined
      ? []
      : [
          {
            name: definition.metadata.name,
            versions: (definition.spec?.versions ?? [])
              .filter(({ served }) => served)
              .map(({ name }) => name),
          },
        ],
  );
}
