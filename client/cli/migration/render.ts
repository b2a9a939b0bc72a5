import { ANNOTATIONS } from '../../../api/core/group.js';
import { printable } from '../../../api/core/text.js';
import { MIGRATION_ANNOTATIONS } from '../../../api/migration/names.js';
import { findMigrationCondition } from '../../../api/migration/run-record.js';
import type { Migration } from '../../../api/migration/schema.js';
import {
  formatFirstFive,
  isMigrationEndPhase,
  clusterNamesWhere,
  CLUSTER_OUTCOMES,
  MIGRATION_STAGES,
  type ClusterResults,
  type ClusterOutcome,
} from '../../../api/migration/stages.js';
import { fieldLines, type Field } from '../core/render/fields.js';
import type { Style } from '../core/render/style.js';
import { renderTextTable } from '../core/render/table.js';
import { age } from '../core/render/time.js';
import { explainMigration } from '../../../api/migration/explain.js';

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
): { stage: string; state: string; time: string; message: string }[] {
  const hasEnded = isMigrationEndPhase(migration.status?.phase);
  return Object.entries({ ...MIGRATION_STAGES, Held: { type: 'Progressing' } }).flatMap(
    ([stage, { type }]) => {
      const condition = findMigrationCondition(migration, type);
      if (condition === undefined || (stage === 'Held' && (hasEnded || condition.status === 'True')))
        return [];
      const { status, reason, message, lastTransitionTime, lastUpdateTime = lastTransitionTime } = condition;
      return [
        {
          stage,
          state: status === 'True' ? 'Done' : reason,
          time: reason === 'Waiting' ? lastTransitionTime : lastUpdateTime,
          message,
        },
      ];
    },
  );
}

/** Groups clusters by result. */
export const clusterResultFields = (results: ClusterResults): Field[] =>
  CLUSTER_OUTCOMES.map((result) => [
    result,
    printable(formatFirstFive(clusterNamesWhere(results, (one) => one.result === result))),
  ]);

export function renderMigrationDetails(
  migration: Migration,
  results: ClusterResults,
  { style, now }: { style: Style; now: number },
): string[] {
  const { metadata, spec, status } = migration;
  const fields: Field[] = [
    ['Migration', `${metadata.namespace}/${metadata.name}`],
    ['Hubs', `${spec.from} to ${spec.to}`],
    ['Phase', status?.phase ?? 'Pending'],
    ['Requested by', metadata.annotations?.[ANNOTATIONS.requestedBy]],
    ['Workflow', metadata.annotations?.[MIGRATION_ANNOTATIONS.workflowId]],
    ...clusterResultFields(results),
  ];
  return [
    ...fieldLines(
      fields.map(([name, value = '']) => [name, printable(value)]),
      style,
    ),
    '',
    ...safeTable(
      ['STAGE', 'STATE', 'SINCE', 'MESSAGE'],
      summarizeMigrationStages(migration).map(({ stage, state, time, message }) => [
        stage,
        state,
        `${time.slice(11, 19)} (${age(time, now)})`,
        message,
      ]),
    ),
  ];
}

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

function renderClusterLocations(results: ClusterResults): string[] {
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
    const names = clusterNamesWhere(results, (one) => one.result === result);
    return names.length === 0 ? [] : [printable(`  ${labels[result]}: ${formatFirstFive(names)}`)];
  });
}

/** Renders what happened, where the clusters are, and what to do next. */
export function renderMigrationExplanation(migration: Migration, results: ClusterResults): string[] {
  if (migration.status === undefined)
    return [
      `No bridge has picked up migration ${migration.metadata.name}. Check the bridge's --systems and --migration-namespaces, and the migration's Events.`,
    ];
  const lines = explainMigration(migration).flatMap(({ condition, reason, message, next }) => [
    '',
    printable(`${condition}, ${reason}: ${message}`),
    `  ${next}`,
  ]);
  return [
    `Migration ${migration.metadata.name} is ${migration.status.phase}.`,
    ...renderClusterLocations(results),
    ...(lines.length > 0 ? lines : ['No action is needed.']),
  ];
}
