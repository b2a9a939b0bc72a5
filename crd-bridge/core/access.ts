/** Asks the API server who may do what (SubjectAccessReview): this program keeps no list of its own. */
import type { KubeClient } from '../../kube/client.js';
import type { ReviewRequest } from './review.js';

/** Who asks, as the API server has authenticated them. */
export interface Subject {
  user: string;
  uid?: string;
  groups?: string[];
  extra?: Record<string, string[]>;
}

/** Who sent a request. */
export const subjectOf = ({ user, groups, userUid, userExtra }: ReviewRequest): Subject => ({
  user,
  ...(groups !== undefined && { groups }),
  ...(userUid !== undefined && { uid: userUid }),
  ...(userExtra !== undefined && { extra: userExtra }),
});

/** What somebody wants to do. */
export interface AccessAttributes {
  group: string;
  resource: string;
  subresource?: string;
  verb: string;
  namespace: string;
  /** Absent: to all of them. */
  name?: string;
}

/** Whether somebody may do something. Rejects where nobody can tell. */
export type AskAccess = (subject: Subject, attributes: AccessAttributes) => Promise<boolean>;

/** The webhook's own deadline is the API server's patience. */
const TIMEOUT_MS = 2000;

/** Asks the API server each time. */
export function createAccess(kube: Pick<KubeClient, 'raw'>): AskAccess {
  return async ({ user, uid, groups = [], extra }, attributes) => {
    // An empty user with groups would be judged by its groups alone.
    if (user.trim() === '') return false;
    const review = await kube.raw<{ status?: { allowed?: boolean } }>({
      method: 'POST',
      path: '/apis/authorization.k8s.io/v1/subjectaccessreviews',
      timeoutMs: TIMEOUT_MS,
      body: {
        apiVersion: 'authorization.k8s.io/v1',
        kind: 'SubjectAccessReview',
        spec: {
          user,
          groups: groups.filter((group) => group.trim() !== ''),
          ...(uid !== undefined && { uid }),
          ...(extra !== undefined && { extra }),
          resourceAttributes: attributes,
        },
      },
    });
    return review.status?.allowed === true;
  };
}
