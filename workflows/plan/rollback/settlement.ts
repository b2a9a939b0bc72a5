import { defineQuery, setHandler, workflowInfo } from '@temporalio/workflow';
import { QUERIES, settlementWorkflowId } from '../contract.js';
import type { SettlementInput } from '../contract.js';
import type { SettledAction } from '../contract/updates.js';
import { settleUnfinishedWork } from '../execution/unfinished-work.js';
import { listenForMessages } from '../action/notes.js';
import { notSealedFailure } from '../execution/origin.js';

/** The `waitsFor` query returns what settling is waiting for, if a worker has reported it. */
export const waitsForQuery = defineQuery<string | undefined>(QUERIES.waitsFor);

/**
 * Settles the unfinished work of a stage or its rollback when the run was terminated externally and cannot do so
 * itself. The bridge starts one for each such stage. It shares no history with the run, so workers that cannot replay
 * the run can still execute it.
 *
 * @returns the outcomes of the unfinished actions
 * @throws ApplicationFailure `NotSealed` if its workflow ID is not the stage's settlement ID
 */
export async function drStageSettlement(input: SettlementInput): Promise<SettledAction[]> {
  // The bridge and the worker use this ID to determine which stage the workflow may act on.
  if (workflowInfo().workflowId !== settlementWorkflowId(input.workflowId))
    throw notSealedFailure(`its workflow ID is not the settlement ID of "${input.workflowId}"`);
  let waitsFor: string | undefined;
  setHandler(waitsForQuery, () => waitsFor);
  listenForMessages((message) => {
    waitsFor = message;
  });
  return settleUnfinishedWork(input.workflowId, input);
}
