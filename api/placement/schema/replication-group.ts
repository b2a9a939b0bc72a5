/** Schema of a VolumeReplicationGroup (P1.1), including the fields that it shares with a DRPlacementControl. */
import { z } from 'zod';
import { conditionsSchema, PRESERVE, time } from '../../core/schema.js';
import {
  RAMEN_MAX_ITEMS,
  labelSelectorField,
  optionalStringField,
  optionalStringListField,
} from './common.js';
import { maintenanceModesField } from './maintenance-mode.js';
import { peerClassesField } from './policy.js';

const flag = (description: string) => z.boolean().optional().describe(description);
const volSyncListField = (description: string) =>
  z
    .array(z.looseObject({}).meta(PRESERVE).describe('A VolSync-specific entry.'))
    .max(RAMEN_MAX_ITEMS)
    .optional()
    .describe(description);

export const kubeObjectProtectionSchema = z
  .object({
    captureInterval: optionalStringField('Interval between captures, such as 5m.'),
    recipeRef: z
      .object({
        name: optionalStringField('Name of the Recipe.'),
        namespace: optionalStringField('Namespace of the Recipe.'),
      })
      .optional()
      .describe('The Recipe that defines the order of capture and recovery. The hub copies it to the peer.'),
    recipeParameters: z
      .record(z.string(), z.array(z.string()).max(RAMEN_MAX_ITEMS))
      .optional()
      .describe('Parameters of the Recipe.'),
    kubeObjectSelector: labelSelectorField('The objects to protect.').optional(),
  })
  .describe('How Kubernetes objects are protected. Passed to the managed clusters unchanged.');

export const pvcGroupsSchema = z
  .array(
    z
      .object({ grouped: optionalStringListField('PersistentVolumeClaims that are synced together.') })
      .describe('A consistency group.'),
  )
  .max(RAMEN_MAX_ITEMS)
  .optional()
  .describe('The consistency groups.');

export const lastGroupSyncFields = {
  lastGroupSyncTime: time('The peer has all data that was written before this time.'),
  lastGroupSyncDuration: optionalStringField('How long the last sync took.'),
  lastGroupSyncBytes: z.int().optional().describe('Bytes transferred by the last sync.'),
};

const shared = peerClassesField('Metro: storage that both clusters share.');

const replicated = shared
  .unwrap()
  .extend({
    schedulingInterval: z
      .string()
      .regex(/^\d+[mhd]$/, 'must be a number followed by m, h or d')
      .describe('Interval between syncs.'),
    replicationClassSelector: labelSelectorField('Selects VolumeReplicationClasses.').optional(),
    volumeSnapshotClassSelector: labelSelectorField('Selects VolumeSnapshotClasses.').optional(),
    volumeGroupSnapshotClassSelector: labelSelectorField('Selects VolumeGroupSnapshotClasses.').optional(),
  })
  .describe('Regional: storage that is replicated on the schedule of the DRPolicy.');

export const vrgSpecSchema = z
  .object({
    pvcSelector: labelSelectorField('The PersistentVolumeClaims to protect.'),
    replicationState: z
      .string()
      .describe('primary: this cluster accepts writes. secondary: it receives replicated data.'),
    s3Profiles: z.array(z.string()).max(RAMEN_MAX_ITEMS).describe('The S3 profiles of both clusters.'),
    async: replicated.optional(),
    sync: shared,
    volSync: z
      .object({
        disabled: flag("True for Metro, and if Ramen's settings disable VolSync for this application."),
        rdSpec: volSyncListField('The claims that a secondary receives, and that a promotion restores.'),
        rsSpec: volSyncListField('Without Submariner: the address to which a primary sends each claim.'),
        moverConfig: volSyncListField("The security settings of each claim's mover."),
      })
      .optional()
      .describe('Replication by VolSync.'),
    prepareForFinalSync: flag('Relocate: keep the volumes when the workload is removed.'),
    runFinalSync: flag('Relocate: run a final sync after the workload has been removed.'),
    action: z
      .enum(['Failover', 'Relocate'])
      .optional()
      .describe('The reason for the state change. With Failover, a secondary discards its data and resyncs.'),
    dryRun: flag('This primary is a test copy.'),
    kubeObjectProtection: kubeObjectProtectionSchema.optional(),
    protectedNamespaces: optionalStringListField('Namespaces of a discovered application.'),
  })
  .describe("The desired state of an application's volumes on one cluster.");

const identifier = (description: string) =>
  z
    .object({
      id: optionalStringField('The ID.'),
      modes: maintenanceModesField('The required MaintenanceModes.'),
    })
    .optional()
    .describe(description);

const protectedPvc = z
  .looseObject({
    name: optionalStringField('Name of the PersistentVolumeClaim.'),
    namespace: optionalStringField('Namespace of the PersistentVolumeClaim.'),
    protectedByVolSync: flag('Whether VolSync copies the volume, rather than the storage system.'),
    storageClassName: optionalStringField('Name of the StorageClass.'),
    csiProvisioner: optionalStringField('The storage driver.'),
    storageID: identifier('The storage system that holds the volume.'),
    replicationID: identifier('The replication that copies the volume.'),
    conditions: conditionsSchema
      .optional()
      .describe('The conditions of the group, evaluated for this claim.'),
    lastSyncTime: time('When the volume was last synced.'),
    lastSyncDuration: optionalStringField('How long the last sync took.'),
    lastSyncBytes: z.int().optional().describe('Bytes transferred by the last sync.'),
  })
  .meta(PRESERVE)
  .describe('A protected PersistentVolumeClaim.');

const capture = z
  .object({
    number: z.int().optional().describe('Number of the capture.'),
    startTime: time('When the capture started.'),
    endTime: time('When the capture ended.'),
  })
  .describe('The latest complete capture.');

export const vrgStatusSchema = z
  .object({
    state: optionalStringField('Primary, Secondary or Unknown.'),
    observedGeneration: z
      .int()
      .optional()
      .describe(
        'The generation that this status describes. The status of an older generation is not trusted.',
      ),
    conditions: conditionsSchema
      .optional()
      .describe('Steps wait for DataReady, DataProtected, ClusterDataReady and ClusterDataProtected.'),
    protectedPVCs: z
      .array(protectedPvc)
      .max(RAMEN_MAX_ITEMS)
      .optional()
      .describe('The protected PersistentVolumeClaims.'),
    pvcgroups: pvcGroupsSchema,
    rdInfo: volSyncListField('Endpoints of the replication destinations.'),
    prepareForFinalSyncComplete: flag('The workload can be removed.'),
    finalSyncComplete: flag('The final sync has completed.'),
    kubeObjectProtection: z
      .object({ captureToRecoverFrom: capture.optional() })
      .optional()
      .describe('Captures of Kubernetes objects.'),
    lastUpdateTime: time(
      'When the status was written. If the S3 stores hold two copies, the newer one is used.',
    ),
    ...lastGroupSyncFields,
  })
  .describe('The state reported by the managed cluster.');
