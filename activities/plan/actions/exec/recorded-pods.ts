/** Records the pods that a command has reached, and leads its rollback back to them (S11.16). */
import { isDeepStrictEqual } from 'node:util';
import { formatTruncatedList } from '../../../../api/core/text.js';
import { unproven } from '../../../../api/core/warning.js';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import { MAX_RECORDED_PODS } from '../../../../api/plan/actions/exec-limits.js';
import { renderSelector } from '../../../../api/plan/template/render-selector.js';
import { renderString, tryRender } from '../../../../api/plan/template/render.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { OTHER_POD } from '../../../../api/plan/undo/undo.js';
import { isWorkOfEarlierRelease } from '../../../../workflows/plan/contract.js';
import type { PermanentFailure } from '../../../core/attempt-failure.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt } from '../../attempt/handler.js';
import { canReturn, type PodPreference } from '../../pods/containers.js';
import type { CommandResult } from './command-result.js';

export interface RecordedPods {
  /** Empty if they are unknown. */
  names: string[];
  /** Absent if the rollback selects again. */
  preference?: PodPreference;
}

const MAX_NAMED = 8;

export function recordPods(exec: ExecAction, names: Iterable<string>, { task }: Attempt): ActionOutputs {
  const execPods = [...new Set(names)].sort();
  const isUseful = exec.pod.selector !== undefined && task.direction === 'forward' && exec.readOnly !== true;
  return isUseful && execPods.length > 0 && execPods.length <= MAX_RECORDED_PODS ? { execPods } : {};
}

/** Undefined unless this is a rollback with the target, namespace and selector of its action. */
export function findRecordedPods(
  rollback: ExecAction,
  attempt: Attempt,
): RecordedPods | PermanentFailure | undefined {
  const { task, action, undoneAction } = attempt;
  const forward = undoneAction?.exec;
  if (forward === undefined || forward.readOnly === true) return undefined;
  const reselect = rollback.pod.reselect ?? forward.pod.reselect;
  if (reselect === true || !isDeepStrictEqual(action.target, undoneAction?.target)) return undefined;
  const selection = describeSelection(rollback, attempt);
  if (selection === undefined || selection !== describeSelection(forward, attempt)) return undefined;
  const { select = 'Single' } = forward;
  const { execPods, exec } = task.forward?.outputs ?? {};
  // Release 0.3.0 recorded only the last pod, and a command that was given up may have recorded none.
  const names = execPods ?? (exec === undefined ? [] : [exec.pod]);
  if (execPods === undefined && (exec === undefined || select === 'All'))
    return reselect === false
      ? refuseAction(
          'PodsUnknown',
          'exec.pod.reselect is false, but the action has not recorded its pods; undo it by hand, and revert with --skip',
        )
      : { names };
  const isSingle = select === 'Single';
  const returns =
    reselect === false ||
    (select === (rollback.select ?? 'Single') && !(isSingle && isWorkOfEarlierRelease(task.run)));
  // A single pod that keeps its name and its volumes is one server, for which no other can stand in.
  const isRequired = reselect === false || (isSingle && names.some(canReturn));
  return { names, ...(returns && { preference: { names, isRequired } }) };
}

function describeSelection({ pod }: ExecAction, { scope, task }: Attempt): string | undefined {
  const { selector } = pod;
  if (selector === undefined) return undefined;
  // If the action reads a value that its rollback does not, their selectors differ.
  return tryRender(() => {
    const namespace = renderString(pod.namespace || task.run.plan.namespace, scope);
    return `${namespace} ${renderSelector(selector, scope).split(',').sort().join(',')}`;
  });
}

/** A rollback that has missed a pod of its action has run, but has not undone the action. */
export function withMissedPods(
  result: CommandResult,
  reached: readonly string[],
  recorded: RecordedPods | undefined,
): CommandResult {
  if (result.kind !== 'succeeded' || recorded === undefined) return result;
  const { names, preference } = recorded;
  const missed = names.filter((name) => !reached.includes(name));
  if (missed.length === 0 && names.length > 0) return result;
  const [changed, others] = [missed, reached].map((pods) => formatTruncatedList(pods, MAX_NAMED));
  if (preference !== undefined && reached.every((name) => names.includes(name))) {
    const message = `it ran in ${others}; the action also ran in pod ${changed}, which is gone, so check any volume of that pod`;
    return {
      ...result,
      message,
      ...(missed.some(canReturn) ? { reason: OTHER_POD } : { isUnproven: unproven('OtherPod') }),
    };
  }
  const where = names.length === 0 ? 'a pod that is not recorded' : `pod ${changed}`;
  const message = `the action ran in ${where}, but its rollback only in ${others}; check that pod, and set exec.pod.reselect to true if any pod that matches the selector will do`;
  return { ...result, reason: OTHER_POD, message };
}
