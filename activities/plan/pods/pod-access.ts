/** Decides which pods an Exec or a Service call may reach (S11.6). */
import { FAKE_NODE_NAME } from '../../../api/core/pod-status.js';
import { formatFieldValue } from '../../../api/core/schemas/fields.js';
import type { PodAccess } from '../../../api/plan/policy.js';
import { RenderError } from '../../../api/plan/template/render-scope.js';
import type { RenderScope } from '../../../api/plan/template/render-scope.js';
import { renderString } from '../../../api/plan/template/render.js';
import { isLabel } from '../../../api/plan/validate/names.js';
import type { PermanentFailure } from '../../core/attempt-failure.js';
import { policyRefused } from '../../core/attempt-failure.js';
import type { EgressPolicy } from '../../core/egress.js';
import { softenedFinding, type PreflightFinding } from '../../core/finding.js';
import { problemFinding } from '../../core/finding.js';
import type { KubeFailure } from '../../core/kube-errors.js';
import type { Pod } from '../../core/pod-diagnosis.js';
import { refuseAction } from '../attempt/failure.js';
import type { Attempt } from '../attempt/handler.js';

export const POD_TYPE = { apiVersion: 'v1', kind: 'Pod' } as const;

/** The names that the charts of Drover and Temporal give their pods. */
const OWN_APPLICATIONS: readonly (string | undefined)[] = ['drover', 'drover-temporal-dev', 'temporal'];

export type PodContext = Pick<Attempt, 'kube' | 'policy' | 'signal'> & { egress: EgressPolicy };

/** It also applies to a `target`, whose kubeconfig may lead to Drover's own cluster. */
export function checkNamespaceAccess(
  access: PodAccess,
  namespace: string,
  { policy, egress }: PodContext,
): PermanentFailure | undefined {
  const why = egress.ownNamespaces.includes(namespace)
    ? `namespace ${namespace} has pods of Drover or Temporal, which no action may reach`
    : policy.refusePodAccess(access, namespace);
  return why === undefined ? undefined : policyRefused(why);
}

export function checkReachablePod(
  access: PodAccess,
  pod: Pod,
  { policy }: PodContext,
): PermanentFailure | undefined {
  const { namespace = '', name, labels } = pod.metadata;
  const shown = `pod ${namespace}/${name}`;
  if (OWN_APPLICATIONS.includes(labels?.['app.kubernetes.io/name']))
    return policyRefused(`${shown} belongs to Drover or Temporal, which no action may reach`);
  const why = policy.refusePodAccess(access, namespace, pod);
  if (why !== undefined) return policyRefused(`${shown}: ${why}`);
  return pod.spec?.nodeName === FAKE_NODE_NAME
    ? refuseAction(
        'SimulatedPod',
        `${shown} is simulated, because the local environment runs no containers; run this action on a real cluster`,
      )
    : undefined;
}

/**
 * An empty name must not select the default, or every object.
 *
 * @throws RenderError
 */
export function renderObjectName(
  text: string,
  field: string,
  form: 'label' | 'subdomain',
  scope: RenderScope,
): string {
  const name = renderString(text, scope);
  if ((form === 'label' ? [name] : name.split('.')).every(isLabel)) return name;
  throw new RenderError(
    'InvalidName',
    `${field} is ${formatFieldValue(name)}; must be a name of lowercase letters, digits and "-"`,
  );
}

/** Earlier actions may still start the pods, so their absence proves nothing. */
export const toPodFinding = (failure: KubeFailure): PreflightFinding =>
  failure.kind === 'retry' || failure.reason === 'SeveralPods'
    ? softenedFinding('notChecked', 'NotYetDecidable', failure)
    : problemFinding(failure);
