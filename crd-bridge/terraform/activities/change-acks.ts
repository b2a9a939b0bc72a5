/** The acknowledgments for changes that a user may not have meant (T6.7). Pure. */
import { countOf } from '../../../api/core/text.js';
import type { PlanFacts } from '../../../api/terraform/plans/facts.js';
import type { WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import type { SourceNotes } from '../../../api/terraform/source/notes.js';
import type { PendingPlan } from './approvals.js';

/** @param specs as pinned and as they are now. The lower limit counts. */
export function listChangeAcks(
  { change, destroy }: Pick<PlanFacts, 'change' | 'destroy'>,
  specs: readonly (Pick<WorkspaceSpec, 'maxAutoDestroy'> | undefined)[],
  { omitted, unreadable, newlyConverted }: SourceNotes = {},
): PendingPlan['acks'] {
  const acks: PendingPlan['acks'] = [];
  const limit = Math.min(...specs.map((spec) => spec?.maxAutoDestroy ?? Infinity));
  const missing = omitted ?? (destroy > 0 ? unreadable : undefined);
  if (missing !== undefined && change + destroy > 0)
    acks.push({
      word: 'FilesOmitted',
      why: `the plan may change or destroy resources only because files are missing: ${missing}`,
    });
  if (newlyConverted !== undefined)
    acks.push({
      word: 'CheckoutChanged',
      why: `Git LFS or .gitattributes change files that the last apply may have read unchanged: ${newlyConverted}`,
    });
  if (destroy > limit)
    acks.push({
      word: 'DestroyLimit',
      why: `the plan destroys ${countOf(destroy, 'resource')}, and spec.maxAutoDestroy is ${limit}`,
    });
  return acks;
}
