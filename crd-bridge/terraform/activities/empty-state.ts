/** Keeps a workspace from creating resources that its old backend or a committed state file already tracks (T19.2). */
import type { RunPin, StoredPlan } from '../../../api/terraform/run-pin.js';
import type { IacServer } from '../server.js';
import type { PendingPlan } from './approvals.js';

/** Returns the `EmptyState` acknowledgment if the plan needs it. The run holds the slot, so the state cannot change. */
export async function listEmptyStateAcks(
  server: Pick<IacServer, 'slot'> | undefined,
  pin: RunPin | undefined,
  storedPlan: StoredPlan | undefined,
  stateFile?: string,
): Promise<PendingPlan['acks']> {
  if (pin === undefined || storedPlan === undefined) return [];
  if (pin.options?.overrideBackend !== true && stateFile === undefined) return [];
  const { state } = (await server?.slot(pin.workspace)) ?? {};
  // `terraform state pull` can print a state without resources if the wrong workspace is selected.
  if (state !== undefined && (state.resourceCount > 0 || storedPlan.plan.add === 0)) return [];
  const cause =
    stateFile === undefined
      ? "overrides the configuration's backend"
      : `does not use the state file ${stateFile}`;
  const why =
    `the workspace ${cause} and its state is empty, so the plan creates everything again; ` +
    `if the resources exist, reject the plan and upload their state with "drover tf state push ${pin.workspaceName} --file FILE"`;
  return [{ word: 'EmptyState', why }];
}
