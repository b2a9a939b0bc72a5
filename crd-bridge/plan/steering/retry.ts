import type { Refusal } from '../../../api/core/refusal.js';
import { compileRun } from '../../../api/plan/snapshot/compile.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { checkApprovedParams, checkProposedParams } from '../../../api/plan/steering/approved-params.js';
import { resolveParamChanges, usesParameter } from '../../../api/plan/steering/params.js';
import { checkRetryRepeats } from '../../../api/plan/steering/repeats.js';
import { parsePosition, type SteerArguments } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution, ParamOverride } from '../../../api/plan/types.js';
import { sealedOverride } from '../../../workflows/plan/seals/sealed.js';
import type { DrDeps } from '../types.js';

export interface PreparedRetry {
  override?: ParamOverride | undefined;
  /** It repeats an action that has succeeded and that changes something. */
  repeatsWrite?: boolean;
}

/** Checks a retry's parameters and repeated actions against the run's snapshot, and seals the parameters. */
export async function prepareRetry(
  { sealer, snapshots }: Pick<DrDeps, 'sealer' | 'snapshots'>,
  execution: DRPlanExecution,
  args: SteerArguments,
  requester: string | undefined,
): Promise<PreparedRetry | Refusal> {
  const { namespace = 'default', uid = '' } = execution.metadata;
  const [position, ref] = [parsePosition(args.at), execution.status?.snapshotRef];
  if ((args.params ?? args.repeat) === undefined || position === undefined || ref === undefined) return {};
  let snapshot: Snapshot;
  try {
    snapshot = await snapshots.read({ ...ref, namespace });
  } catch (error) {
    if (!(error instanceof Error) || error.name === 'KubeError') throw error;
    const message = `${error.message}; retry without changing parameters or repeating actions`;
    return { reason: 'SnapshotUnreadable', message };
  }
  const changes = args.params && resolveParamChanges(snapshot, position, args.params);
  if (changes !== undefined && 'reason' in changes) return changes;
  const names = Object.keys(args.params ?? {});
  const unapproved =
    args.params &&
    (checkProposedParams(execution, names, requester) ?? checkApprovedParams(execution, names, snapshot));
  if (unapproved !== undefined) return unapproved;
  const repeats = args.repeat && checkRepeats(snapshot, execution, position, args);
  if (repeats !== undefined && 'reason' in repeats) return repeats;
  return {
    override: changes && {
      ...changes,
      seal: sealer.seal('override', sealedOverride(uid, position, changes)),
    },
    repeatsWrite: repeats?.hasWrite === true,
  };
}

function checkRepeats(
  snapshot: Snapshot,
  execution: DRPlanExecution,
  { stage, workflow }: { stage: number; workflow: number },
  args: SteerArguments,
): ReturnType<typeof checkRetryRepeats> {
  const compiled = compileRun({ snapshot });
  const inputs = compiled.ok ? compiled.stages[stage]?.workflows[workflow]?.actions : undefined;
  const status = execution.status?.stageStatuses?.[stage]?.workflowExecutions?.[workflow];
  if (inputs === undefined || status === undefined)
    return { reason: 'StateChanged', message: `the run has no workflow at ${stage}/${workflow}` };
  const uses = (action: number, name: string): boolean =>
    usesParameter(resolveBody(snapshot, { stage, workflow, action }).action, name);
  return checkRetryRepeats({ inputs, status, usesParameter: uses }, args);
}
