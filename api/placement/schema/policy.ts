/** The fields of Ramen's DRPolicy (P1.2). */
import { z } from 'zod';
import { conditionsSchema, PRESERVE } from '../../core/schema.js';
import { immutable, MAX_ITEMS, selector, text, texts } from './common.js';

export const policySpecSchema = z
  .object({
    drClusters: z
      .array(z.string().max(253))
      .min(2)
      .max(2)
      .meta(immutable('drClusters'))
      .describe('Names of the two DRClusters. Immutable.'),
    schedulingInterval: z
      .string()
      .regex(/^(|\d+[mhd])$/, 'must be empty, or a number with m, h or d')
      .meta(immutable('schedulingInterval'))
      .describe(
        'Time between two syncs, such as 5m, 1h or 1d. Empty or zero: Metro, both clusters share one storage. Immutable.',
      ),
    replicationClassSelector: selector('Selects VolumeReplicationClasses. Immutable.')
      .meta(immutable('replicationClassSelector'))
      .optional(),
    volumeSnapshotClassSelector: selector('Selects VolumeSnapshotClasses. Immutable.')
      .meta(immutable('volumeSnapshotClassSelector'))
      .optional(),
    volumeGroupSnapshotClassSelector: selector('Selects VolumeGroupSnapshotClasses.').optional(),
  })
  .describe('Two clusters, and how volumes are replicated between them.');

const peerClass = z
  .looseObject({
    storageClassName: text('Name of the StorageClass on both clusters.'),
    storageID: texts('The storages behind it.'),
    replicationID: text('The replication between them.'),
    clusterIDs: texts('Ids of the clusters.'),
  })
  .meta(PRESERVE)
  .describe('A storage class that both clusters have.');

/** An optional object with a list of the storage classes that both clusters have. */
export const peerClasses = (meaning: string) =>
  z
    .object({
      peerClasses: z
        .array(peerClass)
        .max(MAX_ITEMS)
        .optional()
        .describe('Read and passed on; never discovered or cleared.'),
    })
    .optional()
    .describe(meaning);

export const policyStatusSchema = z
  .object({
    conditions: conditionsSchema
      .optional()
      .describe('Validated: both DRClusters exist and have been validated.'),
    async: peerClasses('Storage that is replicated at an interval.'),
    sync: peerClasses('Storage that both clusters share.'),
  })
  .describe('Whether the policy can be used.');
