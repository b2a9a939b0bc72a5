/** Settles a run that has lost both its workflow and its workspace, since no workflow is left to do so (T16.3). */
import type { OperationRecord } from '../../../api/terraform/operation/operation.js';
import { operationId } from '../../../api/terraform/operation/terms.js';
import { evaluateApplyRecord } from '../../../api/terraform/operation/verdict.js';
import { ServerRefused } from '../../../runtime/terraform/server-requests.js';
import type { ClosedRun } from '../../../workflows/terraform/contract.js';
import { refOf } from '../../core/object-ref.js';
import type { IacServer } from '../server.js';
import type { CachedRun, IacDeps } from '../types.js';
import { writeTfRunEnd, markTfRunWaiting, type RunEnd } from './write-run.js';

const ORPHANED_MESSAGE = "the run's workflow has closed and its workspace no longer exists";

/**
 * Stops the run's plans, waits for an apply in progress, releases the slot and ends the run. The final status is
 * written last, so after a crash the next reconcile repeats every step.
 *
 * @returns false while an apply is in progress
 */
export async function settleOrphanedRun(deps: IacDeps, run: CachedRun, closed: ClosedRun): Promise<boolean> {
  const { server } = deps;
  const reason = closed.how === 'lost' ? 'RunLost' : 'RunTerminated';
  const pin = await server?.pinOf(closed.run);
  if (server === undefined || pin === undefined) {
    await writeTfRunEnd(deps, refOf(run), { phase: 'failed', reason, message: ORPHANED_MESSAGE });
    return true;
  }
  await stopOperations(server, closed.run);
  const apply = await server.applyOf(closed.run);
  if (apply?.state === 'started') {
    await markTfRunWaiting(deps, run, {
      reason: 'WorkspaceGone',
      message: `${ORPHANED_MESSAGE}; waiting for its apply to finish; if its host is permanently gone, run: drover tf release ${closed.name} --reason ...`,
    });
    return false;
  }
  const { held, turn } = await server.slot(pin.workspace);
  if (held?.kind === 'run' && held.holder === closed.run) await server.free(pin.workspace, turn);
  await server.finish(closed.run);
  await writeTfRunEnd(deps, refOf(run), buildRunEnd(apply, { reason, workspace: pin.workspaceName }));
  return true;
}

async function stopOperations(server: IacServer, run: string): Promise<void> {
  const interrupt = { kind: 'interrupt', order: { by: 'request', reason: ORPHANED_MESSAGE } } as const;
  let n = 1;
  while ((await server.control(operationId(run, { kind: 'plan', n }), interrupt)) !== undefined) n += 1;
  try {
    await server.revoke(operationId(run, { kind: 'apply' }), { kind: 'revoke', reason: ORPHANED_MESSAGE });
  } catch (error) {
    if (!(error instanceof ServerRefused) || !['Begun', 'Ended'].includes(error.reason)) throw error;
  }
}

function buildRunEnd(
  apply: OperationRecord | undefined,
  { reason, workspace }: { reason: string; workspace: string },
): RunEnd {
  const outcome = apply && evaluateApplyRecord(apply);
  if (outcome === undefined)
    return { phase: 'failed', reason, message: `${ORPHANED_MESSAGE}; nothing was applied` };
  const message = `${ORPHANED_MESSAGE}; its apply ended as ${outcome.phase}; to recover its state, recreate the workspace and run "drover tf adopt ${workspace}"`;
  if (outcome.phase !== 'apply_unknown') return { phase: 'failed', reason, message };
  const result = apply?.state === 'ended' ? apply.result : apply?.state === 'lost' ? apply.found : undefined;
  const inDoubt = (result?.inDoubt ?? []).map(({ why: _, ...doubt }) => doubt);
  return { phase: 'apply_unknown', reason: outcome.reason, message, inDoubt };
}
