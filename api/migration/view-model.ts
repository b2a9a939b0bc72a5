/** The view model of a ManagedClusterMigration (O10.7). This pure function loads no schema. */
import { ANNOTATIONS } from '../core/group.js';
import { toFacts } from '../core/view/model.js';
import type { Tone, ViewModel, ViewOperation, ViewProblem, ViewTable } from '../core/view/model.js';
import { failuresFirst, toAnnotationWrites, toPermission } from '../core/view/parts.js';
import { explainMigration } from './explain.js';
import { MIGRATION_ANNOTATIONS, MIGRATION_NAME } from './names.js';
import { areResultsDamaged, parseClusterResults } from './results.js';
import { findMigrationCondition } from './run-record.js';
import type { Migration } from './schema.js';
import { CLUSTER_OUTCOMES, clusterNamesWhere, formatFirstFive, isMigrationEndPhase } from './stages.js';
import type { ClusterOutcome, ClusterResults } from './stages.js';
import { listMigrationSteps, stageOfCondition } from './view-steps.js';
import { describeOpenRequest, canCancel, listRepairWaits } from './waits.js';
import { findLastingWarning } from './warnings.js';

export interface MigrationViewOptions {
  /** The data of the migration's result ConfigMap (M1.7). */
  results?: Record<string, string> | undefined;
}

const NOT_PICKED_UP =
  "no bridge has picked it up; check the bridge's --systems and --migration-namespaces, and the migration's Events";

export function buildMigrationView(migration: Migration, options: MigrationViewOptions = {}): ViewModel {
  const { metadata, spec, status } = migration;
  const phase = status?.phase ?? 'Pending';
  const results = parseClusterResults(options.results);
  const waits = listRepairWaits(migration, results);
  const problems = listMigrationProblems(migration);
  const steps = listMigrationSteps(migration);
  const { reason, message } = isMigrationEndPhase(phase)
    ? (findMigrationCondition(migration, 'Succeeded') ?? {})
    : (steps.find(({ id }) => id === phase) ?? {});
  return {
    phase,
    tone: waits.length > 0 ? 'waiting' : toneOfMigration(phase, problems),
    reason,
    message: status === undefined ? NOT_PICKED_UP : message,
    steps,
    waits,
    problems,
    operations: [
      ...waits.flatMap(({ requests }) => requests),
      ...(canCancel(migration) ? (['cancel'] as const) : []),
    ].map((id) => toOperation(migration, id)),
    audit: [],
    // Global Hub's own CRD admits objects without a spec.
    facts: toFacts({
      From: spec?.from,
      To: spec?.to,
      Clusters: countOutcomes(results) || formatFirstFive(spec?.includedManagedClusters ?? []),
      Placement: spec?.includedManagedClustersPlacementRef,
      'Requested by': metadata.annotations?.[ANNOTATIONS.requestedBy],
      Accepts: metadata.annotations?.[MIGRATION_ANNOTATIONS.accept],
      'Open requests': describeOpenRequest(migration),
    }),
    links: [],
    tables: [buildClustersTable(options.results, results)],
  };
}

function toneOfMigration(phase: string, problems: readonly ViewProblem[]): Tone {
  if (phase === 'Failed') return 'failure';
  if (problems.length > 0) return 'warning';
  return phase === 'Completed' ? 'success' : phase === 'Pending' ? 'idle' : 'running';
}

const listMigrationProblems = (migration: Migration): ViewProblem[] =>
  failuresFirst(
    explainMigration(migration)
      .filter(({ reason }) => reason !== 'Waiting')
      .map(({ condition, reason, message, next }) => {
        const step = stageOfCondition(condition);
        const { lastUpdateTime, lastTransitionTime } = findMigrationCondition(migration, condition) ?? {};
        const isFailure = step !== undefined && step !== 'Cleaning' && reason !== 'Cancelled';
        const otherSubject = findLastingWarning(reason)?.subject ?? 'The migration is not progressing';
        return {
          subject: step === undefined ? otherSubject : `Stage ${step} did not complete`,
          step,
          tone: isFailure ? 'failure' : 'warning',
          reason,
          message: `${message.replace(/\.?$/, '.')} ${next}`.trim(),
          since: lastUpdateTime ?? lastTransitionTime,
        };
      }),
  );

const TEXTS = {
  cancel: {
    label: 'Cancel',
    description:
      'The current stage fails. Clusters that have reached the target stay there, and the others are rolled back.',
  },
  rollback: {
    label: 'Roll back',
    description:
      'Clusters that have not reached the target return to the source, and the others are cleaned up.',
  },
  clean: {
    label: 'Clean up',
    description: 'What the migration left on both hubs for the moved clusters is removed.',
  },
} as const;

const toOperation = ({ metadata }: Migration, id: keyof typeof TEXTS): ViewOperation => ({
  id,
  ...TEXTS[id],
  permissions: [toPermission(MIGRATION_NAME, metadata.name, 'patch')],
  inputs: [],
  isDangerous: true,
  ...(id === 'cancel'
    ? toAnnotationWrites(ANNOTATIONS.cancel, 'true')
    : toAnnotationWrites(MIGRATION_ANNOTATIONS.request, id)),
});

const countOutcomes = (results: ClusterResults): string =>
  CLUSTER_OUTCOMES.flatMap((outcome) => {
    const { length } = clusterNamesWhere(results, ({ result }) => result === outcome);
    return length === 0 ? [] : `${length} ${outcome}`;
  }).join(', ');

const OUTCOME_TONES: Record<ClusterOutcome, Tone> = {
  RollbackPending: 'failure',
  CleanupPending: 'warning',
  RolledBack: 'warning',
  Deleted: 'warning',
  Pending: 'running',
  Untouched: 'idle',
  Migrated: 'success',
};
const MOST_URGENT_FIRST = Object.keys(OUTCOME_TONES);

function buildClustersTable(data: MigrationViewOptions['results'], results: ClusterResults): ViewTable {
  const rows = Object.entries(results)
    .sort(([, a], [, b]) => MOST_URGENT_FIRST.indexOf(a.result) - MOST_URGENT_FIRST.indexOf(b.result))
    .map(([name, { result, stage = '', reason = '', message = '' }]) => ({
      // Users can edit the ConfigMap, so a field may be anything.
      cells: [name, result, stage, reason, message].map(String),
      tone: OUTCOME_TONES[result],
    }));
  const damaged = areResultsDamaged(data)
    ? 'The result ConfigMap is damaged, so some results are missing.'
    : undefined;
  return {
    id: 'clusters',
    title: 'Clusters',
    columns: ['Cluster', 'Result', 'Stage', 'Reason', 'Message'],
    rows,
    note:
      data === undefined
        ? 'The ConfigMap with the name of the migration holds the results. It does not exist yet, or could not be read.'
        : damaged,
  };
}
