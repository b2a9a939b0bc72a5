/** The fields of Global Hub's kind, no more and no fewer (M1.1). What else must hold is in `validate.ts`. */
import { z } from 'zod';
import { cel, conditionSchema, time, type KubernetesObject } from '../core/schema.js';
import { PHASES } from './stages.js';

export const migrationSpecSchema = z
  .object({
    from: z
      .string()
      .describe('The hub that the clusters leave: the name of its ManagedCluster on the global hub.'),
    to: z.string().describe('The hub that the clusters join.'),
    includedManagedClusters: z
      .array(z.string())
      .optional()
      .describe('Names of the clusters to move, at most 2,000.'),
    includedManagedClustersPlacementRef: z
      .string()
      .optional()
      .describe(
        "A Placement in the agent's namespace on the source. The clusters that it selects at the start are moved.",
      ),
    supportedConfigs: z
      .object({
        stageTimeout: z
          .string()
          .optional()
          .describe(
            'Time for each stage, from 1s to 24h. Default: 5m, and 12m for Registering and Rollbacking.',
          ),
      })
      .optional()
      .describe('Settings of this migration.'),
  })
  .meta(
    cel({
      rule: 'has(self.includedManagedClustersPlacementRef) != has(self.includedManagedClusters)',
      message:
        'exactly one of includedManagedClustersPlacementRef or includedManagedClusters must be specified',
    }),
  )
  .describe('Which clusters move, and between which hubs.');

const migrationConditionSchema = conditionSchema
  .extend({ lastUpdateTime: time('When status, reason or message last changed.') })
  .describe('A condition.');

export const migrationStatusSchema = z
  .object({
    phase: z.enum(PHASES).optional().describe('How far the migration is.'),
    conditions: z
      .array(migrationConditionSchema)
      .optional()
      .describe('One condition for each stage that has begun, and some about the whole.'),
  })
  .describe('How far the migration is. The ConfigMap of the same name has the result of each cluster.');

/** What a migration is asked to do. */
export type MigrationSpec = z.infer<typeof migrationSpecSchema>;
/** How far it is. */
export type MigrationStatus = z.infer<typeof migrationStatusSchema>;
/** One of its conditions. */
export type MigrationCondition = z.infer<typeof migrationConditionSchema>;
/** A ManagedClusterMigration. */
export type Migration = KubernetesObject<MigrationSpec, MigrationStatus>;
