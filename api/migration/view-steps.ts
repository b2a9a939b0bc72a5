/** The stages of a migration as steps. The ID of a step is the phase that runs it. */
import type { ViewStep } from '../core/view/model.js';
import { chainSteps, type SequenceStep } from '../core/view/parts.js';
import { findMigrationCondition } from './run-record.js';
import type { Migration, MigrationCondition } from './schema.js';
import { isMigrationEndPhase, MIGRATION_STAGES, type MigrationStage } from './stages.js';

const STAGES = Object.keys(MIGRATION_STAGES) as MigrationStage[];

export const stageOfCondition = (type: string): MigrationStage | undefined =>
  STAGES.find((stage) => MIGRATION_STAGES[stage].type === type);

const changeTimeOf = (condition: MigrationCondition | undefined): string | undefined =>
  condition?.lastUpdateTime ?? condition?.lastTransitionTime;

/** Conditions record only when a stage ends, so a stage starts when the previous one ends. */
export function listMigrationSteps(migration: Migration): ViewStep[] {
  const { metadata, status } = migration;
  const phase = status?.phase ?? 'Pending';
  const epoch = findMigrationCondition(migration, 'RunRecorded');
  const steps: SequenceStep[] = [];
  let start = metadata.creationTimestamp;
  for (const stage of STAGES) {
    const condition = findMigrationCondition(migration, MIGRATION_STAGES[stage].type);
    if (stage === 'Rollbacking' && condition === undefined) continue;
    // A rollback or clean-up that a user requested starts long after the stage before it (M6.4).
    if (epoch?.reason === (stage === 'Rollbacking' ? 'Rollback' : stage === 'Cleaning' ? 'Clean' : ''))
      start = changeTimeOf(epoch);
    const step = { id: stage, level: 'stage', name: stage === 'Pending' ? 'Queue' : stage };
    const message = condition?.message;
    if (condition !== undefined && condition.reason !== 'Waiting') {
      const end = changeTimeOf(condition);
      steps.push({ ...step, ...describeEnd(condition), start, end, message });
      start = end;
    } else if (stage === phase) steps.push({ ...step, phase: 'Running', tone: 'running', start, message });
    else {
      const isPassed = isMigrationEndPhase(phase) || STAGES.indexOf(stage) < STAGES.indexOf(phase);
      steps.push({ ...step, phase: isPassed ? 'Skipped' : 'Pending', tone: 'idle' });
    }
  }
  return chainSteps(steps);
}

function describeEnd({ status, reason }: MigrationCondition): Pick<ViewStep, 'phase' | 'tone' | 'reason'> {
  if (status === 'True') return { phase: 'Succeeded', tone: 'success' };
  return reason === 'Cancelled'
    ? { phase: 'Cancelled', tone: 'warning', reason }
    : { phase: 'Failed', tone: 'failure', reason };
}
