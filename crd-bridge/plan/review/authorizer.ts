/** Authorizes users with SubjectAccessReviews. The bridge keeps no permission list of its own. */
import type { Refusal } from '../../../api/core/refusal.js';
import { ACCOUNT_VERBS, PLAN_RESOURCE } from '../../../api/plan/plan-verbs.js';
import type { PlanVerb } from '../../../api/plan/plan-verbs.js';
import { PLURALS } from '../../../api/core/group.js';
import type { KubeClient } from '../../../kube/client.js';
import { createAccessChecker } from '../../core/admission/access.js';
import type { Subject } from '../../core/admission/access.js';
import type { AuthorizationMode } from '../../core/admission/review.js';

/** Authorizes users for operations on plans. */
export interface PlanAuthorizer {
  readonly mode: AuthorizationMode;
  /** Returns a rejection unless the subject has at least one of the verbs on the plan. */
  onPlan(
    subject: Subject,
    verbs: readonly PlanVerb[],
    plan: { namespace: string; name: string },
  ): Promise<Refusal | undefined>;
  /** Returns a rejection unless the subject may run a plan as the service account. */
  useAccount(
    subject: Subject,
    account: { namespace: string; name: string },
    plan: string,
  ): Promise<Refusal | undefined>;
  /**
   * Whether the subject may write the status of executions in the namespace, regardless of the mode. Such a user can
   * already make any claim about a run. Returns false if the check fails.
   */
  mayWriteStatus(subject: Subject, of: { namespace: string }): Promise<boolean>;
  /** Returns a rejection unless the subject may read the workflow that the plan uses. */
  readWorkflow(
    subject: Subject,
    workflow: { namespace: string; name: string },
    plan: string,
  ): Promise<Refusal | undefined>;
}

/** Creates an authorizer that queries the API server on every call. */
export function createPlanAuthorizer(kube: KubeClient, mode: AuthorizationMode): PlanAuthorizer {
  const may = createAccessChecker(kube);

  async function mayAny(
    subject: Subject,
    verbs: readonly string[],
    on: { group: string; resource: string; namespace: string; name: string },
  ): Promise<boolean> {
    for (const verb of verbs) if (await may(subject, { ...on, verb })) return true;
    return false;
  }

  return {
    mode,
    async onPlan(subject, verbs, { namespace, name }) {
      if (mode === 'Off') return undefined;
      if (await mayAny(subject, verbs, { ...PLAN_RESOURCE, namespace, name })) return undefined;
      const wanted = verbs.map((verb) => `"${verb}"`).join(' or ');
      return {
        reason: 'NotAuthorized',
        message: `user ${JSON.stringify(subject.user)} may not ${verbs.join(' or ')} plan "${namespace}/${name}"; an administrator can grant the verb ${wanted} on ${PLAN_RESOURCE.resource}.${PLAN_RESOURCE.group}/${name} in that namespace (ClusterRole drover-operator has all verbs)`,
      };
    },
    async useAccount(subject, { namespace, name }, plan) {
      if (mode === 'Off') return undefined;
      if (await mayAny(subject, ACCOUNT_VERBS, { group: '', resource: 'serviceaccounts', namespace, name })) {
        return undefined;
      }
      return {
        reason: 'NotAuthorized',
        message: `user ${JSON.stringify(subject.user)} may not use service account "${namespace}/${name}", which plan "${plan}" runs as; an administrator can grant the verb "use" on serviceaccounts/${name} in that namespace`,
      };
    },
    async mayWriteStatus(subject, { namespace }) {
      const { group } = PLAN_RESOURCE;
      const status = {
        group,
        resource: PLURALS.DRPlanExecution,
        subresource: 'status',
        verb: 'patch',
        namespace,
      };
      return may(subject, status).catch(() => false);
    },
    async readWorkflow(subject, { namespace, name }, plan) {
      if (mode === 'Off') return undefined;
      const { group } = PLAN_RESOURCE;
      if (await mayAny(subject, ['get'], { group, resource: PLURALS.DRWorkflow, namespace, name }))
        return undefined;
      return {
        reason: 'NotAuthorized',
        message: `user ${JSON.stringify(subject.user)} may not read workflow "${namespace}/${name}", which plan "${plan}" uses; an administrator can grant the verb "get" on ${PLURALS.DRWorkflow}.${group}/${name} in that namespace`,
      };
    },
  };
}
