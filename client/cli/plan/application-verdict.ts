/** Whether the application of a plan is ready, for `drover ready` (O13.10). */
import { findOwningApplication, movePlanName } from '../../../api/plan/application/moves.js';
import { APPLICATION_TYPE } from '../../../api/plan/application/names.js';
import { judgeApplication, type ReadyVerdict } from '../../../api/plan/application/ready.js';
import type { DRApplication, SiteGap } from '../../../api/plan/application/schema.js';
import { findRecoveryReady } from '../../../api/plan/readiness/names.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { ignoring, isForbidden } from '../../../kube/error.js';
import { pollUntil } from '../../../runtime/poll.js';
import { findCurrentVerdict } from './current-plan.js';
import { keyFor } from './resources.js';

export interface ApplicationVerdict extends ReadyVerdict {
  namespace: string;
  name: string;
  gaps: SiteGap[];
}

interface Reading {
  plan: DRPlan;
  application?: ApplicationVerdict;
  isPending?: boolean;
}

/** A survey takes at most 30 s, and may first wait for those of other applications. */
const SURVEY_WAIT = { timeoutMs: 120_000, everyMs: 500 };
/** Only the bridge can find these. */
const FAULTS: readonly string[] = ['InvalidSpec', 'NameTaken', 'NamespaceClaimed'];

/** Waits for the first results of a new application, and for the survey that follows each check of its plans. */
export const readApplicationVerdict = (kube: KubeClient, plan: DRPlan): Promise<Reading> =>
  pollUntil(
    () => readOnce(kube, plan),
    ({ isPending }) => isPending !== true,
    SURVEY_WAIT,
  );

async function readOnce(kube: KubeClient, known: DRPlan): Promise<Reading> {
  const [name, { namespace = '' }] = [findOwningApplication(known), known.metadata];
  if (name === undefined) return { plan: known };
  const application = await kube
    .get<DRApplication>({ ...APPLICATION_TYPE, namespace, name })
    .catch(ignoring(isForbidden));
  if (application === undefined) return { plan: known };
  const found = await Promise.all(
    application.spec.sites.map((site) =>
      kube.get<DRPlan>(keyFor('DRPlan', namespace, movePlanName(name, site))),
    ),
  );
  const plans = found.filter((one) => one !== undefined);
  const plan = plans.find(({ metadata }) => metadata.name === known.metadata.name) ?? known;
  // The condition follows a survey in a later write, so it may still describe the one before.
  const stored = findCurrentVerdict(application);
  const fault =
    stored && FAULTS.includes(stored.reason) ? { reason: stored.reason, message: stored.message } : undefined;
  const verdict = judgeApplication(application, { plans, fault, now: kube.now() });
  const { surveyedAt = '', gaps = [] } = application.status ?? {};
  const isBehind = Date.parse(surveyedAt) < Date.parse(plan.status?.readiness?.evaluatedAt ?? '');
  const checks = findRecoveryReady(plan);
  const isUnchecked = (checks?.reason ?? 'NotEvaluated') === 'NotEvaluated' && plan.status?.phase === 'Ready';
  const getsSurveys = !['InvalidSpec', 'NameTaken', 'PlanInvalid', 'Moving', 'Stale'].includes(
    verdict.reason,
  );
  return {
    plan,
    application: { namespace, name, ...verdict, gaps },
    isPending: getsSurveys && (verdict.reason === 'NotEvaluated' || isBehind || isUnchecked),
  };
}
