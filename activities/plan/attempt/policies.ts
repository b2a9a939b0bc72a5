import { policyFor } from '../../../api/plan/policy.js';
import type { Policy } from '../../../api/plan/policy.js';
import { API_VERSION } from '../../../api/core/group.js';
import type { DRPolicy, DRPolicySpec } from '../../../api/plan/schema/policy.js';
import type { KubeClient } from '../../../kube/client.js';
import { isKindNotFound, isRetryable, KubeError } from '../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';

/** Provides the current policy for a namespace. */
export interface PolicyCache {
  /**
   * While the API server is unavailable, the last policies read stay in effect. A failover must not wait just to read
   * the same policies again.
   *
   * @throws KubeError if the policies could not be read at all, in which case the action does nothing
   */
  forNamespace(namespace: string): Promise<Policy>;
  /** Forces a fresh read next time, so that nothing is rejected based on outdated policies. */
  invalidate(): void;
}

/** Maximum time before a policy change takes effect. */
const CACHE_TTL_MS = 5000;
/** What a silent API server costs an action, once there are policies to fall back on. */
const REFRESH_MS = 3000;

/** Reads policies with the controller's own permissions. */
export function createPolicyCache(kube: KubeClient): PolicyCache {
  let reading: { at: number; specs: Promise<DRPolicySpec[]> } | undefined;
  let last: DRPolicySpec[] | undefined;
  async function read(): Promise<DRPolicySpec[]> {
    try {
      const { items } = await kube.list<DRPolicy>(
        { apiVersion: API_VERSION, kind: 'DRPolicy' },
        last && { timeoutMs: REFRESH_MS },
      );
      last = items.map(({ spec }) => spec);
      return last;
    } catch (error) {
      // Without the kind, no policy exists. Unlike a bridge, a worker does not wait for the CRDs.
      if (isKindNotFound(error)) return [];
      if (last !== undefined && isRetryable(error)) return last;
      throw error;
    }
  }
  return {
    async forNamespace(namespace) {
      if (reading === undefined || Date.now() - reading.at > CACHE_TTL_MS) {
        const specs = read();
        reading = { at: Date.now(), specs };
        specs.catch(() => {
          reading = undefined;
        });
      }
      return policyFor(namespace, await reading.specs);
    },
    invalidate() {
      reading = undefined;
    },
  };
}

/** Reports a refused write as an API error that is not retried. */
export function throwIfRefused(why: string | undefined): void {
  if (why !== undefined) throw new KubeError(why, { code: 422, reason: 'PolicyRefused' });
}

/**
 * Wraps a client so that it rejects any write that the policy forbids, for every caller. Only kinds are checked,
 * not operations, so the steps of an allowed operation, such as its undo, are allowed too.
 */
export function withPolicyGuard(kube: KubeClient, policy: Policy): KubeClient {
  const check = (object: Record<string, unknown>): void => throwIfRefused(policy.refuseObject(object));
  const keyed = ({ apiVersion, kind, name, namespace }: ObjectKey, patch: unknown): KubeObject => ({
    ...(typeof patch === 'object' && patch !== null && !Array.isArray(patch) ? patch : {}),
    apiVersion,
    kind,
    metadata: {
      ...(patch as { metadata?: KubeObject['metadata'] } | undefined)?.metadata,
      name,
      ...(namespace !== undefined && { namespace }),
    },
  });
  return {
    ...kube,
    async create(object, options) {
      check(object);
      return kube.create(object, options);
    },
    async replace(object, options) {
      check(object);
      return kube.replace(object, options);
    },
    async patch(key, patch, options) {
      check(keyed(key, patch));
      return kube.patch(key, patch, options);
    },
    async delete(key, options) {
      check(keyed(key, undefined));
      return kube.delete(key, options);
    },
    as: (who) => withPolicyGuard(kube.as(who), policy),
  };
}
