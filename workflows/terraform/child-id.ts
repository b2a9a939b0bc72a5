import { patched } from '@temporalio/workflow';
import { shortenWorkflowId } from '../core/contract-ids.js';

const SHORT_CHILD_IDS_PATCH = 'short-child-ids';

/** Shortens the ID of a child workflow if it is too long, unless the history already has full IDs. */
export function fitChildId(id: string): string {
  const short = shortenWorkflowId(id);
  return short !== id && patched(SHORT_CHILD_IDS_PATCH) ? short : id;
}
