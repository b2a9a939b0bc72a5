/** The inventory settings and status of a workspace (T31). */
import { z } from 'zod';
import { time } from '../../core/schema.js';
import { objectName } from './common.js';

export const inventorySpecSchema = z
  .object({
    target: objectName(
      'NotificationTarget that receives the inventory after each apply. It must be a webhook with a secretRef.',
    ).optional(),
    attributes: z
      .array(
        z
          .string()
          .regex(
            /^[A-Za-z_][A-Za-z0-9_-]*(\.[^.]+)*$/,
            'must be an attribute name or a path with dots, such as arn, tags.Name or metadata.0.name',
          )
          .max(253),
      )
      .max(50)
      .optional()
      .describe(
        'Attributes to include for every resource that has them, such as arn or tags.Name. Sensitive values are withheld.',
      ),
  })
  .describe('What the resource inventory contains, and where it is delivered.');

export const inventoryStatusSchema = z
  .object({
    pending: z.int().min(0).describe('Number of inventories that are waiting to be delivered.'),
    deliveredSequence: z.int().min(1).optional().describe('Sequence number of the last delivered inventory.'),
    deliveredAt: time('When the last inventory was delivered.'),
  })
  .describe('Progress of inventory deliveries. The InventorySynced condition explains a delay.');
