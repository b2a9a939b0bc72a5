/** The claims that GitOps deploys for each placement, as last read (P18.11). An informer would cache every Application. */
import { LRUCache } from 'lru-cache';
import {
  listDeployedClaims,
  type GitOpsObject,
  type ListGitOpsObjects,
} from '../../api/placement/deployed-claims.js';
import { recordedPlanOf } from '../../api/placement/recorded-plan.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';

const DEPLOYED_CLAIMS_TTL_MS = 10_000;
const MAX_ENTRIES = 20_000;
const TIMEOUT_MS = 5000;

export interface DeployedClaims {
  get: (control: DRPlacementControl) => readonly string[];
  /** Reads nothing during a move, which must not wait for this. */
  refresh: (control: DRPlacementControl) => Promise<void>;
}

export function createDeployedClaims(kube: KubeClient): DeployedClaims {
  const claims = new LRUCache<string, string[]>({ max: MAX_ENTRIES });
  const lists = new LRUCache<string, Promise<GitOpsObject[]>>({
    max: MAX_ENTRIES,
    ttl: DEPLOYED_CLAIMS_TTL_MS,
    ttlAutopurge: true,
  });
  const listIn =
    (namespace: string | undefined): ListGitOpsObjects =>
    (type) => {
      const key = `${type.kind}/${namespace}`;
      const list =
        lists.get(key) ??
        kube.list<GitOpsObject>(type, { namespace, timeoutMs: TIMEOUT_MS }).then(
          ({ items }) => items,
          (error: unknown) => {
            // The gate of a move reads the lists itself.
            if (error instanceof KubeError) return [];
            throw error;
          },
        );
      if (!lists.has(key)) lists.set(key, list);
      return list;
    };
  return {
    get: ({ metadata }) => claims.get(metadata.uid ?? '') ?? [],
    async refresh(control) {
      const { metadata, status } = control;
      const isAtRest =
        recordedPlanOf(control)?.done !== undefined && status?.observedGeneration === metadata.generation;
      if (isAtRest)
        claims.set(metadata.uid ?? '', await listDeployedClaims(listIn(metadata.namespace), control));
    },
  };
}
