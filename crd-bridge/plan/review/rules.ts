import { buildShapes } from '../../../api/core/schemas/shape.js';
import { createOpenApi } from '../../../kube/openapi.js';
import type { PlanKind } from '../kinds/dr-plan.js';
import type { WorkflowKind } from '../kinds/dr-workflow.js';
import type { DrDeps } from '../types.js';
import { checkNotOwned, reviewApplication } from '../application/review.js';
import { reviewPlan, reviewWorkflow } from './definitions.js';
import { reviewExecutionDeletion, reviewPlanDeletion, reviewWorkflowDeletion } from './deletions.js';
import { reviewExecution } from './executions.js';
import { keepWrittenFor } from './keep-written-for.js';
import { createReviewLookups } from './lookups.js';
import { allowedResponse, forbiddenResponse } from '../../core/admission/review.js';
import type { ReviewRequest, ReviewResponse } from '../../core/admission/review.js';
import type { KindReview } from '../../core/controller.js';
import { stampExecution } from './stamp.js';
import { createPlanAuthorizer } from './authorizer.js';
import { reviewPolicy } from './policies.js';

/** Creates the admission handlers for the DR plan kinds. They use the bridge's own caches and validation. */
export function createPlanAdmissionRules(
  dr: DrDeps,
  kinds: { workflows: WorkflowKind; plans: PlanKind },
): KindReview {
  const lookups = createReviewLookups(dr);
  const authority = createPlanAuthorizer(dr.kube, dr.settings.authorization);
  const { kube, caches, settings, log } = dr;
  const openApi = createOpenApi(kube, buildShapes);
  const definitions = { ...kinds, kube, caches, settings, log, lookups, authority, openApi };

  async function validate(request: ReviewRequest): Promise<ReviewResponse> {
    const { kind, operation, object, oldObject } = request;
    if (kind === 'DRPolicy') return reviewPolicy(dr, request);
    if (kind === 'DRApplication') return reviewApplication({ ...definitions, dr }, request);
    const owned = await checkNotOwned({ dr, lookups }, request);
    if (owned !== undefined) return forbiddenResponse(owned);
    if (operation === 'DELETE') {
      if (oldObject === undefined) return allowedResponse();
      if (kind === 'DRWorkflow') return reviewWorkflowDeletion({ dr, lookups }, oldObject);
      if (kind === 'DRPlan') return reviewPlanDeletion({ dr, lookups, plans: kinds.plans }, oldObject);
      if (kind === 'DRPlanExecution')
        return reviewExecutionDeletion({ dr, lookups }, oldObject, request.isDryRun);
      return allowedResponse();
    }
    if (object === undefined) return allowedResponse();
    switch (kind) {
      case 'DRWorkflow':
        return reviewWorkflow(definitions, request, object);
      case 'DRPlan':
        return reviewPlan(definitions, request, object);
      case 'DRPlanExecution':
        return reviewExecution({ dr, plans: kinds.plans, lookups, authority }, request, object);
      default:
        return allowedResponse();
    }
  }

  return {
    validate,
    stamp: (request) =>
      request.kind === 'DRPlan'
        ? keepWrittenFor(request)
        : stampExecution({ dr, authority, lookups }, request),
  };
}
