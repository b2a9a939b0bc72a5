/** Asks the API server who the user is and what the user may do. */
import type { Transport } from '../../../../kube/transport.js';
import type { AccessRules } from '../../protocol.js';

export async function reviewIdentity(api: Transport): Promise<{ user: string; groups: string[] }> {
  const { status } = await api.json<{ status: { userInfo: { username: string; groups?: string[] } } }>({
    method: 'POST',
    path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
  });
  return { user: status.userInfo.username, groups: status.userInfo.groups ?? [] };
}

export async function reviewRules(api: Transport, namespace: string): Promise<AccessRules> {
  const { status } = await api.json<{
    status: { resourceRules: AccessRules['rules'] | null; incomplete: boolean };
  }>({
    method: 'POST',
    path: '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews',
    body: { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectRulesReview', spec: { namespace } },
  });
  return { rules: status.resourceRules ?? [], isIncomplete: status.incomplete };
}
