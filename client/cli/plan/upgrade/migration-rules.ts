/** The new rules for hub migrations. The hubs are out of the CLI's reach, so only the stored migrations decide. */
import { isGitOps } from '../../../../api/core/foreign-marks.js';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { MIGRATION, MIGRATION_ANNOTATIONS } from '../../../../api/migration/names.js';
import { findOpenRepair } from '../../../../api/migration/requests.js';
import type { Migration } from '../../../../api/migration/schema.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isForbidden, isKindNotFound } from '../../../../kube/error.js';
import { listAll } from '../../core/list-all.js';
import type { AffectedObjects } from './new-rules.js';

const RULES: readonly (Omit<AffectedObjects, 'objects'> & { affects: (migration: Migration) => boolean })[] =
  [
    {
      id: 'migration-losses',
      step: `a migration that starts after the upgrade fails if the target lacks its clusters' ManifestWorks or KlusterletConfigs, if they use a proxy, or if the source runs Global Hub's agent; create them on the target, or set the annotation ${MIGRATION_ANNOTATIONS.accept}`,
      affects: ({ status }) => (status?.phase ?? 'Pending') === 'Pending',
    },
    {
      id: 'unfinished-migrations',
      step: `a migration with pending work can no longer be deleted; run "drover migration rollback" or "clean" first, or set the annotation ${ANNOTATIONS.forceDelete}=true`,
      affects: (migration) => findOpenRepair(migration) !== undefined,
    },
    {
      id: 'repeated-migrations',
      step: `a migration that Git creates again is now held; to run it again, rename it, or set the annotation ${MIGRATION_ANNOTATIONS.requestedAt} to the current time`,
      affects: ({ metadata }) => isGitOps(metadata),
    },
  ];

export const matchMigrationRules = (stored: readonly Migration[]): AffectedObjects[] =>
  RULES.flatMap(({ id, step, affects }) => {
    const objects = stored
      .filter(affects)
      .map(({ metadata: { namespace, name } }) => ({ kind: MIGRATION.kind, namespace, name }));
    return objects.length === 0 ? [] : [{ id, step, objects }];
  });

/** Migrations are optional, so a kind that is missing or that the user may not list fails no check. */
export async function findAffectedMigrations(kube: KubeClient): Promise<AffectedObjects[]> {
  const stored = await listAll<Migration>(kube, MIGRATION, undefined).catch((error: unknown) => {
    if (isKindNotFound(error) || isForbidden(error)) return [];
    throw error;
  });
  return matchMigrationRules(stored);
}
