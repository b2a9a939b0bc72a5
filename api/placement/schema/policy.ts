/** Schema of Ramen's DRPolicy (P1.2). */
import { z } from 'zod';
import { conditionsSchema, PRESERVE } from '../../core/schema.js';
import {
  immutableFieldRule,
  RAMEN_MAX_ITEMS,
  labelSelectorField,
  optionalStringField,
  optionalStringListField,
} from './common.js';

export const ramenPolicySpecSchema = z
  .object({
    drClusters: z
      .array(z.string().max(253))
      .min(2)
      .max(2)
      .meta(immutableFieldRule('drClusters'))
      .describe('Names of the two DRClusters. Immutable.'),
    schedulingInterval: z
      .string()
      .regex(/^(|\d+[mhd])$/, 'must be empty, or a number followed by m, h or d')
      .meta(immutableFieldRule('schedulingInterval'))
      .describe(
        'Interval between syncs, such as 5m, 1h or 1d. Empty or zero means Metro DR, where both clusters share the same storage. Immutable.',
      ),
    networkMappingRef: z
      .object({ name: z.string().optional().describe('Name of the mapping.') })
      .optional()
      .describe('Not supported: a new DRPlacementControl with such a policy is rejected.'),
    replicationClassSelector: labelSelectorField('Selects VolumeReplicationClasses. Immutable.')
      .meta(immutableFieldRule('replicationClassSelector'))
      .optional(),
    volumeSnapshotClassSelector: labelSelectorField('Selects VolumeSnapshotClasses. Immutable.')
      .meta(immutableFieldRule('volumeSnapshotClassSelector'))
      .optional(),
    volumeGroupSnapshotClassSelector: labelSelectorField('Selects VolumeGroupSnapshotClasses.').optional(),
  })
  .describe('Two clusters, and how volumes are replicated between them.');

const peerClass = z
  .looseObject({
    storageClassName: optionalStringField('Name of the StorageClass on both clusters.'),
    storageID: optionalStringListField('IDs of the backing storage systems.'),
    replicationID: optionalStringField('ID of the replication between the storage systems.'),
    clusterIDs: optionalStringListField('IDs of the clusters.'),
  })
  .meta(PRESERVE)
  .describe('A storage class that both clusters have.');

export const peerClassesField = (description: string) =>
  z
    .object({
      peerClasses: z
        .array(peerClass)
        .max(RAMEN_MAX_ITEMS)
        .optional()
        .describe('The StorageClasses that both clusters report and can replicate.'),
    })
    .optional()
    .describe(description);

export const ramenPolicyStatusSchema = z
  .object({
    conditions: conditionsSchema
      .optional()
      .describe('Validated, PeerClassesDiscovered and StorageClassesLabelled.'),
    async: peerClassesField('Storage that is replicated on a schedule.'),
    sync: peerClassesField('Storage that both clusters share.'),
  })
  .describe('Whether the policy can be used.');
