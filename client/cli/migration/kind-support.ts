import { printable } from '../../../api/core/text.js';
import { toFacts } from '../../../api/core/view/model.js';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { GLOBAL_HUB_NAMESPACE, MIGRATION_ANNOTATIONS } from '../../../api/migration/names.js';
import type { Migration } from '../../../api/migration/schema.js';
import type { ClusterResults } from '../../../api/migration/stages.js';
import { defineKindSupport, type Subject } from '../core/kind-support.js';
import { withoutManagedFields } from '../core/output.js';
import { age } from '../core/render/time.js';
import { explainMigration } from '../../../api/migration/explain.js';
import { buildMissingMigrationCrdError, openGlobalHub } from './global-hub.js';
import { describeClusterLocations } from './render.js';

const readResults = async ({ context, object }: Subject<Migration>): Promise<ClusterResults> =>
  (await openGlobalHub(context)).results(object.metadata.name);

export const MIGRATION_SUPPORT = defineKindSupport<Migration>({
  defaultNamespace: GLOBAL_HUB_NAMESPACE,
  explainMissingCrd: buildMissingMigrationCrdError,
  table: {
    header: ['NAME', 'FROM', 'TO', 'CLUSTERS', 'PHASE', 'AGE'],
    row: ({ metadata, spec, status }, { now }) =>
      [
        metadata.name,
        spec.from,
        spec.to,
        spec.includedManagedClustersPlacementRef || String(new Set(spec.includedManagedClusters).size),
        status?.phase ?? 'Pending',
        age(metadata.creationTimestamp, now),
      ].map((cell) => printable(cell)),
  },
  async loadViewOptions({ cluster: { kube, namespace }, object: { metadata } }) {
    const key = { ...HUB_KINDS.configMap, namespace, name: metadata.name };
    return { results: (await kube.get<{ data?: Record<string, string> }>(key))?.data };
  },
  loadDetails: ({ object: { metadata } }) =>
    Promise.resolve({
      facts: toFacts({ Workflow: metadata.annotations?.[MIGRATION_ANNOTATIONS.workflowId] }),
    }),
  suggest: ({ object }, view) => ({
    commands: [],
    notes: [...describeClusterLocations(view), ...explainMigration(object).map(({ next }) => next)],
  }),
  async watch({ context, object }, { output }) {
    const { followMigration, migrationExitCode } = await import('./work/watch.js');
    const watched = { hub: await openGlobalHub(context), name: object.metadata.name };
    return migrationExitCode(await followMigration(context, watched, { output }));
  },
  groupOutput: {
    describe: async (subject) => ({
      migration: withoutManagedFields(subject.object),
      clusters: await readResults(subject),
    }),
    explain: ({ object }) => Promise.resolve(explainMigration(object)),
  },
});
