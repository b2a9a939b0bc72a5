/** Schema of a MaintenanceMode (P1.1). */
import { z } from 'zod';
import { conditionsSchema } from '../../core/schema.js';
import { MAINTENANCE_MODE_STATES } from '../names.js';
import { RAMEN_MAX_ITEMS, optionalStringField } from './common.js';

export const maintenanceModesField = (description: string) =>
  z
    .array(z.enum(['Failover']))
    .max(RAMEN_MAX_ITEMS)
    .optional()
    .describe(description);

export const maintenanceModeSpecSchema = z
  .object({
    storageProvisioner: z.string().describe('The storage driver.'),
    targetID: optionalStringField('ID of the replication that the mode applies to.'),
    modes: maintenanceModesField('The operations that the storage must prepare for.'),
  })
  .describe('The storage to put into maintenance mode.');

export const maintenanceModeStatusSchema = z
  .object({
    state: z
      .enum(MAINTENANCE_MODE_STATES)
      .optional()
      .describe('Progress of the storage toward the requested modes.'),
    observedGeneration: z.int().optional().describe('The generation that this status describes.'),
    conditions: conditionsSchema
      .optional()
      .describe('FailoverActivated: the storage is ready for a failover.'),
  })
  .describe('The state reported by the storage provider.');
