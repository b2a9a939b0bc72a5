/**
 * Authenticates and authorizes callers of Drover's endpoints by delegating to the API server, as Kubernetes components
 * do.
 */
import type { KubeClient } from './client.js';

/**
 * The permission that a caller needs: a verb on a resource in all namespaces, on one object or its subresource, or on a
 * non-resource URL.
 */
export type CallerPermission =
  | {
      resourceAttributes: {
        group: string;
        resource: string;
        verb: string;
        subresource?: string;
        namespace?: string;
        name?: string;
      };
    }
  | { nonResourceAttributes: { path: string; verb: string } };

/** The result of authenticating and authorizing a caller. */
export type CallerReview =
  | { kind: 'allowed'; user: string }
  | { kind: 'refused'; status: 401 | 403; message: string };

interface TokenReview {
  status?: {
    authenticated?: boolean;
    audiences?: string[];
    user?: { username?: string; uid?: string; groups?: string[]; extra?: Record<string, string[]> };
  };
}

interface SubjectAccessReview {
  status?: { allowed?: boolean };
}

/** The pod that a projected service account token is bound to. */
export interface TokenPod {
  /** `system:serviceaccount:NAMESPACE:NAME`. */
  user: string;
  pod: string;
}

/**
 * Finds the pod that a token is bound to, using a TokenReview.
 *
 * @returns undefined if the token has another audience or is not bound to a pod
 * @throws KubeError if the request to the API server fails
 */
export async function reviewPodToken(
  kube: Pick<KubeClient, 'create'>,
  token: string,
  audience: string,
): Promise<TokenPod | undefined> {
  const { status } = await kube.create<TokenReview>({
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    metadata: { name: '' },
    spec: { token, audiences: [audience] },
  });
  const user = status?.user?.username;
  const pod = status?.user?.extra?.['authentication.kubernetes.io/pod-name']?.[0];
  // An API server without audience support would accept any token.
  const hasAudience = status?.authenticated === true && status.audiences?.includes(audience) === true;
  return hasAudience && user !== undefined && pod !== undefined ? { user, pod } : undefined;
}

/**
 * Authenticates a token (TokenReview) and authorizes its user (SubjectAccessReview).
 *
 * @param token the token from `Authorization: Bearer`
 * @param audience the required audience; defaults to the API server itself
 * @param action describes the access in messages: `is not allowed to ACTION`
 * @throws KubeError if the request to the API server fails
 */
export async function reviewCaller(
  kube: Pick<KubeClient, 'create'>,
  token: string | undefined,
  { access, action, audience }: { access: CallerPermission; action: string; audience?: string },
): Promise<CallerReview> {
  if (token === undefined)
    return unauthenticated('a Kubernetes token is required; send Authorization: Bearer TOKEN');
  const { status } = await kube.create<TokenReview>({
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    metadata: { name: '' },
    spec: { token, ...(audience !== undefined && { audiences: [audience] }) },
  });
  const user = status?.user;
  const name = user?.username ?? '';
  // A blank user name would be authorized by its groups alone. An API server without audience support would accept any
  // token.
  const hasAudience = audience === undefined || status?.audiences?.includes(audience) === true;
  if (status?.authenticated !== true || user === undefined || name.trim() === '' || !hasAudience)
    return unauthenticated('the cluster did not accept this token');
  const review = await kube.create<SubjectAccessReview>({
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    metadata: { name: '' },
    spec: {
      user: name,
      uid: user.uid,
      groups: user.groups?.filter((group) => group.trim() !== ''),
      extra: user.extra,
      ...access,
    },
  });
  return review.status?.allowed === true
    ? { kind: 'allowed', user: name }
    : { kind: 'refused', status: 403, message: `"${name}" is not allowed to ${action}` };
}

const unauthenticated = (message: string): CallerReview => ({ kind: 'refused', status: 401, message });

/**
 * Authorizes callers that have `get` permission on the path as an RBAC non-resource URL, as the API server does for its
 * own paths.
 */
export const authorizePaths =
  (kube: Pick<KubeClient, 'create'>) =>
  ({ token, path }: { token: string | undefined; path: string }): Promise<CallerReview> =>
    reviewCaller(kube, token, {
      access: { nonResourceAttributes: { path, verb: 'get' } },
      action: `get the non-resource URL ${path}`,
    });
