/**
 * Delivers one inventory (T31.4). The bridge starts this workflow for the oldest entry in a workspace's outbox. The
 * inventory and its target stay on the server, so Temporal sees only their number.
 */
import type { ObjectRef } from '../../core/contract.js';
import { shortenWorkflowId } from '../../core/contract-ids.js';

/** The workflow type. It runs on the main task queue. */
export const INVENTORY_WORKFLOW = 'tfInventory';

/** @param n counts the workflows for this inventory, because a workflow can close without having delivered it */
export const inventoryWorkflowId = (
  cluster: string,
  { namespace, name, uid }: ObjectRef,
  { sequence, n }: { sequence: number; n: number },
): string => shortenWorkflowId(`tfinv/${cluster}/${namespace}/${name}/${uid.slice(0, 8)}/${sequence}-${n}`);

export interface InventoryDelivery {
  /** The UID of the workspace. */
  workspace: string;
  sequence: number;
}

export interface TfInventoryInput extends InventoryDelivery {
  cluster: string;
}

/** The activities on the main task queue. */
export interface TfInventoryActivities {
  /**
   * Sends one request, and throws unless the webhook accepts it. It returns without sending if the inventory is not the
   * next one, or if the workspace has no usable target.
   */
  tfDeliverInventory: (delivery: InventoryDelivery) => Promise<void>;
}
