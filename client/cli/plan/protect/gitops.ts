/** Finds the Argo CD Applications and Flux objects that would put back the replica counts of a plan. */
import { isObject } from '../../../../api/core/json.js';
import { hasReplicas, nameWorkload, type Workload } from '../../../../api/plan/workloads.js';
import { describeKey, type KubeMeta, type ObjectKey } from '../../../../kube/object.js';

export type LiveWorkload = Omit<Workload, 'metadata'> & { metadata: KubeMeta };

export interface GitOpsReader {
  get<T>(key: ObjectKey): Promise<T | undefined>;
  list<T>(
    type: Pick<ObjectKey, 'apiVersion' | 'kind'>,
    options: { namespace?: string; metadataOnly?: boolean },
  ): Promise<T[]>;
}

/** An object that applies workloads from Git. */
export interface Syncer {
  key: ObjectKey;
  workloads: LiveWorkload[];
  /** It corrects drift now, so a field that it does not own is not in Git. */
  correctsDrift: boolean;
  /** It leaves replica counts alone, whatever Git says. */
  ignoresReplicas: boolean;
  /** It has, or may have, workloads in other namespaces, which other plans move. */
  mayApplyOthers: boolean;
}

export interface GitOps {
  syncers: Syncer[];
  /** What a plan cannot suspend, as sentences. */
  doubts: string[];
}

interface FluxObject {
  spec?: { suspend?: boolean; driftDetection?: { mode?: string } };
  /** Each ID is `NAMESPACE_NAME_GROUP_KIND`. */
  status?: { inventory?: { entries?: { id: string }[] } };
}

interface Application {
  metadata: KubeMeta;
  spec?: {
    destination?: { server?: string; name?: string };
    ignoreDifferences?: { kind?: string; name?: string; jsonPointers?: string[] }[];
    syncPolicy?: { automated?: { enabled?: boolean; selfHeal?: boolean }; syncOptions?: string[] };
  };
  status?: { resources?: { kind?: string; namespace?: string; name?: string }[] };
}

const APPLICATION = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Application' };
const ARGO_TRACKING = 'argocd.argoproj.io/tracking-id';
const ARGO_MANAGER = 'argocd-controller';
const MANAGERS: ReadonlySet<string | undefined> = new Set([
  ARGO_MANAGER,
  'kustomize-controller',
  'helm-controller',
]);
/** Flux labels what it applies with the name and namespace of its own object. */
const FLUX_TYPES = [
  { group: 'kustomize.toolkit.fluxcd.io', version: 'v1', kind: 'Kustomization' },
  { group: 'helm.toolkit.fluxcd.io', version: 'v2', kind: 'HelmRelease' },
];

export async function findGitOps(reader: GitOpsReader, workloads: readonly LiveWorkload[]): Promise<GitOps> {
  const found = await Promise.all([findFlux(reader, workloads), findArgo(reader, workloads)]);
  return { syncers: found.flatMap(({ syncers }) => syncers), doubts: found.flatMap(({ doubts }) => doubts) };
}

async function findFlux(reader: GitOpsReader, workloads: readonly LiveWorkload[]): Promise<GitOps> {
  const byKey = new Map<string, Pick<Syncer, 'key' | 'workloads'>>();
  for (const workload of workloads)
    for (const { group, version, kind } of FLUX_TYPES) {
      const { [`${group}/name`]: name, [`${group}/namespace`]: namespace } = workload.metadata.labels ?? {};
      if (name === undefined || namespace === undefined) continue;
      const key = { apiVersion: `${group}/${version}`, kind, namespace, name };
      byKey.set(describeKey(key), {
        key,
        workloads: [...(byKey.get(describeKey(key))?.workloads ?? []), workload],
      });
    }
  const result: GitOps = { syncers: [], doubts: [] };
  for (const [shown, one] of byKey) {
    const { spec, status } = (await reader.get<FluxObject>(one.key)) ?? {};
    if (spec === undefined) {
      result.doubts.push(`${shown} applies workloads, but is not in this cluster`);
      continue;
    }
    const resources = status?.inventory?.entries?.map(({ id }) => ({
      namespace: id.split('_')[0],
      kind: id.split('_').at(-1),
    }));
    const detectsDrift = one.key.kind === 'Kustomization' || spec.driftDetection?.mode === 'enabled';
    result.syncers.push({
      ...one,
      correctsDrift: detectsDrift && spec.suspend !== true,
      ignoresReplicas: false,
      // A HelmRelease may have no inventory, and is the release of one application.
      mayApplyOthers:
        resources === undefined
          ? one.key.kind === 'Kustomization'
          : hasOtherWorkloads(resources, one.workloads),
    });
  }
  return result;
}

const hasOtherWorkloads = (
  resources: readonly Partial<Record<'namespace' | 'kind', string>>[],
  [own]: readonly LiveWorkload[],
): boolean =>
  resources.some(
    ({ namespace, kind }) =>
      namespace !== own?.metadata.namespace && (hasReplicas({ kind }) || kind === 'CronJob'),
  );

const isTrackedByArgo = ({ annotations = {}, managedFields = [] }: KubeMeta): boolean =>
  ARGO_TRACKING in annotations || managedFields.some(({ manager }) => manager === ARGO_MANAGER);

async function findArgo(reader: GitOpsReader, workloads: readonly LiveWorkload[]): Promise<GitOps> {
  const tracked = workloads.filter(({ metadata }) => isTrackedByArgo(metadata));
  const applications = (tracked.length === 0 ? [] : await reader.list<Application>(APPLICATION, {}))
    .map((application) => ({ application, own: tracked.filter((one) => applies(application, one)) }))
    .filter(({ own }) => own.length > 0);
  const foreign = tracked.find((one) => !applications.some(({ own }) => own.includes(one)));
  // An Application without automated sync changes nothing by itself.
  const automated = applications.filter(
    ({ application }) => application.spec?.syncPolicy?.automated !== undefined,
  );
  const generated = automated.filter(
    ({ application: { metadata } }) => metadata.ownerReferences !== undefined || isTrackedByArgo(metadata),
  );
  return {
    syncers: automated.map(({ application, own }) => toArgoSyncer(application, own)),
    doubts: [
      ...(foreign === undefined
        ? []
        : [`Argo CD applies ${nameWorkload(foreign)}, but its Application is not in this cluster`]),
      ...generated.map(
        ({ application: { metadata } }) =>
          `a parent applies Application ${metadata.namespace}/${metadata.name}, and resumes it unless it ignores spec.syncPolicy`,
      ),
    ],
  };
}

function applies({ metadata: own, spec, status }: Application, { kind, metadata }: LiveWorkload): boolean {
  const { server, name } = spec?.destination ?? {};
  if (name !== 'in-cluster' && server?.startsWith('https://kubernetes.default.svc') !== true) return false;
  const [tracker] = metadata.annotations?.[ARGO_TRACKING]?.split(':') ?? [];
  return (
    [own.name, `${own.namespace}_${own.name}`].includes(tracker ?? '') ||
    (status?.resources ?? []).some(
      (one) => one.kind === kind && one.namespace === metadata.namespace && one.name === metadata.name,
    )
  );
}

function toArgoSyncer(
  { metadata: { namespace, name }, spec, status }: Application,
  workloads: LiveWorkload[],
): Syncer {
  const { automated, syncOptions = [] } = spec?.syncPolicy ?? {};
  const isIgnored = ({ kind, metadata }: LiveWorkload): boolean =>
    (spec?.ignoreDifferences ?? []).some(
      (rule) =>
        (rule.kind === kind || rule.kind === '*') &&
        (rule.name ?? metadata.name) === metadata.name &&
        rule.jsonPointers?.includes('/spec/replicas') === true,
    );
  return {
    key: { ...APPLICATION, namespace, name },
    workloads,
    mayApplyOthers: hasOtherWorkloads(status?.resources ?? [], workloads),
    correctsDrift: automated?.enabled !== false && automated?.selfHeal === true,
    ignoresReplicas:
      syncOptions.includes('RespectIgnoreDifferences=true') && workloads.filter(hasReplicas).every(isIgnored),
  };
}

/** The part of a syncer's spec that suspends or resumes it. */
export const buildSyncSpec = ({ kind }: ObjectKey, isActive: boolean): object =>
  kind === APPLICATION.kind ? { syncPolicy: { automated: { enabled: isActive } } } : { suspend: !isActive };

/** A CEL expression that is true while the syncer is suspended. */
export const buildSuspendedTest = ({ kind }: ObjectKey): string =>
  kind === APPLICATION.kind
    ? '!has(object.spec.syncPolicy) || !has(object.spec.syncPolicy.automated) || (has(object.spec.syncPolicy.automated.enabled) && !object.spec.syncPolicy.automated.enabled)'
    : '(has(object.spec.suspend) && object.spec.suspend)';

/**
 * Whether a resumed syncer cannot start or stop a workload. A count in Git can change at any time, also if it matches now.
 * The cluster is the only evidence of what is in Git, and without evidence the answer is no.
 */
export const isSafeToResume = (syncer: Syncer): boolean =>
  !syncer.mayApplyOthers &&
  syncer.workloads.every(
    (workload) => (syncer.ignoresReplicas && hasReplicas(workload)) || isLeftOutOfGit(workload, syncer),
  );

function isLeftOutOfGit(workload: LiveWorkload, { correctsDrift }: Syncer): boolean {
  const field = hasReplicas(workload) ? 'replicas' : 'suspend';
  const { managedFields = [], annotations } = workload.metadata;
  const isOwned = managedFields.some(({ manager, fieldsV1 }) => {
    const spec = fieldsV1?.['f:spec'];
    return MANAGERS.has(manager) && isObject(spec) && `f:${field}` in spec;
  });
  // Argo CD applies on the client side by default, which also makes it the owner of defaulted fields.
  const applied = isTrackedByArgo(workload.metadata) ? readAppliedSpec(annotations) : undefined;
  return applied === undefined ? correctsDrift && !isOwned : applied[field] === undefined;
}

function readAppliedSpec(annotations: KubeMeta['annotations']): Record<string, unknown> | undefined {
  try {
    const applied: unknown = JSON.parse(
      annotations?.['kubectl.kubernetes.io/last-applied-configuration'] ?? '',
    );
    return isObject(applied) && isObject(applied.spec) ? applied.spec : undefined;
  } catch {
    return undefined;
  }
}
