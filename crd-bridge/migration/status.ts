/** Pure functions that project a run's updates into status. */
import {
  findMigrationCondition,
  buildRunRecordCondition,
  type MigrationRunRecord,
} from '../../api/migration/run-record.js';
import type { MigrationStatus } from '../../api/migration/schema.js';
import {
  formatFirstFive,
  isMigrationEndPhase,
  MIGRATION_PHASES,
  MIGRATION_STAGES,
  type MigrationStage,
} from '../../api/migration/stages.js';
import { LASTING_WARNINGS } from '../../api/migration/warnings.js';
import type { MigrationUpdate, MigrationStageState } from '../../workflows/migration/contract.js';
import { setCondition, type ConditionUpdate } from '../core/status/conditions.js';

type Status = MigrationStatus | undefined;

/** Sets conditions. A condition's timestamps change only when the condition does. */
export function withMigrationConditions(
  status: Status,
  updates: readonly ConditionUpdate[],
  now: string,
): MigrationStatus {
  let conditions = status?.conditions ?? [];
  for (const update of updates) {
    const known = conditions.find(({ type }) => type === update.type);
    if (known?.status === update.status && known.reason === update.reason && known.message === update.message)
      continue;
    conditions = setCondition(conditions, update, now).map((condition) =>
      condition.type === update.type ? { ...condition, lastUpdateTime: now } : condition,
    );
  }
  return { phase: 'Pending', ...status, conditions };
}

export function buildStageCondition(
  stage: MigrationStage,
  { reason, message }: MigrationStageState,
): ConditionUpdate {
  const { type, done } = MIGRATION_STAGES[stage];
  return reason === 'Done'
    ? { type, status: 'True', reason: done, message }
    : { type, status: 'False', reason, message };
}

/** The Progressing condition when nothing is blocking the run. */
export const PROGRESSING_CONDITION: ConditionUpdate = {
  type: 'Progressing',
  status: 'True',
  reason: 'Running',
  message: 'the run is in progress',
};

export function buildEpochStartStatus(
  status: Status,
  record: MigrationRunRecord,
  now: string,
): MigrationStatus {
  const stages: MigrationStage[] =
    record.operation === 'Rollback'
      ? ['Rollbacking', 'Cleaning']
      : [record.operation === 'Clean' ? 'Cleaning' : 'Validating'];
  const running = { reason: 'Running', message: 'the migration has not ended yet' };
  const updates: ConditionUpdate[] = [
    buildStageCondition('Pending', { reason: 'Done', message: 'the migration has started' }),
    buildRunRecordCondition(record),
    PROGRESSING_CONDITION,
    { type: 'Finished', status: 'False', ...running },
    ...(record.epoch === 1 ? [{ type: 'Succeeded', status: 'Unknown' as const, ...running }] : []),
    ...stages.map((stage) => buildStageCondition(stage, { reason: 'Waiting', message: 'not started yet' })),
  ];
  return { ...withMigrationConditions(status, updates, now), phase: stages[0] };
}

/**
 * Merges an update into status. Returns undefined for a stale update: within an epoch, phases only advance and an end
 * phase is final.
 */
export function mergeMigrationStatus(
  status: Status,
  update: Pick<MigrationUpdate, 'phase' | 'stages'> & Partial<Pick<MigrationUpdate, 'warnings'>>,
  now: string,
): MigrationStatus | undefined {
  const { phase, warnings = [] } = update;
  if (
    isMigrationEndPhase(status?.phase) ||
    MIGRATION_PHASES.indexOf(phase) < MIGRATION_PHASES.indexOf(status?.phase ?? 'Pending')
  )
    return undefined;
  const stages = Object.entries(update.stages).map(([stage, state]) =>
    buildStageCondition(stage as MigrationStage, state),
  );
  const hasStageEnded = ({ type }: ConditionUpdate): boolean =>
    (findMigrationCondition({ status }, type)?.reason ?? 'Waiting') !== 'Waiting';
  const next = {
    ...withMigrationConditions(
      status,
      [
        ...stages.filter((stage) => stage.reason !== 'Waiting' || !hasStageEnded(stage)),
        ...buildWarningConditions(warnings),
        ...buildCauseConditions(status, Object.values(update.stages)),
      ],
      now,
    ),
    phase,
  };
  return withMigrationConditions(
    next,
    isMigrationEndPhase(phase) ? buildFinalConditions(next) : [PROGRESSING_CONDITION],
    now,
  );
}

const buildWarningConditions = (warnings: MigrationUpdate['warnings']): ConditionUpdate[] =>
  LASTING_WARNINGS.flatMap(({ type, reason }): ConditionUpdate[] => {
    const messages = new Set(warnings.filter((one) => one.reason === reason).map(({ message }) => message));
    return messages.size === 0
      ? []
      : [{ type, status: 'False', reason, message: formatFirstFive([...messages], '; ') }];
  });

const listStageConditions = (status: Status): ConditionUpdate[] =>
  Object.values(MIGRATION_STAGES).flatMap(({ type }) => findMigrationCondition({ status }, type) ?? []);

const hasFailed = ({ status, reason }: ConditionUpdate): boolean =>
  status === 'False' && reason !== 'Waiting';

function buildCauseConditions(status: Status, states: readonly MigrationStageState[]): ConditionUpdate[] {
  const { cause: reason, message = '' } = states.find(({ cause }) => cause !== undefined) ?? {};
  if (reason === 'CannotSend') return [{ type: 'SendBlocked', status: 'True', reason, message }];
  const updates: ConditionUpdate[] = [];
  if (findMigrationCondition({ status }, 'SendBlocked') !== undefined)
    updates.push({ type: 'SendBlocked', status: 'False', reason: 'NotBlocked', message: '' });
  // After a stage has failed, status shows how far the run got.
  if (reason !== undefined && !listStageConditions(status).some(hasFailed))
    updates.push({ type: 'Interrupted', status: 'True', reason, message });
  return updates;
}

/** The first failed stage supplies the reason why the migration failed. */
function buildFinalConditions(status: MigrationStatus): ConditionUpdate[] {
  const stages = listStageConditions(status);
  const failed = stages.find(hasFailed);
  const isCompleted = status.phase === 'Completed';
  const { reason, message } = isCompleted
    ? { reason: 'Completed', message: 'all clusters have been migrated' }
    : (failed ??
      findMigrationCondition({ status }, 'Succeeded') ?? {
        reason: 'Error',
        message: 'the migration has failed',
      });
  const finished = { reason: status.phase ?? 'Failed', message: 'the migration has ended' };
  const unreached = stages.filter(
    ({ type, reason: stageReason }) => stageReason === 'Waiting' && type === MIGRATION_STAGES.Cleaning.type,
  );
  return [
    ...unreached.map(() =>
      buildStageCondition('Cleaning', { reason: 'Error', message: 'the run ended before Cleaning' }),
    ),
    { type: 'Succeeded', status: isCompleted ? 'True' : 'False', reason, message },
    { type: 'Finished', status: 'True', ...finished },
    { type: 'Progressing', status: 'False', ...finished },
  ];
}
