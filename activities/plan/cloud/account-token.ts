/**
 * Requests a token for a plan's ServiceAccount (S13.1, S13.3). The worker asks as itself: RBAC cannot limit audiences,
 * so a ServiceAccount with this permission would let a plan's Jobs request any token.
 */
import { accountUser } from '../../../api/core/service-account.js';
import { describeReservedAudience } from '../../../api/plan/cloud/audiences.js';
import { NEEDS_SERVICE_ACCOUNT } from '../../../api/plan/validate/policy/tokens.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { policyRefused } from '../../core/attempt-failure.js';
import { fromKubeError } from '../../core/kube-errors.js';
import { refuseAction } from '../attempt/failure.js';
import type { PlanAccount, TokenFailure } from './identity.js';

const API_VERSION = 'authentication.k8s.io/v1';
/** The shortest lifetime that Kubernetes accepts. */
const TOKEN_SECONDS = 600;
const PERMISSION_HINT =
  'grant the worker "create" on serviceaccounts/token for this ServiceAccount, with cloudIdentity: true for the namespace in the chart\'s planNamespaces, or with a Role';

interface TokenRequest {
  spec: { audiences: string[] };
  status: { token: string };
}

/** @param kube has the worker's identity on the management cluster */
export async function requestAccountToken(
  kube: Pick<KubeClient, 'raw'>,
  { namespace, name, audience }: PlanAccount & { audience: string },
  signal: AbortSignal,
): Promise<{ token: string } | TokenFailure> {
  const create = <T>(path: string, body: object): Promise<T> =>
    kube.raw({ method: 'POST', path, body: { apiVersion: API_VERSION, ...body }, signal });
  const request = (audiences: string[]): Promise<TokenRequest> =>
    create(`/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`, {
      kind: 'TokenRequest',
      spec: { audiences, expirationSeconds: TOKEN_SECONDS },
    });
  try {
    const self = await create<{ status: { userInfo: { username?: string } } }>(
      `/apis/${API_VERSION}/selfsubjectreviews`,
      { kind: 'SelfSubjectReview' },
    );
    if (self.status.userInfo.username === accountUser(namespace, name))
      return policyRefused(NEEDS_SERVICE_ACCOUNT);
    // The API server publishes its audiences only as the default of a request. That token is dropped.
    const { spec: own } = await request([]);
    if (own.audiences.includes(audience)) return policyRefused(describeReservedAudience(audience));
    return { token: (await request([audience])).status.token };
  } catch (error) {
    const what = `cannot get a token for ServiceAccount ${namespace}/${name}`;
    if (error instanceof KubeError) return toTokenFailure(error, what);
    if (!signal.aborted) throw error;
    return retryLater(`${what}: the management cluster has not responded`);
  }
}

export const retryLater = (message: string): TokenFailure => ({
  kind: 'retry',
  reason: 'TokenFailed',
  message,
  round: 'Refused',
});

function toTokenFailure(error: KubeError, what: string): TokenFailure {
  const message = `${what}: ${error.message}${error.code === 403 ? `; ${PERMISSION_HINT}` : ''}`;
  return fromKubeError(error, { identity: 'the worker', effect: 'None' }).kind === 'retry'
    ? retryLater(message)
    : refuseAction('TokenFailed', message);
}
