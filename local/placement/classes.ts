/** The storage classes of a simulated cluster, labeled as a storage vendor labels them for Ramen. */
import type { TypedObject } from '../../kube/object.js';
import { SIM_KINDS } from './kinds.js';

export const SIM_CSI_DRIVER = 'rbd.csi.simulator';
/** The storage class without a replication class, whose claims are protected by VolSync. */
export const SIM_VOLSYNC_CLASS = 'cephfs';
export const SIM_FILE_DRIVER = 'cephfs.csi.simulator';
export const STORAGE_ID = 'ramendr.openshift.io/storageid';
export const REPLICATION_ID = 'ramendr.openshift.io/replicationid';

/** Builds the classes that every simulated cluster starts with. */
export function buildSimClasses(cluster: string): TypedObject[] {
  const block = { [STORAGE_ID]: `storage-${cluster}`, [REPLICATION_ID]: 'replication-simulated' };
  const files = { name: SIM_VOLSYNC_CLASS, labels: { [STORAGE_ID]: `files-${cluster}` } };
  return [
    ...['regional', 'regional-mode'].map((name) => ({
      ...SIM_KINDS.storageClass,
      metadata: { name, labels: block },
      provisioner: SIM_CSI_DRIVER,
    })),
    ...['1m', '5m'].map((schedulingInterval) => ({
      ...SIM_KINDS.replicationClass,
      metadata: { name: `rbd-${schedulingInterval}`, labels: block },
      spec: { provisioner: SIM_CSI_DRIVER, parameters: { schedulingInterval } },
    })),
    { ...SIM_KINDS.storageClass, metadata: files, provisioner: SIM_FILE_DRIVER },
    { ...SIM_KINDS.snapshotClass, metadata: files, driver: SIM_FILE_DRIVER, deletionPolicy: 'Delete' },
  ];
}

/**
 * The classes of the shared storage. Clusters start without them, because Ramen treats every policy of two clusters
 * that share a labeled class as Metro.
 */
export const SIM_METRO_CLASSES: readonly TypedObject[] = [
  {
    ...SIM_KINDS.storageClass,
    metadata: { name: 'metro', labels: { [STORAGE_ID]: 'storage-shared' } },
    provisioner: SIM_CSI_DRIVER,
  },
  {
    ...SIM_KINDS.fenceClass,
    metadata: { name: 'rbd', annotations: { [STORAGE_ID]: 'storage-shared' } },
    spec: { provisioner: SIM_CSI_DRIVER, parameters: {} },
  },
];
