/**
 * The objects of one history. They exist twice: at the live site, and at a twin that has the same neighbors but that
 * Drover never touches.
 */
import { GROUP } from '../../../api/core/group.js';
import type { KubeClient } from '../../../kube/client.js';
import { isRetryable } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { poll, pollFor } from '../../support/poll.js';
import { hasFault, listChanges } from './histories.js';
import type { History, Step } from './histories.js';
import type { Objects } from './oracle.js';

/** Its value is the ID of the history. */
export const HISTORY_LABEL = 'model.example.com/history';
export const CLAIM = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
export const VOLUME = { apiVersion: 'v1', kind: 'PersistentVolume' };
const STATEFUL_SET = { apiVersion: 'apps/v1', kind: 'StatefulSet' };
const CRD = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };

export type Site = ReturnType<typeof describeSite>;

export const plantSecret = (id: string, place: string): string => `canary-${id}-${place}`;

/** The twins of all histories share a namespace, which also stands for their `standby`. */
export function describeSite(id: string, namespace: string, isTwin = false) {
  const standby = isTwin ? namespace : `${id}-standby`;
  const key = (kind: string, name: string, inNamespace = namespace) => ({
    apiVersion:
      { Deployment: 'apps/v1', StatefulSet: 'apps/v1', Writer: `${id}.example.com/v1beta1` }[kind] ?? 'v1',
    kind,
    namespace: kind === 'Namespace' ? undefined : inNamespace,
    name: `${id}-${name}`,
  });
  return {
    id,
    namespace,
    standby,
    isTwin,
    crd: { ...CRD, name: `writers.${id}.example.com` },
    key,
    object(kind: string, name: string, fields: object = {}, inNamespace = namespace) {
      const { apiVersion, kind: _, ...metadata } = key(kind, name, inNamespace);
      return { apiVersion, kind, ...fields, metadata: { ...metadata, labels: { [HISTORY_LABEL]: id } } };
    },
  };
}

export const buildClaimSpec = (storageClassName: string) => ({
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
  storageClassName,
});

function buildDeployment(site: Site, name: string, replicas: number) {
  const labels = { app: `${site.id}-${name}` };
  const env = [
    { name: 'DB_PASSWORD', value: plantSecret(site.id, 'env') },
    { name: 'DB_HOST', value: 'db-a' },
  ];
  const template = {
    metadata: { labels, annotations: { 'sim.drover.dev/stop': '200ms' } },
    spec: { automountServiceAccountToken: false, containers: [{ name: 'app', image: 'shop:1', env }] },
  };
  // Only the spec of a twin is compared, so it needs no pods.
  const spec = { replicas, paused: site.isTwin, selector: { matchLabels: labels }, template };
  return site.object('Deployment', name, { spec });
}

/** Claims of this class get a volume from `provisionVolumes`. */
const PROVISIONED = 'provisioned';

export const buildClaim = (site: Site, name: string) =>
  site.object(CLAIM.kind, name, { spec: buildClaimSpec(PROVISIONED) });

/** The name of its claim begins with the history's ID twice, and is read as `NAME-0`. */
export function buildStatefulSet(site: Site, name: string, persistentVolumeClaimRetentionPolicy: object) {
  const { paused: _, ...spec } = buildDeployment(site, name, 1).spec;
  const metadata = { name: site.id, labels: { [HISTORY_LABEL]: site.id } };
  const volumeClaimTemplates = [{ metadata, spec: buildClaimSpec(PROVISIONED) }];
  return site.object('StatefulSet', name, {
    spec: { ...spec, volumeClaimTemplates, persistentVolumeClaimRetentionPolicy },
  });
}

const hasClaims = ({ steps }: History) =>
  steps.some((step) => ['claim', 'disk', 'ledger', 'store'].includes(step));

/** Returns when each StatefulSet has its claim and no surplus pod, and each new claim of the class is bound. */
export async function provisionVolumes(kube: KubeClient, { id }: Site, history: History): Promise<void> {
  if (!hasClaims(history)) return;
  const list = async (type: object) =>
    (await kube.list(type, { labelSelector: `${HISTORY_LABEL}=${id}` })).items.filter(
      ({ metadata }) => metadata.deletionTimestamp === undefined,
    );
  const isSettled = ({ metadata, spec, status }: KubeObject) =>
    status.observedGeneration === metadata.generation && status.replicas <= spec.replicas;
  await poll(async () => (await list(STATEFUL_SET)).every(isSettled));
  // A claim that an undo has created again has lost its data, so it stays Pending.
  const served = (await list(VOLUME))
    .map(({ spec }) => (spec as { claimRef: { namespace: string; name: string } }).claimRef)
    .map(({ namespace, name }) => `${namespace}/${name}`);
  const claims = (await list(CLAIM)).filter(
    ({ metadata, spec }) =>
      spec.storageClassName === PROVISIONED && !served.includes(`${metadata.namespace}/${metadata.name}`),
  );
  const { accessModes, storageClassName, resources } = buildClaimSpec(PROVISIONED);
  for (const {
    metadata: { namespace, name, uid },
  } of claims)
    await kube.create({
      ...VOLUME,
      metadata: { name: uid, labels: { [HISTORY_LABEL]: id } },
      spec: {
        accessModes,
        storageClassName,
        capacity: resources.requests,
        csi: { driver: 'disk.example.com', volumeHandle: uid },
        claimRef: { namespace, name, uid },
      },
    });
  for (const {
    metadata: { namespace, name },
  } of claims)
    await poll(
      async () => (await kube.get<WithStatus>({ ...CLAIM, namespace, name })).status.phase === 'Bound',
    );
}

async function createOwnerAndDependent(kube: KubeClient, site: Site) {
  const { apiVersion, kind, metadata } = await kube.create(site.object('ConfigMap', 'owner'));
  const owned = site.object('ConfigMap', 'owned');
  const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }];
  await kube.create({ ...owned, metadata: { ...owned.metadata, ownerReferences } });
}

export const listVersions = (isBetaServed: boolean) =>
  ['v1beta1', 'v1'].map((name) => ({
    name,
    served: name === 'v1' || isBetaServed,
    storage: name === 'v1',
    schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
  }));

async function createWriterKind(kube: KubeClient, { id, crd: { name } }: Site) {
  const group = `${id}.example.com`;
  const names = { kind: 'Writer', plural: 'writers' };
  await kube.create({
    ...CRD,
    metadata: { name },
    spec: { group, scope: 'Namespaced', names, versions: listVersions(true) },
  });
  await poll(() => kube.list({ apiVersion: `${group}/v1`, kind: 'Writer' }).catch(() => undefined));
}

const hasSecret = (history: History) => history.steps.includes('rotate') || hasFault(history, 'wrongSecret');

export async function createSite(kube: KubeClient, site: Site, history: History): Promise<void> {
  const has = (step: Step) => history.steps.includes(step);
  const secret = { stringData: { user: 'a', password: plantSecret(site.id, 'secret') } };
  await Promise.all([
    kube.create(buildDeployment(site, 'new', 0)),
    has('stop') && kube.create(buildDeployment(site, 'old', 1)),
    has('route') && kube.create(site.object('ConfigMap', 'route', { data: { site: 'a' } })),
    has('entry') && kube.create(site.object('ConfigMap', 'entry', { data: { site: 'a' } })),
    hasSecret(history) && kube.create(site.object('Secret', 'db', secret)),
    has('claim') && kube.create(buildClaim(site, 'orders')),
    has('ledger') && kube.create(buildStatefulSet(site, 'ledger', { whenScaled: 'Delete' })),
    has('owner') && createOwnerAndDependent(kube, site),
    has('writer') && !site.isTwin && createWriterKind(kube, site),
  ]);
}

function ignoreTransient(error: unknown): undefined {
  if (!isRetryable(error)) throw error;
}

type WithStatus = KubeObject & { status?: { readyReplicas?: number; phase?: string } };

async function listObjects(kube: KubeClient, id: string, history: History): Promise<WithStatus[]> {
  const has = (step: Step) => history.steps.includes(step);
  const hasStandby = has('standby') || listChanges(history).includes('tenant');
  const types = [
    { apiVersion: 'apps/v1', kind: 'Deployment' },
    { apiVersion: 'v1', kind: 'ConfigMap' },
    hasSecret(history) && { apiVersion: 'v1', kind: 'Secret' },
    (has('ledger') || has('store')) && STATEFUL_SET,
    (hasClaims(history) || hasStandby) && CLAIM,
    { apiVersion: 'v1', kind: 'Namespace' },
    has('writer') && { apiVersion: `${id}.example.com/v1`, kind: 'Writer' },
  ].filter((type) => type !== false);
  const lists = types.map(async (type) => {
    // While the API server reloads a CRD, it answers 429.
    const { items } = await pollFor(`a list of kind ${type.kind}`, () =>
      kube.list<WithStatus>(type, { labelSelector: `${HISTORY_LABEL}=${id}` }).catch(ignoreTransient),
    );
    return items.map((item) => ({ ...item, ...type }));
  });
  return (await Promise.all(lists)).flat();
}

/** Drover's marks and the controllers' bookkeeping are not content. */
const withoutBookkeeping = (map: Record<string, string> = {}) =>
  Object.fromEntries(
    Object.entries(map).filter(([key]) => !key.startsWith(GROUP) && !key.includes('kubernetes.io/')),
  );

/** Reads the objects of both sites. One that is terminating, or whose namespace is, counts as gone. */
export async function readSites(kube: KubeClient, live: Site, history: History) {
  const all = await listObjects(kube, live.id, history);
  const terminating = all.filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
  const sites = { live: {} as Objects, twin: {} as Objects };
  for (const { kind, metadata, spec = {}, data, status } of all) {
    if (terminating.some((one) => one.metadata === metadata || one.metadata.name === metadata.namespace))
      continue;
    // A revert may leave a retention policy at Retain (docs/plans/deletions.md).
    const {
      paused: _paused,
      volumeName: _volume,
      persistentVolumeClaimRetentionPolicy: _policy,
      ...sameAtBoth
    } = spec;
    const owners = metadata.ownerReferences?.map(
      ({ uid }) => all.find((one) => one.metadata.uid === uid)?.metadata.name ?? 'a deleted object',
    );
    const isLive = [live.namespace, live.standby, undefined].includes(metadata.namespace);
    sites[isLive ? 'live' : 'twin'][`${kind}/${metadata.name.replaceAll(`${live.id}-`, '')}`] = {
      uid: metadata.uid,
      path: `${metadata.namespace}/${metadata.name}`,
      readyPods: status?.readyReplicas ?? 0,
      content: {
        labels: withoutBookkeeping(metadata.labels),
        annotations: withoutBookkeeping(metadata.annotations),
        owners,
        spec: sameAtBoth,
        data,
        phase: status?.phase,
      },
    };
  }
  return { ...sites, isDeletingNamespace: terminating.some(({ kind }) => kind === 'Namespace') };
}

export async function deleteSites(kube: KubeClient, live: Site, history: History): Promise<void> {
  for (const { apiVersion, kind, metadata } of await listObjects(kube, live.id, history))
    await kube.delete({ apiVersion, kind, namespace: metadata.namespace, name: metadata.name });
  for (const { metadata } of (await kube.list(VOLUME, { labelSelector: `${HISTORY_LABEL}=${live.id}` }))
    .items)
    await kube.delete({ ...VOLUME, name: metadata.name });
  if (history.steps.includes('writer')) await kube.delete(live.crd);
}
