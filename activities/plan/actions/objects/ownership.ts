/** Parses field ownership conflicts reported by server-side apply. */
import { FIELD_MANAGER, LABELS } from '../../../../api/core/group.js';
import { groupBy } from '../../../../api/core/group-by.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import { KubeError } from '../../../../kube/error.js';
import { MARK_ANNOTATIONS } from '../../objects/marks.js';

/** A field owned by another manager. */
export interface OwnershipConflict {
  manager: string;
  field: string;
}

/** Extracts the conflicts from a server-side apply error. Returns undefined for any other error. */
export function ownershipConflicts(error: unknown): OwnershipConflict[] | undefined {
  if (!(error instanceof KubeError) || error.code !== 409) return undefined;
  const causes = (error.details?.causes ?? []).filter((cause) => cause.reason === 'FieldManagerConflict');
  if (causes.length === 0) return undefined;
  return causes.map((cause) => ({
    manager: /conflict with "([^"]*)"/.exec(cause.message ?? '')?.[1] ?? 'unknown',
    field: (cause.field ?? '').replace(/^\./, ''),
  }));
}

/** Fields that every action writes with its own values. */
const MARKS: ReadonlySet<string> = new Set([
  ...[LABELS.execution, LABELS.action, LABELS.subscription].map((label) => `metadata.labels.${label}`),
  ...MARK_ANNOTATIONS.map((annotation) => `metadata.annotations.${annotation}`),
]);

/**
 * Keeps the conflicts with any manager other than this action, including other Drover actions. Ignores the manager
 * `drover`, which older releases used for applies and which undos use. Also ignores marks, which belong to the last
 * writer.
 */
export const conflictsWithOtherManagers = (
  conflicts: readonly OwnershipConflict[],
  own: string,
): OwnershipConflict[] =>
  conflicts.filter(({ manager, field }) => manager !== FIELD_MANAGER && manager !== own && !MARKS.has(field));

/** Maximum number of fields listed per manager. */
const NAMED_FIELDS = 8;

/** Formats conflicts for a message, grouped by manager. */
export function describeConflicts(conflicts: readonly OwnershipConflict[]): string {
  return [...groupBy(conflicts, ({ manager }) => manager)]
    .map(([manager, owned]) => {
      const fields = owned.map(({ field }) => field);
      return `"${manager}" owns ${formatTruncatedList(fields, NAMED_FIELDS)}`;
    })
    .join('; ');
}
