/** The earlier runs and the readiness checks of a plan. */
import { parseDuration } from '../../core/duration.js';
import { isTerminalExecution } from '../../core/phase.js';
import type { Tone, ViewDurations, ViewLink, ViewTable } from '../../core/view/model.js';
import { toTables } from '../../core/view/parts.js';
import type { DrillRecord } from '../schema/plan.js';
import type { DRPlan, DRPlanStatus, ExecutionRecord } from '../types.js';
import { toneOfPhase } from './steps.js';
import { hasReadinessChecks, withEmergencyFirst } from '../readiness/names.js';

const linkTo = (name: string): ViewLink => ({ label: name, kind: 'DRPlanExecution', name });

/** The drills of a plan against its current RTO. Undefined if it has had none. */
export function readDrillDurations({ spec, status }: DRPlan): ViewDurations | undefined {
  const target = spec.objectives?.rto;
  const drills = (status?.drillHistory ?? []).filter(({ operationType }) => operationType === 'Execute');
  if (drills.length === 0) return undefined;
  return {
    target,
    runs: drills.map((drill) => ({
      link: linkTo(drill.name),
      time: drill.startTime,
      measured: drill.measured,
      tone: toneOfDrill(drill, target),
    })),
  };
}

function toneOfDrill({ phase, measured, cleanedUp }: DrillRecord, target: string | undefined): Tone {
  const isLate = (parseDuration(measured ?? '') ?? 0) > (parseDuration(target ?? '') ?? Infinity);
  return phase === 'Succeeded' && (isLate || cleanedUp === false) ? 'warning' : toneOfPhase(phase);
}

export const toHistoryTables = ({ executionHistory = [] }: DRPlanStatus): ViewTable[] =>
  toTables({
    id: 'history',
    title: 'Recent runs',
    columns: ['Execution', 'Operation', 'Phase', 'Started', 'Recovery time'],
    rows: executionHistory.map(({ name, operationType, runMode, phase, startTime = '', measured = '' }) => ({
      cells: [name, runMode ?? operationType, phase, startTime, measured],
      tone: toneOfPhase(phase),
      link: linkTo(name),
    })),
  });

const CHECK_RESULTS = new Map([
  ['True', 'Passed'],
  ['False', 'Failed'],
]);

export function buildChecksTable({ spec, status }: DRPlan): ViewTable {
  const checks = withEmergencyFirst(status?.readiness?.checks);
  return {
    id: 'checks',
    title: 'Checks',
    columns: ['Check', 'Result', 'Required', 'Message'],
    rows: checks.map(({ name, status: is, required, message }) => ({
      cells: [name, CHECK_RESULTS.get(is) ?? 'Unknown', required ? 'Yes' : 'No', message],
      tone: is === 'True' ? 'success' : is !== 'False' ? 'idle' : required ? 'failure' : 'warning',
    })),
    note:
      checks.length > 0
        ? status?.phase === 'Executed'
          ? 'These results date from before the plan was executed.'
          : undefined
        : !hasReadinessChecks(spec)
          ? 'The plan has no readiness checks. Set spec.readiness to {} to enable them.'
          : 'The checks have not run yet.',
  };
}

/**
 * Returns a plan's most recently finished execution, whatever its result. If the history is empty, falls back to
 * `lastExecutionRef`, which is the last successful one.
 */
export function findLastFinishedExecution(
  status: DRPlanStatus = {},
): Pick<ExecutionRecord, 'name' | 'phase' | 'completionTime'> | undefined {
  // The history is newest first, and a plan has only one run at a time.
  const last = status.executionHistory?.find(({ phase }) => isTerminalExecution(phase));
  if (last !== undefined) return last;
  const { lastExecutionRef: name, lastExecutionTime: completionTime } = status;
  return name === undefined
    ? undefined
    : { name, phase: 'Succeeded', ...(completionTime !== undefined && { completionTime }) };
}
