/** Records an action's prior state, and keeps the record of an earlier execution of its chain (S9.4). */
import { LABELS } from '../../../../api/core/group.js';
import { describeKey } from '../../../../kube/object.js';
import type { ActionTask, CaptureOutcome } from '../../../../workflows/plan/contract/tasks.js';
import { decisionNeeded } from '../../../../api/plan/continuation.js';
import type { Attempt } from '../../attempt/handler.js';
import { isSameKey } from '../../objects/objects.js';
import type { PriorDocument } from '../../objects/prior.js';
import { forwardOwner } from './object-action.js';

/** In a continuation, the record of an attempt that had no effect is out of date. */
export const renewsPriorState = ({ run, resume, prior }: ActionTask): boolean =>
  run.chain !== undefined && resume === undefined && prior === undefined;

export async function recordPriorState(
  documents: PriorDocument[],
  attempt: Attempt,
): Promise<CaptureOutcome> {
  const { action, priors, task, signal } = attempt;
  const earlier = task.resume && (await priors.find(forwardOwner(attempt), undefined, { byDigest: false }));
  if (earlier?.ok === false) return { kind: 'failed', reason: earlier.reason, message: earlier.message };
  const other = documents.find(
    ({ key }) => earlier?.state?.documents.some((known) => isSameKey(known.key, key)) === false,
  );
  if (other !== undefined)
    return {
      kind: 'failed',
      reason: 'EffectInDoubt',
      message: `it would now change ${describeKey(other.key)}, but an earlier attempt may have changed another object; skip the action, or revert the execution`,
    };
  const isLost =
    task.resume?.mayLackRecord === true &&
    earlier?.state === undefined &&
    (action.placement !== undefined || !documents.every(isUntouched));
  if (isLost && task.resume?.repeats !== true)
    return {
      kind: 'failed',
      ...decisionNeeded(
        task,
        'it may have changed its objects, and their prior state is lost, so a revert cannot restore them',
      ),
    };
  signal.throwIfAborted();

  const recorded = await priors.record(
    forwardOwner(attempt),
    isLost ? documents.map((document) => ({ ...document, isLate: true })) : documents,
    {
      isRepeated: attempt.isRepeated || task.run.chain !== undefined || task.resume !== undefined,
      renews: renewsPriorState(task),
    },
  );
  return recorded.ok
    ? { kind: 'captured', prior: recorded.prior }
    : { kind: 'failed', reason: recorded.reason, message: recorded.message };
}

/** Only a write that leaves a mark can be ruled out. */
const isUntouched = ({ object, operation, selectedBy, part }: PriorDocument): boolean =>
  operation !== 'Delete' &&
  selectedBy === undefined &&
  part === undefined &&
  object?.metadata.labels?.[LABELS.execution] === undefined;
