/** Finds the syncers that apply an object, and reads their state (S19.1). */
import { FIELD_MANAGER, GROUP } from '../../../api/core/group.js';
import { readPath } from '../../../api/core/json.js';
import { groupOf } from '../../../api/plan/effects/targets.js';
import { parseSyncerEntry, SYNCER_TYPES, type GitOps } from '../../../api/plan/gitops.js';
import type { KubeClient } from '../../../kube/client.js';
import { ignoring, isForbidden, isKindNotFound, isNotFound, KubeError } from '../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { getObjectIfServed } from '../objects/objects.js';

export interface Syncer {
  /** `namespace/Kind/name`, without the namespace if that is unknown. A tool that names no object is `FieldManager/NAME`. */
  id: string;
  kind: string;
  /** The field manager with which it writes. */
  manager: string;
  /** Absent if it is in another cluster, or may not be read. */
  object?: KubeObject | undefined;
}

export type VisibleSyncer = Syncer & { object: KubeObject };

export interface SyncerFinder {
  /** The syncers that apply an object. */
  of(object: KubeObject): Promise<Syncer[]>;
  /** Those of some objects, and those that `gitOps.syncers` names and this cluster has. */
  list(objects: readonly KubeObject[]): Promise<Syncer[]>;
}

/** On a syncer that Drover has suspended: the fields that it contested, as JSON. */
export const CONTESTED_ANNOTATION = `${GROUP}/contested-fields`;

const MANAGERS: Record<string, string> = {
  Kustomization: 'kustomize-controller',
  HelmRelease: 'helm-controller',
  Application: 'argocd-controller',
  ApplicationSet: 'argocd-applicationset-controller',
};
/** Those of Config Sync, Fleet and OCM, whose objects Drover does not read. */
const OTHER_MANAGERS = ['configsync.gke.io', 'fleetagent', 'work-agent'];
const ARGO_NAMESPACES = ['argocd', 'openshift-gitops'];
/** Flux reports this after each commit, until the objects that it depends on have applied that. */
const DEPENDENCY_WAIT_MS = 5 * 60_000;

export const isVisible = (syncer: Syncer): syncer is VisibleSyncer => syncer.object !== undefined;

/** A kind whose conversion webhook is down must not hold up a failover. */
export const isUnreadable = (error: unknown): boolean =>
  isForbidden(error) || (error instanceof KubeError && error.code === 500);

type Reference = Pick<ObjectKey, 'kind' | 'name' | 'namespace'>;

function findArgoApplication(
  { metadata }: KubeObject,
  managers: ReadonlySet<unknown>,
): Reference | undefined {
  const { labels = {}, annotations = {} } = metadata;
  const trackingId = annotations['argocd.argoproj.io/tracking-id'];
  // An operator may copy the annotation to other objects, and plain Helm sets the label too.
  const tracked = trackingId?.endsWith(`/${metadata.name}`) === true ? trackingId.split(':')[0] : undefined;
  const labelled = managers.has(MANAGERS.Application)
    ? (labels['argocd.argoproj.io/instance'] ?? labels['app.kubernetes.io/instance'])
    : undefined;
  const [name, namespace] = (tracked ?? labelled)?.split('_').reverse() ?? [];
  return name === undefined ? undefined : { kind: 'Application', name, namespace };
}

function listReferences(object: KubeObject): Reference[] {
  const { labels = {}, managedFields = [], ownerReferences = [], namespace: own } = object.metadata;
  const managers = new Set(managedFields.map(({ manager }) => manager));
  const named: Reference[] = [
    ...[SYNCER_TYPES.Kustomization, SYNCER_TYPES.HelmRelease].flatMap(({ apiVersion, kind }) => {
      const [name, namespace] = ['name', 'namespace'].map((key) => labels[`${groupOf(apiVersion)}/${key}`]);
      return name === undefined || namespace === undefined ? [] : { kind, name, namespace };
    }),
    ...[findArgoApplication(object, managers) ?? []].flat(),
    ...ownerReferences.flatMap(({ kind, name }) =>
      kind === 'ApplicationSet' && object.kind === 'Application' ? { kind, name, namespace: own } : [],
    ),
  ];
  const unnamed = [...Object.values(MANAGERS), ...OTHER_MANAGERS].filter(
    (manager) => managers.has(manager) && !named.some(({ kind }) => MANAGERS[kind] === manager),
  );
  return [...named, ...unnamed.map((name) => ({ kind: 'FieldManager', name }))];
}

export const hasSyncer = (object: KubeObject): boolean => listReferences(object).length > 0;

const formatId = ({ namespace, kind, name }: Reference): string =>
  [namespace ?? [], kind, name].flat().join('/');

/** The finder reads each syncer once. It throws KubeError if the cluster does not answer. */
export function createSyncerFinder(
  { kube, signal }: { kube: KubeClient; signal: AbortSignal },
  { syncers = [] }: GitOps = {},
): SyncerFinder {
  const named = syncers.map(parseSyncerEntry);
  const found = new Map<string, Promise<Syncer>>();
  const get = (reference: Reference): Promise<KubeObject | undefined> =>
    getObjectIfServed(kube, parseSyncerEntry(formatId(reference)), signal).catch(ignoring(isUnreadable));

  /** Argo CD leaves its own namespace out of the tracking ID. */
  async function findApplication({ kind, name }: Reference): Promise<KubeObject | undefined> {
    const known = named.filter((key) => key.kind === kind && key.name === name);
    for (const key of [...known, ...ARGO_NAMESPACES.map((namespace) => ({ kind, name, namespace }))]) {
      const object = await get(key);
      if (object !== undefined) return object;
    }
    const list = await kube
      .list(SYNCER_TYPES.Application, { fieldSelector: `metadata.name=${name}`, signal })
      .catch(ignoring(isUnreadable, isKindNotFound, isNotFound));
    const [only, other] = list?.items ?? [];
    return only && other === undefined ? { ...only, ...SYNCER_TYPES.Application } : undefined;
  }

  async function load(reference: Reference): Promise<Syncer> {
    const { kind, name, namespace } = reference;
    const manager = MANAGERS[kind];
    if (manager === undefined) return { id: formatId(reference), kind, manager: name };
    const object = await (namespace === undefined ? findApplication(reference) : get(reference));
    const id = formatId({ kind, name, namespace: object?.metadata.namespace ?? namespace });
    return { id, kind, manager, object };
  }

  function read(reference: Reference): Promise<Syncer> {
    const syncer = found.get(formatId(reference)) ?? load(reference);
    found.set(formatId(reference), syncer);
    return syncer;
  }

  return {
    of: (object) => Promise.all(listReferences(object).map(read)),
    async list(objects) {
      const [listed, used] = await Promise.all([
        Promise.all(named.map(read)),
        Promise.all(objects.flatMap(listReferences).map(read)),
      ]);
      return [...new Map([...listed.filter(isVisible), ...used].map((one) => [one.id, one])).values()];
    },
  };
}

/** The field that suspends a syncer, with its value then. An ApplicationSet has none. */
export const findSuspension = (kind: string): { path: string[]; value: boolean } =>
  kind === 'Application'
    ? { path: ['spec', 'syncPolicy', 'automated', 'enabled'], value: false }
    : { path: ['spec', 'suspend'], value: true };

/** Whether it applies Git by itself. One that Drover cannot see is taken to. */
export function isActive({ kind, object }: Syncer): boolean {
  const { path, value } = findSuspension(kind);
  if (object === undefined) return true;
  return readPath(object, ...path.slice(0, -1)) !== undefined && readPath(object, ...path) !== value;
}

/** The annotation stays after a user has resumed the syncer, so the owner of the field decides. */
export function isSuspendedByDrover(syncer: VisibleSyncer): boolean {
  const { annotations = {}, managedFields = [] } = syncer.object.metadata;
  const path = findSuspension(syncer.kind).path.map((name) => `f:${name}`);
  const isOwner = managedFields.some(
    ({ manager, fieldsV1 }) =>
      manager?.split('/', 1)[0] === FIELD_MANAGER && readPath(fieldsV1, ...path) !== undefined,
  );
  return !isActive(syncer) && CONTESTED_ANNOTATION in annotations && isOwner;
}

interface SyncerStatus {
  conditions?: {
    type: string;
    status?: string;
    reason?: string;
    message?: string;
    lastTransitionTime?: string;
  }[];
  sync?: { status?: string };
  operationState?: { phase?: string; message?: string; finishedAt?: string };
  lastAppliedRevision?: string;
  observedGeneration?: number;
  history?: { version?: number }[];
}

const statusOf = ({ object }: VisibleSyncer): SyncerStatus => object.status ?? {};

/** Why releases do not reach its cluster. An Application without automated sync is synced by hand, which is no fault. */
export function findStall(syncer: VisibleSyncer, now: number): string | undefined {
  const { conditions = [], operationState, sync } = statusOf(syncer);
  if (syncer.kind === 'ApplicationSet') return undefined;
  if (syncer.kind === 'Application') {
    const hasFailed = ['Failed', 'Error'].includes(operationState?.phase ?? '') && sync?.status !== 'Synced';
    const failure =
      conditions.find(({ type }) => type.endsWith('Error')) ?? (hasFailed ? operationState : undefined);
    return failure && `is failing (${failure.message})`;
  }
  if (!isActive(syncer)) return 'is suspended';
  const failure = conditions.find(({ type, status }) => type === 'Ready' && status === 'False');
  const isWaiting =
    failure?.reason === 'DependencyNotReady' &&
    now - Date.parse(failure.lastTransitionTime ?? '') < DEPENDENCY_WAIT_MS;
  return failure === undefined || isWaiting ? undefined : `is failing (${failure.message})`;
}

/** Changes when the syncer has applied other manifests to the object. */
export function readAppliedRevision(syncer: Syncer, { metadata }: KubeObject): string {
  if (!isVisible(syncer))
    return metadata.managedFields?.find(({ manager }) => manager === syncer.manager)?.time ?? '';
  const { lastAppliedRevision, observedGeneration, history, operationState } = statusOf(syncer);
  if (syncer.kind === 'Kustomization') return `${lastAppliedRevision?.slice(-12)}/${observedGeneration}`;
  return String((syncer.kind === 'HelmRelease' ? history?.[0]?.version : operationState?.finishedAt) ?? '');
}
