/**
 * Simulates GitOps. Deploys an application to every cluster in its PlacementDecision, including retained ones, and
 * removes it from the others. A ConfigMap in the Placement's namespace, labeled with the Placement's name, stands in
 * for the Git repository.
 */
import { parseAllDocuments } from 'yaml';
import { KubeError } from '../../kube/error.js';
import type { KubeObject, ObjectKey, TypedObject } from '../../kube/object.js';
import type { Agent, Surroundings } from './agent.js';
import { createCache, partsOf } from './cache.js';
import { KINDS, type Decision } from './kinds.js';
import { createQueue } from './queue.js';

/**
 * Label on an application's ConfigMap, set to the name of its Placement. The ConfigMap has the keys `namespace` and
 * `manifests`.
 */
export const APPLICATION_LABEL = 'simulator.drover.dev/placement';
const PLACEMENT_LABEL = 'cluster.open-cluster-management.io/placement';
const OWNER_LABEL = 'simulator.drover.dev/application';
/** Annotation for objects that outlive their application, like the claims of a StatefulSet. */
const KEEP = 'simulator.drover.dev/keep';
const LOOK_MS = 200;
/** Interval at which drift is repaired. */
const HEAL_MS = 10_000;

interface Application extends KubeObject {
  data?: { namespace?: string; manifests?: string };
}

export function createGitopsAgent(at: Surroundings): Agent {
  const { hub, link, log } = at;
  const common = { kube: hub, link, log };
  const queue = createQueue({ name: 'application', log, handle: (key) => look(key) });
  const applications = createCache<Application>({
    ...common,
    ...KINDS.configMap,
    labelSelector: APPLICATION_LABEL,
    onKey: (key) => queue.add(key),
  });
  const decisions = createCache<Decision>({
    ...common,
    ...KINDS.decision,
    onKey: (key) => {
      const { namespace } = partsOf(key);
      for (const { metadata } of applications.list())
        if (metadata.namespace === namespace) queue.add(`${metadata.namespace}/${metadata.name}`);
    },
  });
  async function look(key: string): Promise<number | undefined> {
    if (link.cut) return LOOK_MS * 5;
    const { namespace = '', name } = partsOf(key);
    const application = applications.get(namespace, name);
    // An application that was removed from Git stays deployed.
    if (application === undefined) return undefined;
    const placement = application.metadata.labels?.[APPLICATION_LABEL];
    const said = decisions
      .list()
      .filter(
        ({ metadata, status }) =>
          metadata.namespace === namespace &&
          metadata.labels?.[PLACEMENT_LABEL] === placement &&
          status !== undefined,
      );
    // As with Argo CD's generator, a missing decision is not an empty one. On a restored hub, applications stay where
    // they are.
    if (said.length === 0) return undefined;
    const isHere = said.some(
      ({ status }) => status?.decisions?.some(({ clusterName }) => clusterName === at.cluster) === true,
    );
    return isHere ? deploy(at, application) : undeploy(at, application);
  }
  return {
    run: (signal) => Promise.all([applications.run(signal), decisions.run(signal), queue.run(signal)]),
  };
}

const objectsOf = ({ data, metadata }: Application): { key: ObjectKey; object: TypedObject }[] =>
  parseAllDocuments(data?.manifests ?? '').flatMap((document) => {
    const object = document.toJSON() as TypedObject | null;
    if (object === null) return [];
    const namespace = data?.namespace ?? metadata.namespace ?? 'default';
    object.metadata.namespace = namespace;
    object.metadata.labels = { ...object.metadata.labels, [OWNER_LABEL]: metadata.name };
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
const markOf = ({ metadata }: Application): ObjectKey => ({
  ...KINDS.configMap,
  namespace: 'kube-system',
  name: `application.${metadata.namespace}.${metadata.name}`,
});

async function deploy({ own }: Surroundings, application: Application): Promise<number> {
  const { apiVersion, kind, ...place } = markOf(application);
  if ((await own.get({ apiVersion, kind, ...place })) === undefined)
    await own.create({ apiVersion, kind, metadata: place }).catch(unlessThere);
  const objects = objectsOf(application);
  const namespaces = new Set(objects.map(({ object }) => object.metadata.namespace ?? 'default'));
  for (const name of namespaces)
    if ((await own.get({ ...KINDS.namespace, name })) === undefined)
      await own.create({ ...KINDS.namespace, metadata: { name } }).catch(unlessThere);
  for (const { key, object } of objects) {
    const present = await own.get(key);
    if (present === undefined) await own.create(object, { fieldManager: 'gitops' }).catch(unlessThere);
    else if (present.metadata.labels?.[OWNER_LABEL] !== object.metadata.labels?.[OWNER_LABEL])
      await own.patch(key, { metadata: { labels: object.metadata.labels } }, { kind: 'merge' });
  }
  return HEAL_MS;
}

function unlessThere(error: unknown): void {
  if (!(error instanceof KubeError && error.reason === 'AlreadyExists')) throw error;
}

async function undeploy({ own, knobs }: Surroundings, application: Application): Promise<number | undefined> {
  const mark = markOf(application);
  if ((await own.get(mark)) === undefined) return undefined;
  let left = 0;
  for (const { key } of objectsOf(application)) {
    const present = await own.get(key);
    if (present === undefined || present.metadata.annotations?.[KEEP] !== undefined) continue;
    if (key.kind === KINDS.claim.kind && knobs.now.keepPvcs) continue;
    left += 1;
    if (present.metadata.deletionTimestamp === undefined) await own.delete(key);
  }
  if (left > 0) return LOOK_MS;
  await own.delete(mark);
  return undefined;
}
