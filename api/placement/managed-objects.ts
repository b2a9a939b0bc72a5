/** Reads what passes between the hub and its managed clusters, whatever shape it has (P3.3). Pure. */
import { RAMEN_ANNOTATIONS } from './names.js';
import type {
  ManagedCluster,
  ManagedClusterView,
  ManifestWork,
  RamenCondition,
  VolumeReplicationGroup,
} from './types.js';

/** The ends of a message by which an agent says that there is no such object. */
const ABSENT = [/not found$/, /could not find the requested resource$/];
const AVAILABLE = 'ManagedClusterConditionAvailable';

/** What a view's one condition says. */
export type ViewState = 'processing' | 'found' | 'absent' | 'failed' | 'malformed';

/** Reads the one condition of a view. None yet: `processing`. More than one, or another: `malformed`. */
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

/** Whether a managed cluster's agent is heard; what it last said stays in its views when it is not (P3.4). */
export function isHeard(cluster: ManagedCluster | undefined): boolean {
  const conditions = cluster?.status?.conditions ?? [];
  return conditions.some(({ type, status }) => type === AVAILABLE && status === 'True');
}

/** Whether a value from a view, a store or a manifest is a VRG that can be read. */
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

/** What a managed cluster has written may have any shape. */
export const listOf = <T>(value: readonly T[] | undefined): T[] =>
  Array.isArray(value) ? (value as T[]).filter((item) => typeof item === 'object' && item !== null) : [];

/** The VRG in a ManifestWork; undefined where it holds none that can be read. */
export function vrgInWork(work: ManifestWork | undefined): VolumeReplicationGroup | undefined {
  const manifests: unknown = work?.spec?.workload?.manifests;
  if (!Array.isArray(manifests)) return undefined;
  const [vrg] = manifests.filter(
    (manifest) =>
      (manifest as { kind?: unknown } | null)?.kind === 'VolumeReplicationGroup' && isVrg(manifest),
  ) as VolumeReplicationGroup[];
  return vrg;
}

/** The DRPlacementControl that a ManifestWork is marked for, as `namespace/name`, unless that is this one. */
export function otherOwnerOf(
  work: ManifestWork | undefined,
  own: { namespace?: string; name: string },
): string | undefined {
  const {
    [RAMEN_ANNOTATIONS.drpcNamespace]: namespace = own.namespace,
    [RAMEN_ANNOTATIONS.drpcName]: name = own.name,
  } = work?.metadata.annotations ?? {};
  return namespace === own.namespace && name === own.name ? undefined : `${namespace}/${name}`;
}
