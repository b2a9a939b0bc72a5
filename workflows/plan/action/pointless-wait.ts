import { canonicalJson } from '../../../api/core/json.js';
import { TOLERATED } from '../../../api/plan/reasons/properties.js';
import type { Cause } from '../../core/outcome.js';
import type { WorkflowRunner } from './work.js';

/**
 * A Wait for the effect of a step that an Emergency run has left out could only time out and stop the recovery, so it is
 * owed with that step. A Wait for readiness is evidence of its own, and runs.
 */
export function findPointlessWait(
  { run, input: { actions }, status }: Pick<WorkflowRunner, 'run' | 'input' | 'status'>,
  index: number,
): Cause | undefined {
  const { wait, target = null } = actions[index]?.body?.action ?? {};
  if (run.runMode !== 'Emergency' || wait?.for === undefined || wait.ready === true) return undefined;
  const before = actions.slice(0, index).findLastIndex(({ type }) => type !== 'Wait');
  const step = status.actionStatuses?.[before];
  if (step?.reason !== TOLERATED || step.outputs?.unaccepted === undefined) return undefined;
  return canonicalJson(actions[before]?.body?.action.target ?? null) === canonicalJson(target)
    ? { reason: TOLERATED, message: `it waits for action "${step.name}", which was left out` }
    : undefined;
}
