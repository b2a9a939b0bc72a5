/** The Pod, PersistentVolumeClaims and Service of a server. */
import type { ReadContext, Manifest, ObjectOf, PersistentVolumeClaim, Pod, Service } from 'drover/operator';
import { getOceanbaseAnnotation, clusterNameOf } from '../relations.js';
import type { OBServer } from '../kinds/cluster.js';
import { quantityToNumber } from '../kinds/shared.js';
import { buildMonitorContainers, buildObserverContainer, PORTS } from './containers.js';
import type { PodSurroundings } from './containers.js';
import { buildAddressRequest } from './pinned-address.js';
import { resolvePodFields } from './pod-fields.js';
import { buildSelectedLabels, buildServerSelector } from './service.js';

type Context = ReadContext<typeof OBServer>;

export const BACKUP_MOUNT_PATH = '/ob-backup';

const labelsOf = ({ name, object }: Context): Record<string, string> => ({
  'ref-obcluster': clusterNameOf(object),
  'ref-obzone': object.metadata.labels?.['ref-obzone'] ?? '',
  'ref-observer': name,
});

const hasOneClaim = (c: Context): boolean => getOceanbaseAnnotation(c.object, 'single-pvc') === 'true';

function volumesOf({ spec }: Context) {
  const { dataStorage, redoLogStorage, logStorage } = spec.observerTemplate.storage;
  return Object.entries({ 'data-file': dataStorage, 'data-log': redoLogStorage, log: logStorage });
}

export const claimSpec = (
  storageClassName: string | undefined,
  size: number | string,
): ObjectOf<typeof PersistentVolumeClaim>['spec'] => ({
  accessModes: ['ReadWriteOnce'],
  storageClassName: storageClassName || undefined,
  resources: { requests: { storage: size } },
});

export function buildServerClaims(c: Context): Manifest<ObjectOf<typeof PersistentVolumeClaim>>[] {
  const labels = labelsOf(c);
  if (!hasOneClaim(c))
    return volumesOf(c).map(([part, { storageClass, size }]) => ({
      metadata: { name: `${c.name}-${part}`, labels },
      spec: claimSpec(storageClass, size),
    }));
  const total = volumesOf(c).reduce((sum, [, { size }]) => sum + quantityToNumber(size), 0);
  return [
    {
      metadata: { name: c.name, labels },
      spec: claimSpec(c.spec.observerTemplate.storage.dataStorage.storageClass, total),
    },
  ];
}

export const buildServerService = (c: Context): Manifest<ObjectOf<typeof Service>> => ({
  metadata: { name: c.name, labels: labelsOf(c) },
  spec: { selector: buildServerSelector(c.object), ports: PORTS, publishNotReadyAddresses: true },
});

export function buildServerPod(c: Context, surroundings: PodSurroundings): Manifest<ObjectOf<typeof Pod>> {
  const { backupVolume, nodeSelector, affinity, tolerations } = c.spec;
  const { labels, annotations, spec } = resolvePodFields(c);
  const observer = {
    ...buildObserverContainer(c, surroundings),
    volumeMounts: [
      ...volumesOf(c).map(([part]) => ({
        mountPath: `/home/admin/${part}`,
        ...(hasOneClaim(c) ? { name: c.name, subPath: part } : { name: `${c.name}-${part}` }),
      })),
      ...(backupVolume === undefined
        ? []
        : [{ name: backupVolume.volume.name, mountPath: BACKUP_MOUNT_PATH }]),
    ],
  };
  return {
    metadata: {
      name: c.name,
      // As in ob-operator, the Pod has the OBServer's labels, which a user's Service or policy may select.
      labels: { ...labels, ...c.object.metadata.labels, ...labelsOf(c), ...buildSelectedLabels(c.object) },
      annotations: { ...annotations, ...buildAddressRequest(c.object) },
    },
    spec: {
      serviceAccountName: c.spec.serviceAccount,
      ...spec,
      nodeSelector,
      affinity,
      tolerations,
      containers: [observer, ...buildMonitorContainers(c, surroundings)],
      volumes: [
        ...buildServerClaims(c).map(({ metadata: { name } }) => ({
          name,
          persistentVolumeClaim: { claimName: name },
        })),
        ...(backupVolume === undefined ? [] : [backupVolume.volume]),
      ],
    },
  };
}
