/** Asks before a kept variable has an effect that its recovery did not intend (T14.5). Pure. */
import {
  describeInherited,
  formatReleaseCommand,
  formatVariableNames,
} from '../../../api/terraform/kept-variable-texts.js';
import { listInheritedFromOtherPlans, listOwnVariables } from '../../../api/terraform/kept-variables.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';
import type { PlanFacts } from '../../../api/terraform/plans/facts.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { SourceNotes } from '../../../api/terraform/source/notes.js';
import type { PendingPlan } from '../activities/approvals.js';

export function listKeptVariableAcks(
  { specs, namespace, workspaceName: name, isDestroy }: RunPin,
  { change, destroy }: Pick<PlanFacts, 'change' | 'destroy'>,
  { undeclared = [] }: SourceNotes = {},
): PendingPlan['acks'] {
  const used = (specs?.kept ?? []).filter(
    ({ use, plan }) => use === 'Used' && plan !== specs?.recovery?.plan,
  );
  const doubts = used.flatMap((one) => {
    const what = `${formatVariableNames([one])} of execution "${one.execution}"`;
    if (one.disputedBy !== undefined)
      return {
        ...one,
        why: `the plan uses ${what}, but some resources have the other value of run "${one.disputedBy}"`,
      };
    return undeclared.includes(one.key) && change + destroy > 0
      ? { ...one, why: `the configuration no longer declares ${what}, so the plan may undo that recovery` }
      : [];
  });
  const [first] = doubts;
  if (first === undefined) return specs === undefined || isDestroy ? [] : listFailbackAcks(specs);
  const why = `${first.why}; if the value is obsolete, run: ${formatReleaseCommand({ name, namespace }, doubts)}`;
  return [{ word: 'KeptVariable', why }];
}

/** The changes of an action without variables may be someone else's, so they do not show that it has done its job. */
function listFailbackAcks(specs: PinnedSpecs): PendingPlan['acks'] {
  const kept = listInheritedFromOtherPlans(specs.recovery, specs.kept);
  return kept.length === 0 || listOwnVariables(specs).length > 0
    ? []
    : [{ word: 'KeptVariable', why: `the action sets no variable, so it ${describeInherited(kept)}` }];
}
