/** Records an action's prior state, and keeps the record of an earlier execution of its chain (S9.4). */
import { LABELS } from '../../../../api/core/group.js';
import type { CaptureOutcome } from '../../../../workflows/plan/contract/tasks.js';
import { decisionNeeded } from '../../../../api/plan/continuation.js';
import type { Attempt } from '../../attempt/handler.js';
import type { PriorDocument } from '../../objects/prior.js';
import { forwardOwner } from './object-action.js';

export async function recordPriorState(
  documents: PriorDocument[],
  attempt: Attempt,
): Promise<CaptureOutcome> {
  const { priors, task, signal } = attempt;
  const isLost = await isPriorStateLost(documents, attempt);
  if (isLost && task.resume?.repeats !== true)
    return {
      kind: 'failed',
      ...decisionNeeded(
        task,
        'it may have changed its objects, and their prior state is lost, so a revert cannot restore them',
      ),
    };
  signal.throwIfAborted();
  const isContinuation = task.run.chain !== undefined;
  const recorded = await priors.record(
    forwardOwner(attempt),
    isLost ? documents.map((document) => ({ ...document, isLate: true })) : documents,
    { isRepeated: attempt.isRepeated || isContinuation, renews: isContinuation && task.resume === undefined },
  );
  return recorded.ok
    ? { kind: 'captured', prior: recorded.prior }
    : { kind: 'failed', reason: recorded.reason, message: recorded.message };
}

async function isPriorStateLost(documents: readonly PriorDocument[], attempt: Attempt): Promise<boolean> {
  const { task, action, priors } = attempt;
  if (task.resume?.mayLackRecord !== true) return false;
  if (action.placement === undefined && documents.every(isUntouched)) return false;
  const found = await priors.find(forwardOwner(attempt), undefined, { byDigest: false });
  return !found.ok || found.state === undefined;
}

/** Only a write that leaves a mark can be ruled out. */
const isUntouched = ({ object, operation, selectedBy, part }: PriorDocument): boolean =>
  operation !== 'Delete' &&
  selectedBy === undefined &&
  part === undefined &&
  object?.metadata.labels?.[LABELS.execution] === undefined;
