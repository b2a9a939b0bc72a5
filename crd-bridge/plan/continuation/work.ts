/** Compiles a continuation, and records it on both executions. */
import { UNVERIFIED_USER } from '../../../api/core/request-records.js';
import type { Warning } from '../../../api/core/warning.js';
import { pendingStage } from '../../../api/plan/progress.js';
import { isCatchUp } from '../../../api/plan/runs/owed-steps.js';
import type { Intervention } from '../../../api/plan/schema/steering.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { StageInput } from '../../../api/plan/snapshot/run.js';
import { StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import { compileWork, type RunWork } from '../start/work.js';
import type { DrDeps } from '../types.js';
import type { ContinuationRequest, OutlinedAction } from './actions.js';
import { carryStages } from './carry.js';
import { catchesUp } from './catch-up.js';
import { buildChainStatus } from './chain.js';
import { outlineContinuation } from './outline.js';
import { describeOutline } from './outline-text.js';

/** @throws StartRejectedError */
export function compileContinuation(request: ContinuationRequest): RunWork & { warnings: Warning[] } {
  const fresh = compileWork(request.snapshot, undefined);
  const outline = outlineOrAsk(request, fresh.input.stages);
  const stages = carryStages(request, fresh.input.stages, outline);
  // That check would also refuse steps that are done or skipped.
  const { checksRisks: _, ...input } = fresh.input;
  return {
    ...fresh,
    // The failure of a catch-up is no reason to undo a recovery that is in service.
    input: { ...input, stages, ...(catchesUp(request) && { onFailure: 'Stop' as const }) },
    statuses: stages.map(pendingStage),
    continuation: { chain: buildChainStatus(request.predecessor), audit: buildAuditEntry(request, outline) },
    warnings: describeOutline(request, outline, Date.now()),
  };
}

/** If an Emergency run may not repeat an undone write, the refusal asks for a decision about that write. */
function outlineOrAsk(request: ContinuationRequest, stages: readonly StageInput[]): OutlinedAction[] {
  try {
    return outlineContinuation(request, stages);
  } catch (error) {
    const hasOwnRepeats = request.snapshot.runMode === 'Emergency' && (request.undone ?? []).length > 0;
    if (!hasOwnRepeats || !(error instanceof StartRejectedError)) throw error;
    const undone = request.undone?.map((action) => ({ ...action, isRepeatable: false }));
    return outlineContinuation({ ...request, undone }, stages);
  }
}

function buildAuditEntry(
  { spec, requester, predecessor }: ContinuationRequest,
  outline: readonly OutlinedAction[],
): Intervention {
  const choices = (['repeat', 'skip'] as const).flatMap((choice) => {
    const chosen = outline.filter(({ treatment }) => treatment === choice);
    return chosen.length === 0 ? [] : `${choice}s ${formatActions(chosen)}`;
  });
  return {
    id: 'continue',
    verb: 'continue',
    user: requester ?? UNVERIFIED_USER,
    verified: requester !== undefined,
    time: new Date().toISOString(),
    reason: spec.reason,
    params: spec.params && Object.fromEntries(spec.params.map(({ name, value }) => [name, value])),
    result: 'Applied',
    message: [
      `continues execution "${predecessor.metadata.name}"${spec.inThisCluster === true ? ' in this cluster' : ''}`,
      ...choices,
    ].join('; '),
  };
}

/** A run cannot end before its start is recorded, so the plan's next holder sees this mark. */
export async function markPredecessor(
  { writer, caches }: Pick<DrDeps, 'writer' | 'caches'>,
  { namespace, name, uid, plan }: RunIdentity,
  { continuation }: RunWork,
): Promise<void> {
  const predecessor = continuation?.chain.parts.at(-1);
  if (predecessor === undefined) return;
  await writer.status(
    caches.executions,
    { namespace, name: predecessor.name, uid: predecessor.uid },
    ({ status }) => ({ ...status, continuedBy: { name, uid } }),
  );
  if (!isCatchUp({ continues: continuation?.chain })) return;
  // Only the last part can be reverted, and its revert must make the plan Ready even if that part has failed.
  await writer.status(caches.plans, plan, ({ status }) =>
    status?.executedBy?.uid === predecessor.uid
      ? { ...status, executedBy: { ...status.executedBy, name, uid } }
      : undefined,
  );
}
