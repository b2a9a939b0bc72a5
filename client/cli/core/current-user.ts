import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';

export interface CurrentUser {
  user: string;
  groups: string[];
}

/** Asks the API server who the caller is. Returns undefined if it refuses, so use the result only for advice. */
export async function findCurrentUser(kube: KubeClient): Promise<CurrentUser | undefined> {
  try {
    const { status } = await kube.raw<{ status?: { userInfo?: { username?: string; groups?: string[] } } }>({
      method: 'POST',
      path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
      body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
    });
    const { username: user, groups = [] } = status?.userInfo ?? {};
    return user === undefined ? undefined : { user, groups };
  } catch (error) {
    if (error instanceof KubeError) return undefined;
    throw error;
  }
}
