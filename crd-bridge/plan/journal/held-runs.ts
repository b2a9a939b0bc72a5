/** The executions that wait because the site was off (S10.12). */
import { isOpenRun, isPreview, parentLinkOf } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { HeldTerms } from '../../../runtime/journal/hold.js';
import type { DrDeps } from '../types.js';

type Caches = Pick<DrDeps['caches'], 'executions'>;

function isPartOfEmergency({ executions }: Caches, execution: DRPlanExecution): boolean {
  const chain = new Set([execution]);
  for (const one of chain) {
    if (one.spec.runMode === 'Emergency') return true;
    const link = parentLinkOf(one);
    const parent = link && executions.get(one.metadata.namespace, link.name);
    if (parent !== undefined) chain.add(parent);
  }
  return false;
}

export const findHeldTerms = (caches: Caches, execution: DRPlanExecution): HeldTerms => ({
  created: execution.metadata.creationTimestamp,
  ...(isPartOfEmergency(caches, execution) && { isEmergency: true }),
});

export const isHeldRun = (
  { journal, caches }: Pick<DrDeps, 'caches' | 'journal'>,
  execution: DRPlanExecution,
): boolean =>
  isOpenRun(execution) &&
  !isPreview(execution) &&
  journal?.site.journal.holds(findHeldTerms(caches, execution)) === true;
