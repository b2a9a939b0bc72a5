/** Pure functions that project a run's updates into status. */
import { conditionOf, recordCondition, type RunRecord } from '../../api/migration/run-record.js';
import type { MigrationStatus } from '../../api/migration/schema.js';
import { isEndPhase, PHASES, STAGES, type Stage } from '../../api/migration/stages.js';
import type { MigrationUpdate, StageState } from '../../workflows/migration/contract.js';
import { setCondition, type ConditionUpdate } from '../core/conditions.js';

type Status = MigrationStatus | undefined;

/** Sets conditions. A condition's timestamps change only when the condition does. */
export function withConditions(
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

export function stageCondition(stage: Stage, { reason, message }: StageState): ConditionUpdate {
  const { type, done } = STAGES[stage];
  return reason === 'Done'
    ? { type, status: 'True', reason: done, message }
    : { type, status: 'False', reason, message };
}

/** The Progressing condition when nothing is blocking the run. */
export const PROGRESSING: ConditionUpdate = {
  type: 'Progressing',
  status: 'True',
  reason: 'Running',
  message: 'the run is in progress',
};

export function begun(status: Status, record: RunRecord, now: string): MigrationStatus {
  const stages: Stage[] =
    record.operation === 'Rollback'
      ? ['Rollbacking', 'Cleaning']
      : [record.operation === 'Clean' ? 'Cleaning' : 'Validating'];
  const running = { reason: 'Running', message: 'the migration has not ended yet' };
  const updates: ConditionUpdate[] = [
    stageCondition('Pending', { reason: 'Done', message: 'the migration has started' }),
    recordCondition(record),
    PROGRESSING,
    { type: 'Finished', status: 'False', ...running },
    ...(record.epoch === 1 ? [{ type: 'Succeeded', status: 'Unknown' as const, ...running }] : []),
    ...stages.map((stage) => stageCondition(stage, { reason: 'Waiting', message: 'not started yet' })),
  ];
  return { ...withConditions(status, updates, now), phase: stages[0] };
}

/**
 * Merges an update into status. Returns undefined for a stale update: within an epoch, phases only advance and an end
 * phase is final.
 */
export function merged(
  status: Status,
  update: Pick<MigrationUpdate, 'phase' | 'stages'>,
  now: string,
): MigrationStatus | undefined {
  const { phase } = update;
  if (isEndPhase(status?.phase) || PHASES.indexOf(phase) < PHASES.indexOf(status?.phase ?? 'Pending'))
    return undefined;
  const stages = Object.entries(update.stages).map(([stage, state]) => stageCondition(stage as Stage, state));
  const isOver = ({ type }: ConditionUpdate): boolean =>
    (conditionOf({ status }, type)?.reason ?? 'Waiting') !== 'Waiting';
  const next = {
    ...withConditions(
      status,
      stages.filter((stage) => stage.reason !== 'Waiting' || !isOver(stage)),
      now,
    ),
    phase,
  };
  return withConditions(next, isEndPhase(phase) ? verdict(next) : [PROGRESSING], now);
}

/** The first failed stage supplies the reason why the migration failed. */
function verdict(status: MigrationStatus): ConditionUpdate[] {
  const stages = Object.values(STAGES).flatMap(({ type }) => conditionOf({ status }, type) ?? []);
  const failed = stages.find((stage) => stage.status === 'False' && stage.reason !== 'Waiting');
  const isCompleted = status.phase === 'Completed';
  const { reason, message } = isCompleted
    ? { reason: 'Completed', message: 'all clusters have been migrated' }
    : (failed ??
      conditionOf({ status }, 'Succeeded') ?? { reason: 'Error', message: 'the migration has failed' });
  const finished = { reason: status.phase ?? 'Failed', message: 'the migration has ended' };
  const unreached = stages.filter(
    ({ type, reason: why }) => why === 'Waiting' && type === STAGES.Cleaning.type,
  );
  return [
    ...unreached.map(() =>
      stageCondition('Cleaning', { reason: 'Error', message: 'the run ended before Cleaning' }),
    ),
    { type: 'Succeeded', status: isCompleted ? 'True' : 'False', reason, message },
    { type: 'Finished', status: 'True', ...finished },
    { type: 'Progressing', status: 'False', ...finished },
  ];
}
