/** Lists the workloads of some namespaces, and what is needed to find the owners of their pods. */
import { setMaxListeners } from 'node:events';
import { OBSERVED_TYPES, SCALABLE_TYPES, SWITCHED_TYPES } from '../../../../api/plan/workloads.js';
import type { ObjectType } from '../../../../api/plan/workloads.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isForbidden, isKindNotFound, isNotFound, KubeError } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import { listPages } from '../../../../kube/pages.js';
import { mapWithLimit } from '../../../../runtime/concurrency.js';
import { CONCURRENT_REQUESTS } from '../../objects/objects.js';
import { classifySite, isMovable, isOfType, numberOr, specOf } from './site.js';
import type { Site, SiteWorkload, SurveyScope } from './site.js';

export interface SiteReader {
  kube: KubeClient;
  signal: AbortSignal;
  /** Called after each answer. */
  renewLimit?: (() => unknown) | undefined;
}

const POD = { apiVersion: 'v1', kind: 'Pod' };

const AGGREGATED_DISCOVERY = [
  ...['v2', 'v2beta1'].map(
    (version) => `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`,
  ),
  'application/json',
].join(',');

interface DiscoveredGroup {
  metadata: { name: string };
  /** In order of preference. */
  versions?: {
    version: string;
    resources?: {
      responseKind?: { kind: string };
      scope: string;
      subresources?: { subresource: string }[];
    }[];
  }[];
}

/** Finds the further kinds with a scale in one request. Before Kubernetes 1.27 it finds none, and their pods are gaps. */
export async function discoverCustomTypes({ kube, signal, renewLimit }: SiteReader): Promise<ObjectType[]> {
  const { items = [] } = await kube.raw<{ items?: DiscoveredGroup[] }>({
    method: 'GET',
    path: '/apis',
    headers: { accept: AGGREGATED_DISCOVERY },
    signal,
  });
  renewLimit?.();
  const found: ObjectType[] = [];
  for (const { metadata, versions = [] } of items)
    for (const { version, resources = [] } of versions)
      for (const { responseKind, scope, subresources = [] } of resources) {
        const type = { apiVersion: `${metadata.name}/${version}`, kind: responseKind?.kind ?? '' };
        const hasScale = scope === 'Namespaced' && subresources.some((one) => one.subresource === 'scale');
        if (hasScale && ![...SCALABLE_TYPES, ...found].some((known) => isOfType(type, known)))
          found.push(type);
      }
  return found;
}

/** A kind that the cluster does not serve has no objects. */
export async function listInNamespaces(
  types: readonly ObjectType[],
  namespaces: readonly string[],
  { kube, signal, renewLimit, metadataOnly }: SiteReader & { metadataOnly?: boolean },
): Promise<Pick<Site, 'objects' | 'unlisted'>> {
  setMaxListeners(0, signal);
  const unlisted: Site['unlisted'] = [];
  const requests = namespaces.flatMap((namespace) => types.map((type) => ({ namespace, type })));
  const lists = await mapWithLimit(requests, CONCURRENT_REQUESTS, async ({ namespace, type }) => {
    const objects: KubeObject[] = [];
    try {
      for await (const { items } of listPages<KubeObject>(kube, type, { namespace, signal, metadataOnly })) {
        objects.push(...items.map((item) => ({ ...item, ...type })));
        renewLimit?.();
      }
    } catch (error) {
      if (isForbidden(error)) unlisted.push({ namespace, kind: type.kind });
      else if (!isKindNotFound(error) && !isNotFound(error)) throw error;
    }
    return objects;
  });
  return { objects: lists.flat(), unlisted };
}

/** A namespace that the account may not read is taken to exist. */
async function findMissingNamespaces(
  names: readonly string[],
  { kube, signal }: SiteReader,
): Promise<string[]> {
  const found = await mapWithLimit(names, CONCURRENT_REQUESTS, (name) =>
    kube.get({ apiVersion: 'v1', kind: 'Namespace', name }, { signal }).catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      return null;
    }),
  );
  return names.filter((_, index) => found[index] === undefined);
}

/** The API server answers 500 for the scale of an object that leaves its count out. */
async function readCustomWorkload(object: KubeObject, reader: SiteReader): Promise<SiteWorkload[]> {
  const { kube, signal, renewLimit } = reader;
  try {
    const scale = await kube.get(keyOf(object), { subresource: 'scale', signal });
    renewLimit?.();
    return scale === undefined ? [] : [{ object, replicas: numberOr(specOf(scale).replicas, 0) }];
  } catch (error) {
    const lacksCount = error instanceof KubeError && error.code === 500;
    if (isForbidden(error) || lacksCount) return [];
    throw error;
  }
}

/** @throws KubeError if the site does not answer */
export async function readSite(
  scope: SurveyScope,
  customTypes: readonly ObjectType[],
  reader: SiteReader,
): Promise<Site> {
  const namespaces = [...new Set(scope.namespaces)];
  // An owner exists before its pods, so in this order no new pod seems to lack one.
  const [pods, missingNamespaces] = await Promise.all([
    listInNamespaces([POD], namespaces, reader),
    findMissingNamespaces(namespaces, reader),
  ]);
  const present = namespaces.filter((name) => !missingNamespaces.includes(name));
  const [known, custom] = await Promise.all([
    listInNamespaces([...SCALABLE_TYPES, ...SWITCHED_TYPES, ...OBSERVED_TYPES], present, reader),
    // An operator's kind that may not be listed matters only if it has pods, which then are a gap.
    listInNamespaces(customTypes, present, reader),
  ]);
  const customWorkloads = await mapWithLimit(
    custom.objects.filter((object) => isMovable(object, scope)),
    CONCURRENT_REQUESTS,
    (object) => readCustomWorkload(object, reader),
  );
  const knownWorkloads = known.objects
    .filter((object) => SCALABLE_TYPES.some((type) => isOfType(object, type)) && isMovable(object, scope))
    .map((object) => ({ object, replicas: numberOr(specOf(object).replicas, 1) }));
  return classifySite(
    {
      objects: [...pods.objects, ...known.objects, ...custom.objects],
      workloads: [...knownWorkloads, ...customWorkloads.flat()],
      unlisted: [...pods.unlisted, ...known.unlisted].filter(({ namespace }) => present.includes(namespace)),
      missingNamespaces,
    },
    scope,
  );
}
