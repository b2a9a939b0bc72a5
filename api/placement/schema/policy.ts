/** Schema of Ramen's DRPolicy (P1.2). */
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
      .regex(/^(|\d+[mhd])$/, 'must be empty, or a number followed by m, h or d')
      .meta(immutable('schedulingInterval'))
      .describe(
        'Interval between syncs, such as 5m, 1h or 1d. Empty or zero means Metro DR, where both clusters share the same storage. Immutable.',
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
    storageID: texts('IDs of the backing storage systems.'),
    replicationID: text('ID of the replication between the storage systems.'),
    clusterIDs: texts('IDs of the clusters.'),
  })
  .meta(PRESERVE)
  .describe('A storage class that both clusters have.');

export const peerClasses = (meaning: string) =>
  z
    .object({
      peerClasses: z
        .array(peerClass)
        .max(MAX_ITEMS)
        .optional()
        .describe('Drover passes these on, but never discovers or clears them.'),
    })
    .optional()
    .describe(meaning);

export const policyStatusSchema = z
  .object({
    conditions: conditionsSchema
      .optional()
      .describe('Validated: both DRClusters exist and have been validated.'),
    async: peerClasses('Storage that is replicated on a schedule.'),
    sync: peerClasses('Storage that both clusters share.'),
  })
  .describe('Whether the policy can be used.');
