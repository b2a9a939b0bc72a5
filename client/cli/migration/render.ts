import { printable } from '../../../api/core/text.js';
import type { ViewModel } from '../../../api/core/view/model.js';
import type { Migration } from '../../../api/migration/schema.js';
import {
  formatFirstFive,
  clusterNamesWhere,
  CLUSTER_OUTCOMES,
  type ClusterResults,
  type ClusterOutcome,
} from '../../../api/migration/stages.js';
import { buildMigrationView } from '../../../api/migration/view-model.js';
import { findLastingWarning } from '../../../api/migration/warnings.js';
import type { Field } from '../core/render/fields.js';
import { renderTextTable } from '../core/render/table.js';

/** Renders a table of untrusted text, made safe for the terminal. */
export const safeTable = (
  header: readonly string[],
  rows: readonly (readonly (string | undefined)[])[],
): string[] =>
  renderTextTable(
    header,
    rows.map((row) => row.map((cell = '') => printable(cell))),
  );

/** Lists the stages that have started, plus anything that is blocking the run. */
export function summarizeMigrationStages(
  migration: Migration,
): { stage: string; state: string; message?: string }[] {
  const { steps, problems } = buildMigrationView(migration);
  return [
    ...steps
      .filter(({ message }) => message !== undefined)
      .map(({ id, tone, reason = tone === 'success' ? 'Done' : 'Waiting', message }) => ({
        stage: id,
        state: reason,
        message,
      })),
    ...problems
      .filter(({ step, reason }) => step === undefined && findLastingWarning(reason) === undefined)
      .map(({ reason = '', message }) => ({ stage: 'Held', state: reason, message })),
  ];
}

/** Groups clusters by result. */
export const clusterResultFields = (results: ClusterResults): Field[] =>
  CLUSTER_OUTCOMES.map((result) => [
    result,
    printable(formatFirstFive(clusterNamesWhere(results, (one) => one.result === result))),
  ]);

export const renderClusterResults = (results: ClusterResults): string[] =>
  safeTable(
    ['CLUSTER', 'RESULT', 'STAGE', 'REASON', 'MESSAGE'],
    Object.entries(results).map(([name, { result, stage, reason, message }]) => [
      name,
      result,
      stage,
      reason,
      message,
    ]),
  );

export function describeClusterLocations({ tables = [] }: ViewModel): string[] {
  const { rows = [], note = [] } = tables.find(({ id }) => id === 'clusters') ?? {};
  const labels: Record<ClusterOutcome, string> = {
    Pending: 'In progress',
    Migrated: 'Moved to the target',
    CleanupPending: 'On the target, cleanup pending',
    RolledBack: 'Safely back on the source',
    RollbackPending: 'Return not confirmed, or a copy remains',
    Deleted: 'Deleted on both hubs',
    Untouched: 'Not changed',
  };
  return CLUSTER_OUTCOMES.flatMap((result) => {
    const names = rows.flatMap(({ cells: [name = '', outcome] }) => (outcome === result ? name : []));
    return names.length === 0 ? [] : [`${labels[result]}: ${formatFirstFive(names)}`];
  }).concat(note);
}
