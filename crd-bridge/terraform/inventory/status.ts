/** Shows the progress of inventory deliveries in a workspace's status (T31.6). Pure. */
import type { Refusal } from '../../../api/core/refusal.js';
import type { InventoryOutbox } from '../../../api/terraform/state/inventory.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import { setCondition, type ConditionUpdate } from '../../core/status/conditions.js';

const CONDITION = 'InventorySynced';

/** @param blocker why nothing can be delivered, if the outbox does not explain it */
export function withInventoryStatus(
  { metadata, spec, status }: Pick<Workspace, 'metadata' | 'spec' | 'status'>,
  { outbox, blocker, now }: { outbox: InventoryOutbox; blocker: Refusal | undefined; now: string },
): WorkspaceStatus {
  const { inventory: _, conditions = [], ...rest } = status ?? {};
  const { pending, delivered } = outbox;
  const hasTarget = spec.inventory?.target !== undefined;
  const others = conditions.filter(({ type }) => type !== CONDITION);
  if (spec.inventory === undefined && pending === 0) return { ...rest, conditions: others };
  const inventory = {
    pending,
    ...(delivered !== undefined && { deliveredSequence: delivered.sequence, deliveredAt: delivered.at }),
  };
  if (!hasTarget && pending === 0) return { ...rest, inventory, conditions: others };
  const condition = describeOutbox(outbox, blocker);
  if (metadata.deletionTimestamp !== undefined && hasTarget && pending > 0)
    condition.message += '; the workspace is deleted after that, or when spec.inventory is removed';
  return { ...rest, inventory, conditions: setCondition(conditions, { type: CONDITION, ...condition }, now) };
}

function describeOutbox(
  { pending, next, delivered, unrecorded }: InventoryOutbox,
  blocker: Refusal | undefined,
): Omit<ConditionUpdate, 'type'> {
  if (next !== undefined) {
    const more = pending > 1 ? `, and ${pending - 1} more after it` : '';
    const waiting = `inventory ${next.sequence} of run "${next.runName}" has been waiting since ${next.at}${more}`;
    const cause =
      blocker ??
      (next.failure === undefined
        ? { reason: 'Delivering', message: 'delivery is in progress' }
        : { reason: 'DeliveryFailed', message: `${next.failure}; delivery is retried until it succeeds` });
    return { status: 'False', reason: cause.reason, message: `${waiting}: ${cause.message}` };
  }
  if (blocker !== undefined) return { status: 'False', ...blocker };
  if (unrecorded !== undefined) return { status: 'False', reason: 'NotRecorded', message: unrecorded };
  return delivered === undefined
    ? {
        status: 'Unknown',
        reason: 'NoInventory',
        message: 'the next plan_and_apply run sends the first inventory',
      }
    : { status: 'True', reason: 'Delivered', message: `inventory ${delivered.sequence} was delivered` };
}
