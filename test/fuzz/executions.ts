/**
 * Generates executions of a plan: runs that succeed, fail, are cancelled or keep running, and reverts of those runs.
 * Expected results come from the documented revert rules (docs/dev/contracts/plans/5-executions.md#revert), not from the code.
 */
import type { Dice } from './dice.js';
import type { Fields } from './fields.js';

/** How a run ends. */
export type FuzzRunEnding =
  | { phase: 'Running' }
  | { phase: 'Succeeded' }
  | {
      phase: 'Failed' | 'Cancelled';
      /** Whether an action succeeded before the run ended. */
      done: boolean;
      /** The effect of the action that failed. */
      broken: 'None' | 'Unknown' | 'Done';
    };

/** An execution to create, and how its run ends. */
export interface FuzzExecution {
  name: string;
  spec: unknown;
  ends: FuzzRunEnding;
  /** Message fragments, one of which the rejection must contain. Absent if the execution must be admitted. */
  refusal?: string[];
}

interface AdmittedExecution {
  name: string;
  operation: 'Execute' | 'Revert';
  ends: FuzzRunEnding;
  isReverted: boolean;
}

/** Generates well-formed executions. Those that the revert rules forbid have `refusal` set. */
export function generateExecutions(dice: Dice, values: Fields): FuzzExecution[] {
  const admitted: AdmittedExecution[] = [];
  const executions: FuzzExecution[] = [];
  for (let left = dice.int(2, 5); left > 0; left -= 1) {
    const isFirst = admitted.length === 0;
    // Names are never reused, not even those of executions that will be rejected.
    const name = `x${executions.length}`;
    const execution =
      isFirst || dice.chance(25) ? execute(dice, name, admitted, values) : revert(dice, name, admitted);
    executions.push(execution);
    if (execution.refusal === undefined) recordAdmitted(execution, admitted);
  }
  return executions;
}

function recordAdmitted({ name, spec, ends }: FuzzExecution, admitted: AdmittedExecution[]): void {
  const { operationType, revertExecutionRef } = spec as {
    operationType: AdmittedExecution['operation'];
    revertExecutionRef?: string;
  };
  admitted.push({ name, operation: operationType, ends, isReverted: false });
  const target = admitted.find((one) => one.name === revertExecutionRef);
  if (target !== undefined && ends.phase === 'Succeeded') target.isReverted = true;
}

const isBusy = (admitted: readonly AdmittedExecution[]): boolean =>
  admitted.some(({ ends }) => ends.phase === 'Running');

/** Whether the run may have left changes behind. */
const mayHaveChanges = ({ ends }: AdmittedExecution): boolean =>
  ends.phase === 'Succeeded' || (ends.phase !== 'Running' && (ends.done || ends.broken !== 'None'));

function execute(
  dice: Dice,
  name: string,
  admitted: readonly AdmittedExecution[],
  values: Fields,
): FuzzExecution {
  const runs = admitted.filter(({ operation }) => operation === 'Execute');
  const succeeded = runs.filter(({ ends }) => ends.phase === 'Succeeded');
  const isExecuted = succeeded.at(-1)?.isReverted === false;
  // The model does not decide which of several runs made the plan Executed.
  const rerun = succeeded.length > 0 && (!isExecuted || dice.chance(80));
  const refusal = [
    ...(isBusy(admitted) ? ['is in use'] : []),
    ...(isExecuted && !rerun ? ['was executed by'] : []),
  ];
  return {
    name,
    spec: { planRef: 'p', operationType: 'Execute', ...(rerun && { rerun: 'Allowed' }), ...values },
    ends: ending(dice),
    ...(refusal.length > 0 && { refusal }),
  };
}

function ending(dice: Dice): FuzzRunEnding {
  if (dice.chance(45)) return { phase: 'Succeeded' };
  if (dice.chance(15)) return { phase: 'Running' };
  return {
    phase: dice.one(['Failed', 'Cancelled'] as const),
    done: dice.chance(50),
    broken: dice.one(['None', 'Unknown', 'Done'] as const),
  };
}

function revert(dice: Dice, name: string, admitted: readonly AdmittedExecution[]): FuzzExecution {
  const target = dice.one(admitted);
  const force = dice.chance(20);
  const since = admitted.indexOf(target);
  const isLater = (one: AdmittedExecution, index: number): boolean =>
    index > since && one.operation === 'Execute' && !one.isReverted && mayHaveChanges(one);
  const refusal = [
    ...(isBusy(admitted) ? ['is in use', 'wait for it to finish'] : []),
    ...(target.operation === 'Revert' ? ['only an Execute can be reverted'] : []),
    ...(target.isReverted ? ['was already reverted by'] : []),
    ...(!force && admitted.some(isLater) ? ['ran later and has not been reverted'] : []),
    ...(mayHaveChanges(target) ? [] : ['made no changes that can be undone']),
  ];
  return {
    name,
    spec: {
      planRef: 'p',
      operationType: 'Revert',
      revertExecutionRef: target.name,
      ...(force && { force }),
    },
    // A failed revert has undone some actions and can be retried.
    ends: dice.chance(70) ? { phase: 'Succeeded' } : { phase: 'Failed', done: false, broken: 'Unknown' },
    ...(refusal.length > 0 && { refusal }),
  };
}
