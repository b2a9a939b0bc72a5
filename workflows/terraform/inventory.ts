import { outboundCallActivities } from './activities.js';
import type { TfInventoryInput } from './contract/inventory.js';

/** Retries the delivery of one inventory without limit. Retries add nothing to the history (T31.4). */
export function tfInventory(input: TfInventoryInput): Promise<void> {
  const { workspace, sequence } = input;
  return outboundCallActivities(input, `deliver inventory ${sequence}`).tfDeliverInventory({
    workspace,
    sequence,
  });
}
