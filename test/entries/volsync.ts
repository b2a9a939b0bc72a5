/** A stand-in for the state machine of VolSync 0.17 with restic and rsyncTLS, written from its source and compared with the real one. A schedule is 2 s. */
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { installKind, keepReconciling, list, report, type Site } from './reconcile.js';

export const SOURCE = { apiVersion: 'volsync.backube/v1alpha1', kind: 'ReplicationSource' };
export const DESTINATION = { ...SOURCE, kind: 'ReplicationDestination' };
const CLAIM = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
const SCHEDULE_MS = 2000;
/** A move must not take a sync that is under way for the final one. */
const TRANSFER_MS = 1500;

type Mover = { repository?: string; address?: string; destinationPVC?: string; enableFileDeletion?: boolean };
type Replication = KubeObject & {
  spec: {
    sourcePVC?: string;
    paused?: boolean;
    trigger?: Record<string, string>;
    restic?: Mover;
    rsyncTLS?: Mover;
  };
  status?: Record<string, string>;
};

export const installVolSync = (kube: KubeClient) =>
  Promise.all([SOURCE, DESTINATION].map((type) => installKind(kube, type)));

/** The names of the replications, as `SITE/NAMESPACE/NAME`, whose mover cannot open its repository. */
const failing = new Set<string>();

/** Leaves what the real mover does after two attempts. No controller of Kubernetes touches a Job that another one manages. */
export async function failMover(
  { name: site, kube }: Site,
  type: typeof SOURCE,
  namespace: string,
  name: string,
): Promise<void> {
  failing.add(`${site}/${namespace}/${name}`);
  const spec = {
    restartPolicy: 'Never',
    schedulerName: 'none',
    containers: [{ name: 'restic', image: 'restic:1' }],
  };
  const { uid } = (await kube.get({ ...type, namespace, name })).metadata;
  const jobName = `volsync-${type === SOURCE ? 'src' : 'dst'}-${name}`;
  const job = await kube.create({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      namespace,
      name: jobName,
      labels: { 'app.kubernetes.io/created-by': 'volsync' },
      ownerReferences: [{ ...type, name, uid }],
    },
    spec: { managedBy: 'example.test/stand-in', suspend: true, template: { spec } },
  });
  await report(kube, job, { failed: 2 });
  const metadata = { namespace, name: 'mover', labels: { 'job-name': jobName } };
  const containerStatuses = [
    {
      name: 'restic',
      image: 'restic:1',
      imageID: '',
      ready: false,
      restartCount: 0,
      state: { terminated: { exitCode: 1 } },
    },
  ];
  const pod = await kube.create({ apiVersion: 'v1', kind: 'Pod', metadata, spec });
  await report(kube, pod, { phase: 'Failed', containerStatuses });
}

/** @returns the files of each claim by `SITE/CLAIM`, and the backups of each repository */
export function runVolSync(sites: readonly Site[], namespace: string) {
  const files: Record<string, string[]> = {};
  const backups: Record<string, { id: string; time: string; files: string[] }[]> = {};
  /** By UID: what a running sync has copied when it began, and what a listening destination has received. */
  const [clones, received] = [
    new Map<string, { time: number; files: string[] }>(),
    new Map<string, string[]>(),
  ];
  const snapshots = new Map<string, string[]>();
  const claims = new Set<string>();
  const listeners = new Map<string, KubeObject>();

  /** @returns the mover's log once it has ended */
  function sendOnce({ metadata: { uid }, spec }: Replication, site: Site, other: Site): string | undefined {
    const clone = clones.get(uid) ?? {
      time: Date.now(),
      files: [...(files[`${site.name}/${spec.sourcePVC}`] ?? [])],
    };
    clones.set(uid, clone);
    if (spec.paused === true || Date.now() - clone.time < TRANSFER_MS) return undefined;
    if (spec.restic === undefined) {
      const listener = other.isLost === true ? undefined : listeners.get(spec.rsyncTLS.address);
      if (listener === undefined || received.has(listener.metadata.uid)) return undefined;
      received.set(listener.metadata.uid, clone.files);
      return 'rsync completed in 1s';
    }
    if (clone.files.length === 0) return '== Directory is empty skipping backup ===';
    const all = (backups[spec.restic.repository!] ??= []);
    const id = (0xa0000000 + all.length).toString(16);
    all.push({ id, time: new Date(clone.time).toISOString(), files: clone.files });
    return `snapshot ${id} saved\nRestic completed in 1s`;
  }

  function receiveOnce(object: Replication, { name: site }: Site): object | undefined {
    const { metadata, spec } = object;
    const { destinationPVC, repository, enableFileDeletion } = (spec.restic ?? spec.rsyncTLS)!;
    const address = `${metadata.name}.${site}`;
    listeners.delete(address);
    if (spec.paused === true) return undefined;
    const backup = backups[repository!]?.at(-1);
    const data = repository === undefined ? received.get(metadata.uid) : backup?.files;
    if (repository === undefined && data === undefined) return void listeners.set(address, object);
    received.delete(metadata.uid);
    const [day, time] = backup?.time.replace('Z', '').split('T') ?? [];
    const restored = `restoring snapshot ${backup?.id} of [/data] at ${day} ${time} +0000 UTC by root@volsync to .`;
    const logs =
      repository === undefined
        ? 'rsync completed'
        : backup === undefined
          ? 'No eligible snapshots found'
          : restored;
    const key = `${site}/${destinationPVC}`;
    const kept = repository !== undefined && enableFileDeletion !== true ? (files[key] ?? []) : [];
    if (data !== undefined && destinationPVC !== undefined) files[key] = [...new Set([...kept, ...data])];
    const image = destinationPVC ?? `${metadata.name}-${snapshots.size}`;
    snapshots.set(image, data ?? []);
    const kind = destinationPVC === undefined ? 'VolumeSnapshot' : CLAIM.kind;
    return { latestMoverStatus: { result: 'Successful', logs }, latestImage: { kind, name: image } };
  }

  async function advance(object: Replication, site: Site, other: Site): Promise<unknown> {
    const { metadata, spec, status = {} } = object;
    const { manual, schedule } = spec.trigger ?? {};
    const now = new Date();
    if (status.lastSyncStartTime === undefined) {
      clones.delete(metadata.uid);
      const isDue =
        manual === undefined
          ? !schedule || now - Date.parse(status.lastSyncTime) > SCHEDULE_MS
          : manual !== status.lastManualSync;
      const listens = object.kind === DESTINATION.kind && spec.rsyncTLS !== undefined;
      const rsyncTLS = listens ? { address: `${metadata.name}.${site.name}`, keySecret: 'key' } : undefined;
      return (
        (isDue || status.lastSyncTime === undefined) &&
        report(site.kube, object, { lastSyncStartTime: now, rsyncTLS })
      );
    }
    if (failing.has(`${site.name}/${namespace}/${metadata.name}`)) return undefined;
    const logs = object.kind === SOURCE.kind ? sendOnce(object, site, other) : undefined;
    const result =
      object.kind === SOURCE.kind
        ? logs && { latestMoverStatus: { result: 'Successful', logs } }
        : receiveOnce(object, site);
    if (result === undefined) return undefined;
    return report(site.kube, object, {
      ...result,
      lastSyncTime: now,
      lastSyncDuration: `${(now - Date.parse(status.lastSyncStartTime)) / 1000}s`,
      lastSyncStartTime: null,
      lastManualSync: manual ?? null,
    });
  }

  keepReconciling(sites, async (site, other) => {
    for (const { metadata, spec } of await list<{ spec: { dataSource?: { name: string } } }>(
      site.kube,
      CLAIM,
      namespace,
    )) {
      if (!claims.has(metadata.uid) && spec.dataSource)
        files[`${site.name}/${metadata.name}`] = [...snapshots.get(spec.dataSource.name)];
      claims.add(metadata.uid);
    }
    for (const type of [SOURCE, DESTINATION])
      for (const object of await list<Replication>(site.kube, type, namespace))
        await advance(object, site, other);
  });
  return { files, backups };
}
