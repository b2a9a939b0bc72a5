/** Pure rules for the claims of a StatefulSet. */
import { isObject } from '../../../../../api/core/json.js';
import type { KubeObject } from '../../../../../kube/object.js';

export type RetentionField = 'whenScaled' | 'whenDeleted';

interface SetSpec {
  replicas?: number | null;
  ordinals?: { start?: number } | null;
  volumeClaimTemplates?: { metadata?: { name?: string } }[];
  persistentVolumeClaimRetentionPolicy?: Partial<Record<RetentionField, string>> | null;
}

const specOf = ({ spec }: KubeObject): SetSpec => (isObject(spec) ? spec : {});

export const isStatefulSet = ({ apiVersion, kind }: Pick<KubeObject, 'apiVersion' | 'kind'>): boolean =>
  apiVersion === 'apps/v1' && kind === 'StatefulSet';

export const readPolicy = (set: KubeObject, field: RetentionField): string | undefined =>
  specOf(set).persistentVolumeClaimRetentionPolicy?.[field];

export const deletesWhenScaled = (set: KubeObject): boolean => readPolicy(set, 'whenScaled') === 'Delete';

export const readReplicas = (set: KubeObject): number => specOf(set).replicas ?? 1;

/** Each claim's name is one of these and the ordinal of its pod. */
export const listClaimPrefixes = (set: KubeObject): string[] =>
  isStatefulSet(set)
    ? (specOf(set).volumeClaimTemplates ?? []).map(
        ({ metadata }) => `${metadata?.name}-${set.metadata.name}-`,
      )
    : [];

export const deletesClaimsWithSet = (set: KubeObject): boolean =>
  listClaimPrefixes(set).length > 0 && readPolicy(set, 'whenDeleted') === 'Delete';

/** @returns undefined if the claim is not one of the StatefulSet's */
export function findOrdinal(set: KubeObject, claim: KubeObject): number | undefined {
  const [, prefix = '', ordinal] = /^(.+-)(\d+)$/.exec(claim.metadata.name) ?? [];
  return listClaimPrefixes(set).includes(prefix) ? Number(ordinal) : undefined;
}

function listOrdinals(set: KubeObject, count: number): number[] {
  const start = specOf(set).ordinals?.start ?? 0;
  return Array.from({ length: count }, (_, index) => start + index);
}

/** The claims that `whenScaled: Delete` would delete if `current` becomes `next`. */
export function listScaledAwayClaims(
  current: KubeObject,
  next: KubeObject,
): { namespace: string | undefined; name: string }[] {
  if (!isStatefulSet(current)) return [];
  // A new policy also reaches the pods that an earlier scale-down has not ended yet.
  const hasNewPolicy = deletesWhenScaled(next) && !deletesWhenScaled(current);
  const pods = hasNewPolicy && isObject(current.status) ? Number(current.status.replicas ?? 0) : 0;
  const kept = new Set(listOrdinals(next, Math.min(readReplicas(next), MAX_REPLICAS)));
  const { namespace } = current.metadata;
  return listOrdinals(current, Math.min(Math.max(readReplicas(current), pods), MAX_REPLICAS))
    .filter((ordinal) => !kept.has(ordinal))
    .flatMap((ordinal) =>
      listClaimPrefixes(current).map((prefix) => ({ namespace, name: prefix + ordinal })),
    );
}

/** A cluster has no more pods, and a mistyped count must not exhaust the worker's memory. */
const MAX_REPLICAS = 150_000;

export const usesOrdinal = (set: KubeObject, ordinal: number): boolean => {
  const start = specOf(set).ordinals?.start ?? 0;
  return ordinal >= start && ordinal < start + readReplicas(set);
};

export function withRetainWhenScaled(set: KubeObject): KubeObject {
  const spec = specOf(set);
  const policy = { ...spec.persistentVolumeClaimRetentionPolicy, whenScaled: 'Retain' };
  return { ...set, spec: { ...spec, persistentVolumeClaimRetentionPolicy: policy } };
}
