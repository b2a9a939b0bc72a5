import { ANNOTATIONS } from '../../../api/core/group.js';
import { printable } from '../../../api/core/text.js';
import { MIGRATION_ANNOTATIONS } from '../../../api/migration/names.js';
import { conditionOf } from '../../../api/migration/run-record.js';
import type { Migration } from '../../../api/migration/schema.js';
import {
  firstFive,
  isEndPhase,
  namesWhere,
  RESULTS,
  STAGES,
  type ClusterResults,
  type Result,
} from '../../../api/migration/stages.js';
import { fieldLines, type Field } from '../core/render/fields.js';
import type { Style } from '../core/render/style.js';
import { table } from '../core/render/table.js';
import { age } from '../core/render/time.js';
import { explain } from './explain.js';

/** Renders a table of untrusted text, made safe for the terminal. */
export const safeTable = (
  header: readonly string[],
  rows: readonly (readonly (string | undefined)[])[],
): string[] =>
  table(
    header,
    rows.map((row) => row.map((cell = '') => printable(cell))),
  );

/** Lists the stages that have started, plus anything that is blocking the run. */
export function stagesOf(
  migration: Migration,
): { stage: string; state: string; time: string; message: string }[] {
  const hasEnded = isEndPhase(migration.status?.phase);
  return Object.entries({ ...STAGES, Held: { type: 'Progressing' } }).flatMap(([stage, { type }]) => {
    const condition = conditionOf(migration, type);
    if (condition === undefined || (stage === 'Held' && (hasEnded || condition.status === 'True'))) return [];
    const { status, reason, message, lastTransitionTime, lastUpdateTime = lastTransitionTime } = condition;
    return [
      {
        stage,
        state: status === 'True' ? 'Done' : reason,
        time: reason === 'Waiting' ? lastTransitionTime : lastUpdateTime,
        message,
      },
    ];
  });
}

/** Groups clusters by result. */
export const resultFields = (results: ClusterResults): Field[] =>
  RESULTS.map((result) => [
    result,
    printable(firstFive(namesWhere(results, (one) => one.result === result))),
  ]);

export function describeLines(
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
    ...resultFields(results),
  ];
  return [
    ...fieldLines(
      fields.map(([name, value = '']) => [name, printable(value)]),
      style,
    ),
    '',
    ...safeTable(
      ['STAGE', 'STATE', 'SINCE', 'MESSAGE'],
      stagesOf(migration).map(({ stage, state, time, message }) => [
        stage,
        state,
        `${time.slice(11, 19)} (${age(time, now)})`,
        message,
      ]),
    ),
  ];
}

export const clusterLines = (results: ClusterResults): string[] =>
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

function whereaboutLines(results: ClusterResults): string[] {
  const words: Record<Result, string> = {
    Pending: 'In progress',
    Migrated: 'Moved to the target',
    CleanupPending: 'On the target, cleanup pending',
    RolledBack: 'Safely back on the source',
    RollbackPending: 'Return not confirmed, or a copy remains',
    Deleted: 'Deleted on both hubs',
    Untouched: 'Not changed',
  };
  return RESULTS.flatMap((result) => {
    const names = namesWhere(results, (one) => one.result === result);
    return names.length === 0 ? [] : [printable(`  ${words[result]}: ${firstFive(names)}`)];
  });
}

/** Renders what happened, where the clusters are, and what to do next. */
export function explainLines(migration: Migration, results: ClusterResults): string[] {
  if (migration.status === undefined)
    return [
      "No bridge has picked up this migration. Check the bridge's --systems and --migration-namespaces, and the migration's Events.",
    ];
  const lines = explain(migration).flatMap(({ condition, reason, message, next }) => [
    '',
    printable(`${condition}, ${reason}: ${message}`),
    `  ${next}`,
  ]);
  return [
    `The migration is ${migration.status.phase}.`,
    ...whereaboutLines(results),
    ...(lines.length > 0 ? lines : ['No action is needed.']),
  ];
}
