/** Checks permissions with SubjectAccessReviews. The bridge has no access list of its own. */
import type { KubeClient } from '../../../kube/client.js';
import type { ReviewRequest } from './review.js';

/** A user as authenticated by the API server. */
export interface Subject {
  user: string;
  uid?: string;
  groups?: string[];
  extra?: Record<string, string[]>;
}

export const subjectOf = ({ user, groups, userUid, userExtra }: ReviewRequest): Subject => ({
  user,
  ...(groups !== undefined && { groups }),
  ...(userUid !== undefined && { uid: userUid }),
  ...(userExtra !== undefined && { extra: userExtra }),
});

/** The resource attributes of a SubjectAccessReview. */
export interface AccessAttributes {
  group: string;
  resource: string;
  subresource?: string;
  verb: string;
  namespace: string;
  /** If absent, all objects of the resource. */
  name?: string;
}

/** Checks whether a user has a permission. Rejects if the check itself fails. */
export type AccessChecker = (subject: Subject, attributes: AccessAttributes) => Promise<boolean>;

/** Must be shorter than the API server's timeout for the webhook. */
const TIMEOUT_MS = 2000;

/** Results are not cached. */
export function createAccessChecker(kube: Pick<KubeClient, 'raw'>): AccessChecker {
  return async ({ user, uid, groups = [], extra }, attributes) => {
    // An empty user name would be authorized by its groups alone.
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
