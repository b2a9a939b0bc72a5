/** The fields of a DRCluster (P1.2). */
import { z } from 'zod';
import { conditionsSchema } from '../../core/schema.js';
import { immutable, MAX_ITEMS, text, texts } from './common.js';
import { modeStatusSchema } from './maintenance-mode.js';

export const clusterSpecSchema = z
  .object({
    s3ProfileName: z
      .string()
      .meta(immutable('s3ProfileName'))
      .describe("The cluster's S3 profile in Ramen's settings, or NoS3. Immutable."),
    region: z.string().meta(immutable('region')).optional().describe('Not read. Immutable.'),
    cidrs: texts('Addresses of its nodes, which a fence blocks.'),
    clusterFence: z
      .enum(['Unfenced', 'Fenced', 'ManuallyFenced', 'ManuallyUnfenced'])
      .optional()
      .describe(
        'Fenced has the peer cut it off the shared storage. ManuallyFenced says that you have done so.',
      ),
  })
  .describe('The store and the fence of a managed cluster.');

const maintenanceMode = z
  .object({
    storageProvisioner: text('The storage driver.'),
    targetID: text('The replication that it is for.'),
    state: modeStatusSchema.shape.state,
    conditions: modeStatusSchema.shape.conditions,
  })
  .describe('A MaintenanceMode on the cluster.');

export const clusterStatusSchema = z
  .object({
    phase: text('Starting, Available, Fencing, Fenced, Unfencing or Unfenced.'),
    conditions: conditionsSchema.optional().describe('Validated, Fenced and Clean.'),
    maintenanceModes: z
      .array(maintenanceMode)
      .max(MAX_ITEMS)
      .optional()
      .describe('Modes that failovers to this cluster have asked for.'),
  })
  .describe('Whether the cluster can be used, and whether it is fenced.');
