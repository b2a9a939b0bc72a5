/** Schema of a DRCluster (P1.2). */
import { z } from 'zod';
import { conditionsSchema } from '../../core/schema.js';
import {
  immutableFieldRule,
  RAMEN_MAX_ITEMS,
  optionalStringField,
  optionalStringListField,
} from './common.js';
import { maintenanceModeStatusSchema } from './maintenance-mode.js';

export const drClusterSpecSchema = z
  .object({
    s3ProfileName: z
      .string()
      .meta(immutableFieldRule('s3ProfileName'))
      .describe("The cluster's S3 profile in Ramen's settings, or NoS3. Immutable."),
    region: z.string().meta(immutableFieldRule('region')).optional().describe('Ignored. Immutable.'),
    cidrs: optionalStringListField("CIDRs of the cluster's nodes, which fencing blocks."),
    clusterFence: z
      .enum(['Unfenced', 'Fenced', 'ManuallyFenced', 'ManuallyUnfenced'])
      .optional()
      .describe(
        'Fenced makes the peer cut this cluster off from the shared storage. ManuallyFenced declares that you have done so yourself.',
      ),
  })
  .describe('The S3 store and fencing state of a managed cluster.');

const maintenanceMode = z
  .object({
    storageProvisioner: optionalStringField('The storage driver.'),
    targetID: optionalStringField('ID of the replication that the mode applies to.'),
    state: maintenanceModeStatusSchema.shape.state,
    conditions: maintenanceModeStatusSchema.shape.conditions,
  })
  .describe('A MaintenanceMode on the cluster.');

export const drClusterStatusSchema = z
  .object({
    phase: optionalStringField('Starting, Available, Fencing, Fenced, Unfencing or Unfenced.'),
    conditions: conditionsSchema
      .optional()
      .describe('Validated, Configured, CIDRsValidated, Fenced and Clean.'),
    maintenanceModes: z
      .array(maintenanceMode)
      .max(RAMEN_MAX_ITEMS)
      .optional()
      .describe('Maintenance modes requested by failovers to this cluster.'),
  })
  .describe('Whether the cluster can be used, and whether it is fenced.');
