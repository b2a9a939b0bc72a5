/** Finds the products for which workflows are shipped, and builds their entries (O12.19). It only reads. */
import {
  listInNamespaces,
  type SiteReader,
} from '../../../../../activities/plan/actions/workloads/read-site.js';
import { specOf } from '../../../../../activities/plan/actions/workloads/site.js';
import type { DataEntry, TrafficEntry } from '../../../../../api/plan/application/schema.js';
import { DATABASE_TYPE } from '../../../../../api/plan/gitops.js';
import { ENTRY_POINT_TYPES, type ObjectType } from '../../../../../api/plan/workloads.js';
import { ignoring, isForbidden } from '../../../../../kube/error.js';
import type { KubeObject } from '../../../../../kube/object.js';
import { recognizeCloudNativePg } from './cloudnative-pg.js';
import { CONTROLLER_SELECTORS, listControllers } from './dns-controllers.js';
import { DNS_PROOF } from '../../../../../api/plan/application/hosts.js';
import { recognizeExternalDns, type DnsSite } from './external-dns.js';
import type { Recognized, SiteObjects } from './pairs.js';
import { recognizeVolSync, VOLSYNC_TYPES } from './volsync.js';

export interface ProductSite {
  data: SiteObjects;
  traffic: DnsSite;
}

export interface Products {
  data: Recognized<DataEntry>[];
  /** Empty if the primary has no external-dns. */
  traffic: Recognized<TrafficEntry>[];
}

/** With one of these, users may arrive by a way that no entry switches, so a person must still confirm the traffic. */
const OTHER_ROUTE_TYPES: readonly ObjectType[] = [
  { apiVersion: 'networking.istio.io/v1beta1', kind: 'VirtualService' },
  ...['IngressRoute', 'IngressRouteTCP'].map((kind) => ({ apiVersion: 'traefik.io/v1alpha1', kind })),
  ...['TCPRoute', 'TLSRoute'].map((kind) => ({ apiVersion: 'gateway.networking.k8s.io/v1alpha2', kind })),
  { apiVersion: 'projectcontour.io/v1', kind: 'HTTPProxy' },
  { apiVersion: 'getambassador.io/v2', kind: 'Mapping' },
  { apiVersion: 'k8s.nginx.org/v1', kind: 'VirtualServer' },
  { apiVersion: 'externaldns.k8s.io/v1alpha1', kind: 'DNSEndpoint' },
];

/** The Service of a database or a mover is how the other site replicates, and not how users arrive. */
const isEntryPoint = (object: KubeObject): boolean =>
  object.kind !== 'Service' ||
  (specOf(object).type !== 'ClusterIP' &&
    specOf(object).type !== 'ExternalName' &&
    object.metadata.ownerReferences?.some(({ kind }) =>
      ['Cluster', 'ReplicationDestination'].includes(kind),
    ) !== true);

export async function readProducts(
  name: string,
  namespaces: readonly string[],
  reader: SiteReader,
): Promise<ProductSite> {
  const { kube, signal } = reader;
  const listDeployments = (labelSelector: string): Promise<{ items: KubeObject[] } | undefined> =>
    kube
      .list({ apiVersion: 'apps/v1', kind: 'Deployment' }, { labelSelector, signal })
      .catch(ignoring(isForbidden));
  const [data, lists] = await Promise.all([
    listInNamespaces([DATABASE_TYPE, ...VOLSYNC_TYPES], namespaces, reader),
    Promise.all(CONTROLLER_SELECTORS.map(listDeployments)),
  ]);
  const deployments = new Map(
    lists.flatMap((list) => list?.items ?? []).map((one) => [one.metadata.uid, one]),
  );
  const controllers = listControllers([...deployments.values()]);
  const types = controllers.length === 0 ? [] : [...ENTRY_POINT_TYPES, ...OTHER_ROUTE_TYPES];
  const { objects, unlisted } = await listInNamespaces(types, namespaces, reader);
  const unseen = unlisted.map(({ kind, namespace }) => ({ kind, metadata: { namespace, name: '*' } }));
  return {
    data: { name, objects: data.objects },
    traffic: { name, controllers, objects: [...objects.filter(isEntryPoint), ...unseen] },
  };
}

export const recognizeProducts = (primary: ProductSite, standby: ProductSite): Products => ({
  data: [
    ...recognizeCloudNativePg(primary.data, standby.data),
    ...recognizeVolSync(primary.data, standby.data),
  ],
  traffic: recognizeExternalDns(primary.traffic, standby.traffic),
});

/** The proofs come last, so that all names wait for one interval of external-dns. */
export const listEntries = <Entry extends TrafficEntry>(found: readonly Recognized<Entry>[]): Entry[] =>
  found
    .flatMap((one) => ('entries' in one ? one.entries : []))
    .sort((a, b) => Number(a.workflowRef?.name === DNS_PROOF) - Number(b.workflowRef?.name === DNS_PROOF));
