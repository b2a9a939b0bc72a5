import { shortenWorkflowId } from '../core/contract-ids.js';
import { isPatched } from '../core/patches.js';

/** Shortens the ID of a child workflow if it is too long, unless the history already has full IDs. */
export function fitChildId(id: string): string {
  const short = shortenWorkflowId(id);
  return short !== id && isPatched('short-child-ids') ? short : id;
}
