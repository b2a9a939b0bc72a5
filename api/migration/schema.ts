/** Exactly the fields of Global Hub's kind (M1.1). Further constraints are in `validate.ts`. */
import { z } from 'zod';
import { cel, conditionSchema, time, type KubernetesObject } from '../core/schema.js';
import { MIGRATION_PHASES } from './stages.js';

export const migrationSpecSchema = z
  .object({
    from: z.string().describe('The source hub: the name of its ManagedCluster on the global hub.'),
    to: z.string().describe('The target hub: the name of its ManagedCluster on the global hub.'),
    includedManagedClusters: z
      .array(z.string())
      .optional()
      .describe('Names of the clusters to move, at most 2,000.'),
    includedManagedClustersPlacementRef: z
      .string()
      .optional()
      .describe(
        "Name of a Placement in the agent's namespace on the source hub. The clusters that it selects when the migration starts are moved.",
      ),
    supportedConfigs: z
      .object({
        stageTimeout: z
          .string()
          .optional()
          .describe(
            'Timeout for each stage, from 1s to 24h. Default: 5m, or 12m for Registering and Rollbacking.',
          ),
      })
      .optional()
      .describe('Settings for this migration.'),
  })
  .meta(
    cel({
      rule: 'has(self.includedManagedClustersPlacementRef) != has(self.includedManagedClusters)',
      message:
        'exactly one of includedManagedClustersPlacementRef or includedManagedClusters must be specified',
    }),
  )
  .describe('The clusters to move, and the source and target hubs.');

const migrationConditionSchema = conditionSchema
  .extend({ lastUpdateTime: time('When the status, reason or message last changed.') })
  .describe('A condition.');

export const migrationStatusSchema = z
  .object({
    phase: z.enum(MIGRATION_PHASES).optional().describe('Current phase of the migration.'),
    conditions: z
      .array(migrationConditionSchema)
      .optional()
      .describe(
        'One condition for each stage that has started, plus conditions for the migration as a whole.',
      ),
  })
  .describe('Progress of the migration. The ConfigMap with the same name holds the result for each cluster.');

export type MigrationSpec = z.infer<typeof migrationSpecSchema>;
export type MigrationStatus = z.infer<typeof migrationStatusSchema>;
export type MigrationCondition = z.infer<typeof migrationConditionSchema>;
/** A ManagedClusterMigration. */
export type Migration = KubernetesObject<MigrationSpec, MigrationStatus>;
