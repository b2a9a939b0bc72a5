/**
 * Simulates GitOps. Deploys an application to every cluster in its PlacementDecision, including retained ones, and
 * removes it from the others. A ConfigMap in the Placement's namespace, labeled with the Placement's name, stands in
 * for the Git repository. The label may also name a PlacementRule, whose status holds the decisions.
 */
import { parseAllDocuments } from 'yaml';
import { KubeError } from '../../kube/error.js';
import type { KubeObject, ObjectKey, TypedObject } from '../../kube/object.js';
import type { SimAgent, SimAgentContext } from './agent.js';
import { createSimCache, splitCacheKey, type SimCache } from './cache.js';
import { SIM_KINDS, type SimDecision, type SimPlacementRule } from './kinds.js';
import { createSimWorkQueue } from './queue.js';

/**
 * Label on an application's ConfigMap, set to the name of its Placement. The ConfigMap has the keys `namespace` and
 * `manifests`.
 */
export const SIM_APPLICATION_LABEL = 'simulator.drover.dev/placement';
const PLACEMENT_LABEL = 'cluster.open-cluster-management.io/placement';
/** Label on every object that an application has deployed. */
export const SIM_APPLICATION_OWNER_LABEL = 'simulator.drover.dev/application';
/** Annotation for objects that outlive their application, like the claims of a StatefulSet. */
const KEEP = 'simulator.drover.dev/keep';
const REQUEUE_MS = 200;
/** Interval at which drift is repaired. */
const RESYNC_MS = 10_000;

interface Application extends KubeObject {
  data?: { namespace?: string; manifests?: string };
}

export function createGitopsAgent(context: SimAgentContext): SimAgent {
  const { hub, link, log } = context;
  const common = { kube: hub, link, log };
  /** The version of each application whose resources are listed on the hub. */
  const reported = new Map<string, string | undefined>();
  const queue = createSimWorkQueue({ name: 'application', log, handle: (key) => reconcile(key) });
  const applications = createSimCache<Application>({
    ...common,
    ...SIM_KINDS.configMap,
    labelSelector: SIM_APPLICATION_LABEL,
    onKey: (key) => queue.add(key),
  });
  /** Enqueues the applications of a Placement or, if that is unknown, all those in the namespace. */
  const enqueue = (namespace: string | undefined, placement: string | undefined): void => {
    for (const { metadata } of applications.list())
      if (
        metadata.namespace === namespace &&
        [undefined, metadata.labels?.[SIM_APPLICATION_LABEL]].includes(placement)
      )
        queue.add(`${metadata.namespace}/${metadata.name}`);
  };
  const decisions: SimCache<SimDecision> = createSimCache<SimDecision>({
    ...common,
    ...SIM_KINDS.decision,
    onKey: (key) => {
      const { namespace, name } = splitCacheKey(key);
      enqueue(namespace, decisions.get(namespace, name)?.metadata.labels?.[PLACEMENT_LABEL]);
    },
  });
  const rules = createSimCache<SimPlacementRule>({
    ...common,
    ...SIM_KINDS.placementRule,
    onKey: (key) => {
      const { namespace, name } = splitCacheKey(key);
      enqueue(namespace, name);
    },
  });
  async function reconcile(key: string): Promise<number | undefined> {
    if (link.cut) return REQUEUE_MS * 5;
    const { namespace = '', name } = splitCacheKey(key);
    const application = applications.get(namespace, name);
    // An application that was removed from Git stays deployed.
    if (application === undefined) return undefined;
    const placement = application.metadata.labels?.[SIM_APPLICATION_LABEL];
    const matching = [
      ...decisions.list().filter(({ metadata }) => metadata.labels?.[PLACEMENT_LABEL] === placement),
      ...rules.list().filter(({ metadata }) => metadata.name === placement),
    ]
      .filter(({ metadata, status }) => metadata.namespace === namespace && status !== undefined)
      .map(({ status }): { clusterName: string }[] => status?.decisions ?? []);
    // As with Argo CD's generator, a missing decision is not an empty one. On a restored hub, applications stay where
    // they are.
    if (matching.length === 0) return undefined;
    const isHere = matching.flat().some(({ clusterName }) => clusterName === context.cluster);
    if (!isHere) return undeploy(context, application);
    const requeueMs = await deploy(context, application);
    if (reported.get(key) !== application.metadata.resourceVersion) await report(context, application);
    reported.set(key, application.metadata.resourceVersion);
    return requeueMs;
  }
  return {
    run: (signal) => Promise.all([applications, decisions, rules, queue].map((part) => part.run(signal))),
  };
}

const objectsOf = ({ data, metadata }: Application): { key: ObjectKey; object: TypedObject }[] =>
  parseAllDocuments(data?.manifests ?? '').flatMap((document) => {
    const object = document.toJSON() as TypedObject | null;
    if (object === null) return [];
    const namespace = data?.namespace ?? metadata.namespace ?? 'default';
    object.metadata.namespace = namespace;
    object.metadata.labels = { ...object.metadata.labels, [SIM_APPLICATION_OWNER_LABEL]: metadata.name };
    return [
      {
        object,
        key: { apiVersion: object.apiVersion, kind: object.kind, namespace, name: object.metadata.name },
      },
    ];
  });

/**
 * The marker on the cluster that records that the application was deployed there. Without it nothing is removed, which
 * protects objects that were already restored there.
 */
const markerKey = ({ metadata }: Application): ObjectKey => ({
  ...SIM_KINDS.configMap,
  namespace: 'kube-system',
  name: `application.${metadata.namespace}.${metadata.name}`,
});

async function deploy({ own }: SimAgentContext, application: Application): Promise<number> {
  const { apiVersion, kind, ...place } = markerKey(application);
  if ((await own.get({ apiVersion, kind, ...place })) === undefined)
    await own.create({ apiVersion, kind, metadata: place }).catch(ignoreAlreadyExists);
  const objects = objectsOf(application);
  const namespaces = new Set(objects.map(({ object }) => object.metadata.namespace ?? 'default'));
  for (const name of namespaces)
    if ((await own.get({ ...SIM_KINDS.namespace, name })) === undefined)
      await own.create({ ...SIM_KINDS.namespace, metadata: { name } }).catch(ignoreAlreadyExists);
  for (const { key, object } of objects) {
    const present = await own.get(key);
    if (present === undefined)
      await own.create(object, { fieldManager: 'gitops' }).catch(ignoreAlreadyExists);
    else if (
      present.metadata.labels?.[SIM_APPLICATION_OWNER_LABEL] !==
      object.metadata.labels?.[SIM_APPLICATION_OWNER_LABEL]
    )
      await own.patch(key, { metadata: { labels: object.metadata.labels } }, { kind: 'merge' });
  }
  return RESYNC_MS;
}

/** Lists the application's resources on the hub, as OCM's subscription controller does. */
async function report({ hub }: SimAgentContext, application: Application): Promise<void> {
  const { name, namespace, labels } = application.metadata;
  const metadata = { name, namespace };
  const resources = objectsOf(application).flatMap(({ key, object }) =>
    object.metadata.annotations?.[KEEP] === undefined ? key : [],
  );
  const placement = { placementRef: { name: labels?.[SIM_APPLICATION_LABEL] } };
  for (const object of [
    { ...SIM_KINDS.appReport, metadata, reportType: 'Application', resources },
    { ...SIM_KINDS.appSubscription, metadata, spec: { placement } },
  ])
    await hub.patch({ apiVersion: object.apiVersion, kind: object.kind, ...metadata }, object, {
      kind: 'apply',
      fieldManager: 'gitops',
      force: true,
    });
}

function ignoreAlreadyExists(error: unknown): void {
  if (!(error instanceof KubeError && error.reason === 'AlreadyExists')) throw error;
}

async function undeploy(
  { own, settings }: SimAgentContext,
  application: Application,
): Promise<number | undefined> {
  const marker = markerKey(application);
  if ((await own.get(marker)) === undefined) return undefined;
  let remaining = 0;
  for (const { key } of objectsOf(application)) {
    const present = await own.get(key);
    if (present === undefined || present.metadata.annotations?.[KEEP] !== undefined) continue;
    // A claim without the label is a VolSync destination that has replaced the application's claim.
    const isForeign = present.metadata.labels?.[SIM_APPLICATION_OWNER_LABEL] === undefined;
    if (key.kind === SIM_KINDS.claim.kind && (settings.now.keepPvcs || isForeign)) continue;
    remaining += 1;
    if (present.metadata.deletionTimestamp === undefined) await own.delete(key);
  }
  if (remaining > 0) return REQUEUE_MS;
  await own.delete(marker);
  return undefined;
}
