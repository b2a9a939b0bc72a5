/** Schema of a MaintenanceMode (P1.1). */
import { z } from 'zod';
import { conditionsSchema } from '../../core/schema.js';
import { MODE_STATES } from '../names.js';
import { MAX_ITEMS, text } from './common.js';

export const modes = (meaning: string) =>
  z
    .array(z.enum(['Failover']))
    .max(MAX_ITEMS)
    .optional()
    .describe(meaning);

export const modeSpecSchema = z
  .object({
    storageProvisioner: z.string().describe('The storage driver.'),
    targetID: text('ID of the replication that the mode applies to.'),
    modes: modes('The operations that the storage must prepare for.'),
  })
  .describe('The storage to put into maintenance mode.');

export const modeStatusSchema = z
  .object({
    state: z.enum(MODE_STATES).optional().describe('Progress of the storage toward the requested modes.'),
    observedGeneration: z.int().optional().describe('The generation that this status describes.'),
    conditions: conditionsSchema
      .optional()
      .describe('FailoverActivated: the storage is ready for a failover.'),
  })
  .describe('The state reported by the storage provider.');
