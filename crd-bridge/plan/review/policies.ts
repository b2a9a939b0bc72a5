/** Admission reviews for policies: validates the spec and reports the plans that it would invalidate. */
import { errorsOf } from '../../../api/core/problem.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';
import type { DRPolicy, DRPolicySpec } from '../../../api/plan/schema/policy.js';
import { validatePolicySpec } from '../../../api/plan/validate/index.js';
import { checkPolicy } from '../../../api/plan/validate/policy/policy.js';
import { allowedResponse, responseForProblems } from '../../core/admission/review.js';
import type { ReviewedObject, ReviewRequest, ReviewResponse } from '../../core/admission/review.js';
import type { DrDeps } from '../types.js';

/** Time budget for checking plans. The check only produces warnings. */
const PLANS_BUDGET_MS = 50;

/** Reviews a created, updated or deleted policy. Plans that it would invalidate cause warnings, never a rejection. */
export function reviewPolicy(
  dr: Pick<DrDeps, 'caches' | 'policies' | 'settings'>,
  { operation, object, oldObject }: ReviewRequest,
): ReviewResponse {
  if (operation === 'DELETE') return allowedResponse(warnAboutAffectedPlans(dr, { before: oldObject }));
  const response = responseForProblems(validatePolicySpec(object));
  if (!response.allowed) return response;
  return {
    ...response,
    warnings: [...warnAboutAffectedPlans(dr, { before: oldObject, after: object }), ...response.warnings],
  };
}

/** Returns warnings for plans that are valid now and would be invalid after the policy change. */
function warnAboutAffectedPlans(
  { caches, policies, settings }: Pick<DrDeps, 'caches' | 'policies' | 'settings'>,
  { before, after }: { before?: ReviewedObject | undefined; after?: ReviewedObject | undefined },
): Warning[] {
  const name = (before ?? after)?.metadata.name;
  const others = policies().filter(({ metadata }) => metadata.name !== name);
  const next: DRPolicySpec[] = [
    ...others,
    ...(after === undefined ? [] : [after as unknown as DRPolicy]),
  ].map(({ spec }) => spec);
  const lookup = (namespace: string, workflow: string) => caches.workflows.get(namespace, workflow);
  const deadline = Date.now() + PLANS_BUDGET_MS;
  const warnings: Warning[] = [];
  for (const plan of caches.plans.list()) {
    if (Date.now() > deadline) break;
    if (plan.status?.phase === 'Invalid' || plan.status === undefined) continue;
    const account = plan.spec.serviceAccountName ?? settings.defaultServiceAccount;
    const [first] = errorsOf(checkPolicy(plan, lookup, next, account));
    if (first === undefined) continue;
    warnings.push(
      asWarning(
        'InvalidatesPlan',
        `makes DRPlan "${plan.metadata.namespace ?? ''}/${plan.metadata.name}" Invalid: ${first.path}: ${first.message}`,
      ),
    );
  }
  return warnings;
}
