/** Sorts the objects of a site into what Stop and Start move, what they leave alone, and what nothing accounts for. Pure. */
import { isObject, readPath } from '../../../../api/core/json.js';
import { groupOf } from '../../../../api/plan/effects/targets.js';
import type { GitOps, Switch } from '../../../../api/plan/gitops.js';
import { CRON_JOB, ROLLOUT, SCALED_JOB, SCALED_OBJECT } from '../../../../api/plan/workloads.js';
import type { ObjectType } from '../../../../api/plan/workloads.js';
import type { KubeObject } from '../../../../kube/object.js';
import { hasPodEnded } from '../objects/undo/owned-pods.js';

/** Entries are `Kind/name` or `namespace/Kind/name`. */
export interface SurveyScope {
  namespaces: readonly string[];
  /** What Stop and Start leave alone: `spec.exclude`, and what a data workflow covers. */
  exclude: readonly string[];
  /** What any data entry covers. It accounts for pods and claims, and is still stopped if it has a scale. */
  covered: readonly string[];
  /** False if a move switches no traffic. */
  hasTraffic?: boolean | undefined;
  /** Set if a move switches only these host names. */
  hosts?: readonly string[] | undefined;
  /** By host name, the traffic entries that need an entry point with that name. */
  dnsEntries?: Record<string, string[]> | undefined;
  gitOps?: GitOps | undefined;
  switch?: Switch | undefined;
}

export interface ObjectName {
  kind?: string | undefined;
  metadata: { namespace?: string | undefined; name: string };
}

export interface SiteWorkload {
  object: KubeObject;
  replicas: number;
}

/** A pod that has not ended, and is neither excluded nor covered. */
export interface SitePod {
  pod: KubeObject;
  /** Its top owner, or else the pod itself. */
  owner: ObjectName & { apiVersion?: string | undefined };
  /** `ending`: it, or its owner, is being deleted. */
  role: 'workload' | 'job' | 'ending' | 'unaccounted';
}

export interface Site {
  workloads: SiteWorkload[];
  cronJobs: KubeObject[];
  scaledObjects: KubeObject[];
  scaledJobs: KubeObject[];
  horizontalAutoscalers: KubeObject[];
  /** The Jobs that have neither finished nor been suspended. */
  jobs: { job: KubeObject; owner: ObjectName }[];
  pods: SitePod[];
  /** Everything that was listed, also what is excluded. */
  objects: KubeObject[];
  unlisted: { namespace: string; kind: string }[];
  missingNamespaces: string[];
}

export const KEDA_PAUSE = 'autoscaling.keda.sh/paused';
export const KEDA_PAUSE_AT = 'autoscaling.keda.sh/paused-replicas';

export const formatName = ({ kind, metadata: { namespace, name } }: ObjectName): string =>
  `${namespace}/${kind}/${name}`;

export const isNamedIn = (entries: readonly string[], object: ObjectName): boolean =>
  entries.includes(formatName(object)) || entries.includes(`${object.kind}/${object.metadata.name}`);

export const isOfType = (object: Partial<ObjectType>, type: ObjectType): boolean =>
  object.kind === type.kind && groupOf(object.apiVersion) === groupOf(type.apiVersion);

export const specOf = ({ spec }: KubeObject): Record<string, unknown> => (isObject(spec) ? spec : {});
export const statusOf = ({ status }: KubeObject): Record<string, unknown> => (isObject(status) ? status : {});
export const numberOr = (value: unknown, fallback: number): number =>
  typeof value === 'number' ? value : fallback;

export const isSuspended = (object: KubeObject): boolean => specOf(object).suspend === true;

/** KEDA reads any value that is not a boolean as true. */
export const isPaused = ({ kind, metadata: { annotations = {} } }: KubeObject): boolean =>
  (kind === SCALED_OBJECT.kind && KEDA_PAUSE_AT in annotations) ||
  !/^(0|f|F|false|False|FALSE)$/.test(annotations[KEDA_PAUSE] ?? 'false');

/** The count at which a paused ScaledObject holds its workload. */
export function readPausedReplicas({ kind, metadata }: KubeObject): number | undefined {
  const value = metadata.annotations?.[KEDA_PAUSE_AT] ?? '';
  return kind === SCALED_OBJECT.kind && /^\d+$/.test(value) ? Number(value) : undefined;
}

/** The workload that an autoscaler scales, or from which a Rollout takes its template. */
export function findTarget(object: KubeObject): ObjectName | undefined {
  const reference = specOf(object)[isOfType(object, ROLLOUT) ? 'workloadRef' : 'scaleTargetRef'];
  if (!isObject(reference)) return undefined;
  const { kind = 'Deployment', name = '' } = reference as { kind?: string; name?: string };
  return { kind, metadata: { namespace: object.metadata.namespace, name } };
}

export const isSameName = (one: ObjectName | undefined, other: ObjectName): boolean =>
  one?.metadata.name === other.metadata.name &&
  one.kind === other.kind &&
  one.metadata.namespace === other.metadata.namespace;

type OwnerReference = NonNullable<KubeObject['metadata']['ownerReferences']>[number];

/** Some operators do not mark themselves as the controller. OCM's work agent owns all that it applies, and is no operator. */
function findOwner({ metadata: { ownerReferences = [] } }: KubeObject): OwnerReference | undefined {
  const owners = ownerReferences.filter(({ kind }) => kind !== 'AppliedManifestWork');
  return owners.find(({ controller }) => controller) ?? owners[0];
}

export const isMovable = (object: KubeObject, { exclude }: SurveyScope): boolean =>
  findOwner(object) === undefined &&
  object.metadata.deletionTimestamp === undefined &&
  !isNamedIn(exclude, object);

/** Returns an object and its owners, upwards. An owner that was not listed has only its type and name, and ends the chain. */
export function createOwnerLookup(objects: readonly KubeObject[]): (object: KubeObject) => KubeObject[] {
  const byUid = new Map(objects.map((object) => [object.metadata.uid, object]));
  return (object) => {
    const chain = [object];
    for (let reference = findOwner(object); reference !== undefined;) {
      const { apiVersion, kind, name, uid } = reference;
      const owner = byUid.get(uid) ?? {
        apiVersion,
        kind,
        metadata: { namespace: object.metadata.namespace, name },
      };
      if (chain.includes(owner)) break;
      chain.push(owner);
      reference = findOwner(owner);
    }
    return chain;
  };
}

const isJob = ({ apiVersion, kind }: KubeObject): boolean => apiVersion === 'batch/v1' && kind === 'Job';

function isRunningJob(job: KubeObject): boolean {
  const { conditions = [] } = statusOf(job) as { conditions?: { type: string; status: string }[] };
  const hasEnded = conditions.some(
    (one) => ['Complete', 'Failed'].includes(one.type) && one.status === 'True',
  );
  return !hasEnded && !isSuspended(job) && job.metadata.deletionTimestamp === undefined;
}

const isDebugPod = ({ metadata: { labels = {}, annotations = {} } }: KubeObject): boolean =>
  labels['app.kubernetes.io/managed-by'] === 'kubectl-debug' ||
  'debug.openshift.io/source-resource' in annotations;

export interface Listing extends Pick<Site, 'objects' | 'unlisted' | 'missingNamespaces'> {
  /** The movable objects that have a scale. */
  workloads: SiteWorkload[];
}

export function classifySite(listing: Listing, scope: SurveyScope): Site {
  const { objects, workloads } = listing;
  const listChain = createOwnerLookup(objects);
  const stoppable = new Set(workloads.map(({ object }) => object));
  const listMovable = (type: ObjectType): KubeObject[] =>
    objects.filter((object) => isOfType(object, type) && isMovable(object, scope));
  const isLeftAlone = (chain: readonly KubeObject[]): boolean =>
    chain.some((link) => link.kind === 'DaemonSet' || isNamedIn(scope.exclude, link));

  function classifyPod(pod: KubeObject): SitePod[] {
    const chain = listChain(pod);
    const owner = chain.at(-1) ?? pod;
    if (hasPodEnded(pod) || isDebugPod(pod) || isLeftAlone(chain)) return [];
    if (stoppable.has(owner)) return [{ pod, owner, role: 'workload' }];
    if (chain.some(isJob)) return [{ pod, owner, role: 'job' }];
    if (chain.some((link) => isNamedIn(scope.covered, link))) return [];
    // Owners are listed after the pods, so a built-in one that is missing has been deleted.
    const isOrphan = owner.metadata.uid === undefined && owner.apiVersion === 'apps/v1';
    const isEnding =
      (isOrphan && listing.unlisted.length === 0) ||
      chain.some(({ metadata }) => metadata.deletionTimestamp !== undefined);
    return [{ pod, owner, role: isEnding ? 'ending' : 'unaccounted' }];
  }

  function scalesWhatStays(scaledObject: KubeObject): boolean {
    const target = findTarget(scaledObject);
    if (target === undefined) return false;
    const found = objects.find((object) => isSameName(target, object));
    return found === undefined ? isNamedIn(scope.exclude, target) : !stoppable.has(found);
  }

  return {
    ...listing,
    cronJobs: listMovable(CRON_JOB),
    scaledObjects: listMovable(SCALED_OBJECT).filter((one) => !scalesWhatStays(one)),
    scaledJobs: listMovable(SCALED_JOB),
    // Those that KEDA owns only repeat their ScaledObject.
    horizontalAutoscalers: objects.filter(
      (object) => object.kind === 'HorizontalPodAutoscaler' && findOwner(object)?.kind !== SCALED_OBJECT.kind,
    ),
    jobs: objects
      .filter((job) => isJob(job) && isRunningJob(job) && !isLeftAlone(listChain(job)))
      .map((job) => ({ job, owner: listChain(job).at(-1) ?? job })),
    pods: objects
      .filter(({ apiVersion, kind }) => apiVersion === 'v1' && kind === 'Pod')
      .flatMap(classifyPod),
  };
}

/** Custom resources report readiness in any way or not at all, so their pods decide. */
export function countReadyReplicas({ object }: SiteWorkload, { pods }: Site): number {
  if (object.apiVersion === 'apps/v1') return numberOr(statusOf(object).readyReplicas, 0);
  return pods.filter(({ pod, owner }) => owner === object && isPodReady(pod)).length;
}

function isPodReady(pod: KubeObject): boolean {
  const { conditions = [] } = statusOf(pod) as { conditions?: { type: string; status: string }[] };
  return (
    pod.metadata.deletionTimestamp === undefined &&
    conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
  );
}

/** The field managers that own a field. */
export const listManagers = ({ metadata }: KubeObject, path: readonly string[]): string[] =>
  (metadata.managedFields ?? []).flatMap(({ manager = '', fieldsV1 }) =>
    readPath(fieldsV1, ...path.map((name) => `f:${name}`)) ? manager : [],
  );

/** Each owner once, with the fix. */
export function describeUnaccountedPods({ pods }: Site): { subject: string; message: string }[] {
  const owners = new Map(
    pods.filter(({ role }) => role === 'unaccounted').map((one) => [formatName(one.owner), one]),
  );
  return [...owners].map(([subject, { pod, owner }]) => {
    const cause =
      owner === pod
        ? `${subject} has no owner, so Drover cannot stop it`
        : `${subject} has pods, but no scale subresource that the account may list and read`;
    return { subject, message: `${cause}; add ${subject} to exclude, or to covers of a data entry` };
  });
}

export const describeUnlistedKind = ({ namespace, kind }: Site['unlisted'][number]): string =>
  `the account may not list ${kind} in namespace ${namespace}; repeat "drover join", or grant the rules of "drover rbac"`;
