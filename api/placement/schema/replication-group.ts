/** The fields of a VolumeReplicationGroup (P1.1), and those that a DRPlacementControl passes to it or shows of it. */
import { z } from 'zod';
import { conditionsSchema, PRESERVE, time } from '../../core/schema.js';
import { MAX_ITEMS, selector, text, texts } from './common.js';
import { modes } from './maintenance-mode.js';
import { peerClasses } from './policy.js';

const flag = (meaning: string) => z.boolean().optional().describe(meaning);
const ofVolSync = (meaning: string) =>
  z
    .array(z.looseObject({}).meta(PRESERVE).describe('As VolSync needs it.'))
    .max(MAX_ITEMS)
    .optional()
    .describe(`${meaning} Not read: VolSync is not supported.`);

export const kubeObjectProtection = z
  .object({
    captureInterval: text('Time between two captures, such as 5m.'),
    recipeRef: z
      .object({ name: text('Name of the Recipe.'), namespace: text('Its namespace.') })
      .optional()
      .describe('The Recipe that orders capture and recovery. It must exist on both clusters.'),
    recipeParameters: z
      .record(z.string(), z.array(z.string()).max(MAX_ITEMS))
      .optional()
      .describe('Parameters of the Recipe.'),
    kubeObjectSelector: selector('The objects to protect.').optional(),
  })
  .describe('How Kubernetes objects are protected. Passed to the managed clusters unchanged.');

export const pvcgroups = z
  .array(z.object({ grouped: texts('Claims that are synced together.') }).describe('A consistency group.'))
  .max(MAX_ITEMS)
  .optional()
  .describe('Its consistency groups.');

export const lastGroupSync = {
  lastGroupSyncTime: time('The peer has all data that was written before this time.'),
  lastGroupSyncDuration: text('How long the last sync took.'),
  lastGroupSyncBytes: z.int().optional().describe('How many bytes it moved.'),
};

const shared = peerClasses('Metro: storage that both clusters share.');

const replicated = shared
  .unwrap()
  .extend({
    schedulingInterval: z
      .string()
      .regex(/^\d+[mhd]$/, 'must be a number with m, h or d')
      .describe('Time between two syncs.'),
    replicationClassSelector: selector('Selects VolumeReplicationClasses.').optional(),
    volumeSnapshotClassSelector: selector('Selects VolumeSnapshotClasses.').optional(),
    volumeGroupSnapshotClassSelector: selector('Selects VolumeGroupSnapshotClasses.').optional(),
  })
  .describe('Regional: storage that is replicated at an interval, as the DRPolicy says.');

export const groupSpecSchema = z
  .object({
    pvcSelector: selector('The PersistentVolumeClaims to protect.'),
    replicationState: z.string().describe('primary: this cluster writes. secondary: it receives.'),
    s3Profiles: z.array(z.string()).max(MAX_ITEMS).describe('The stores of both clusters.'),
    async: replicated.optional(),
    sync: shared,
    volSync: z
      .object({
        disabled: flag('Always true in what Drover writes.'),
        rdSpec: ofVolSync('Destinations.'),
        rsSpec: ofVolSync('Sources.'),
      })
      .optional()
      .describe('Replication by VolSync.'),
    prepareForFinalSync: flag('Relocate: keep the volumes when the workload goes.'),
    runFinalSync: flag('Relocate: sync once more, after the workload has gone.'),
    action: z
      .enum(['Failover', 'Relocate'])
      .optional()
      .describe('Why the state changes. A secondary with Failover gives its data up and resyncs.'),
    dryRun: flag('This primary is a test copy.'),
    kubeObjectProtection: kubeObjectProtection.optional(),
    protectedNamespaces: texts('Namespaces of a discovered application.'),
  })
  .describe('What the hub wants of the volumes of an application on one cluster.');

const identifier = (meaning: string) =>
  z
    .object({ id: text('Its id.'), modes: modes('The MaintenanceModes that it needs.') })
    .optional()
    .describe(meaning);

const protectedPvc = z
  .looseObject({
    name: text('Name of the claim.'),
    namespace: text('Its namespace.'),
    protectedByVolSync: flag('If true, Drover does not take the application over.'),
    storageClassName: text('Its StorageClass.'),
    csiProvisioner: text('The storage driver.'),
    storageID: identifier('The storage that holds it.'),
    replicationID: identifier('The replication that copies it.'),
    conditions: conditionsSchema.optional().describe('Those of the group, for this claim.'),
    lastSyncTime: time('When it was last synced.'),
    lastSyncDuration: text('How long that took.'),
    lastSyncBytes: z.int().optional().describe('How many bytes it moved.'),
  })
  .meta(PRESERVE)
  .describe('A claim that is protected.');

const capture = z
  .object({
    number: z.int().optional().describe('Its number.'),
    startTime: time('When it began.'),
    endTime: time('When it ended.'),
  })
  .describe('The newest complete capture.');

export const groupStatusSchema = z
  .object({
    state: text('Primary, Secondary or Unknown.'),
    observedGeneration: z
      .int()
      .optional()
      .describe('The generation that the status speaks of. An older one proves nothing.'),
    conditions: conditionsSchema
      .optional()
      .describe('Steps wait for DataReady, DataProtected, ClusterDataReady and ClusterDataProtected.'),
    protectedPVCs: z.array(protectedPvc).max(MAX_ITEMS).optional().describe('The claims that it protects.'),
    pvcgroups,
    rdInfo: ofVolSync('Where destinations listen.'),
    prepareForFinalSyncComplete: flag('The workload may go.'),
    finalSyncComplete: flag('The final sync has ended.'),
    kubeObjectProtection: z
      .object({ captureToRecoverFrom: capture.optional() })
      .optional()
      .describe('Captures of Kubernetes objects.'),
    lastUpdateTime: time('When the status was written. Of two copies in the stores the newer counts.'),
    ...lastGroupSync,
  })
  .describe('What the cluster reports.');
