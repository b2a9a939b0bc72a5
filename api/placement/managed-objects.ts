/**
 * Defensive readers for the objects exchanged between the hub and its managed clusters, which may be malformed (P3.3).
 * Pure.
 */
import { RAMEN_ANNOTATIONS } from './names.js';
import type {
  ManagedCluster,
  ManagedClusterView,
  ManifestWork,
  RamenCondition,
  VolumeReplicationGroup,
} from './types.js';

/** Message suffixes with which an agent reports that the object does not exist. */
const ABSENT = [/not found$/, /could not find the requested resource$/];
const AVAILABLE = 'ManagedClusterConditionAvailable';

export type ViewState = 'processing' | 'found' | 'absent' | 'failed' | 'malformed';

/**
 * Interprets a view's single condition. No condition yet means `processing`. Several conditions, or one of another
 * type, mean `malformed`.
 */
export function viewState({ status }: ManagedClusterView): ViewState {
  const conditions: unknown = status?.conditions ?? [];
  if (!Array.isArray(conditions)) return 'malformed';
  const [condition, ...more] = conditions as RamenCondition[];
  if (condition === undefined) return 'processing';
  if (more.length > 0 || condition.type !== 'Processing') return 'malformed';
  if (condition.status === 'True' && condition.reason === 'GetResourceProcessing') return 'found';
  if (condition.status !== 'False') return 'malformed';
  const isAbsent =
    condition.reason === 'GetResourceFailed' &&
    ABSENT.some((end) => end.test((condition.message ?? '').trim()));
  return isAbsent ? 'absent' : 'failed';
}

/** Whether a managed cluster's agent is reporting. When it is not, its views keep their last results (P3.4). */
export function isManagedClusterAvailable(cluster: ManagedCluster | undefined): boolean {
  const conditions = cluster?.status?.conditions ?? [];
  return conditions.some(({ type, status }) => type === AVAILABLE && status === 'True');
}

/** Whether a value from a view, an S3 store or a manifest is a well-formed VRG. */
export function isVrg(value: unknown): value is VolumeReplicationGroup {
  const { metadata, spec } = (value ?? {}) as Partial<VolumeReplicationGroup>;
  return (
    typeof value === 'object' &&
    typeof metadata === 'object' &&
    metadata !== null &&
    typeof metadata.name === 'string' &&
    typeof spec === 'object' &&
    spec !== null &&
    typeof spec.replicationState === 'string'
  );
}

/** Returns the last VRG that a view has shown, unless the view reports that it is gone. */
export function vrgInView(view: ManagedClusterView | undefined): VolumeReplicationGroup | undefined {
  const result = view?.status?.result;
  return view !== undefined && viewState(view) !== 'absent' && isVrg(result) ? result : undefined;
}

/** Returns only the objects in a list, because data written by a managed cluster may have any shape. */
export const objectsInList = <T>(value: readonly T[] | undefined): T[] =>
  Array.isArray(value) ? (value as T[]).filter((item) => typeof item === 'object' && item !== null) : [];

/** Returns the VRG in a ManifestWork, or undefined if it contains no well-formed one. */
export function vrgInWork(work: ManifestWork | undefined): VolumeReplicationGroup | undefined {
  const manifests: unknown = work?.spec?.workload?.manifests;
  if (!Array.isArray(manifests)) return undefined;
  const [vrg] = manifests.filter(
    (manifest) =>
      (manifest as { kind?: unknown } | null)?.kind === 'VolumeReplicationGroup' && isVrg(manifest),
  ) as VolumeReplicationGroup[];
  return vrg;
}

/** Returns the DRPlacementControl that owns a ManifestWork, as `namespace/name`, or undefined if that is `own`. */
export function findOtherWorkOwner(
  work: ManifestWork | undefined,
  own: { namespace?: string; name: string },
): string | undefined {
  const {
    [RAMEN_ANNOTATIONS.drpcNamespace]: namespace = own.namespace,
    [RAMEN_ANNOTATIONS.drpcName]: name = own.name,
  } = work?.metadata.annotations ?? {};
  return namespace === own.namespace && name === own.name ? undefined : `${namespace}/${name}`;
}
