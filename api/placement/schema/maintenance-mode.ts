/** The fields of a MaintenanceMode (P1.1). */
import { z } from 'zod';
import { conditionsSchema } from '../../core/schema.js';
import { MODE_STATES } from '../names.js';
import { MAX_ITEMS, text } from './common.js';

/** A list of the modes that a storage knows. */
export const modes = (meaning: string) =>
  z
    .array(z.enum(['Failover']))
    .max(MAX_ITEMS)
    .optional()
    .describe(meaning);

export const modeSpecSchema = z
  .object({
    storageProvisioner: z.string().describe('The storage driver.'),
    targetID: text('The replication that it is for.'),
    modes: modes('What the storage is to get ready for.'),
  })
  .describe('Which storage is to get ready.');

export const modeStatusSchema = z
  .object({
    state: z.enum(MODE_STATES).optional().describe('How far the storage is.'),
    observedGeneration: z.int().optional().describe('The generation that the status speaks of.'),
    conditions: conditionsSchema
      .optional()
      .describe('FailoverActivated: the storage is ready for a failover.'),
  })
  .describe('What the storage reports.');
