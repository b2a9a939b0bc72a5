/** The Kafka topics of Global Hub (M9.10). */
import { z } from 'zod';

const topic = z.string().regex(/^[-.\w]{1,249}$/, 'must be a Kafka topic name');

/** The `topics` field of the Kafka configuration. The defaults are Global Hub's. */
export const migrationTopicsSchema = z
  .strictObject({
    migration: topic.default('gh-migration'),
    /** Carries the orders if the migration topic does not exist. */
    spec: topic.default('gh-spec'),
    /** Each hub's own status topic. `*` stands for the hub's name. */
    status: z
      .string()
      .regex(
        /^[-.\w]+\*[-.\w]*$/,
        'must be a prefix and one * for the name of the hub; put a topic that all hubs share in sharedStatus',
      )
      .default('gh-status.*'),
    /** The status topic for hubs that do not have their own. */
    sharedStatus: topic.default('gh-status'),
  })
  .prefault({});

export type MigrationTopics = z.infer<typeof migrationTopicsSchema>;

/** The topic for orders and bundles. */
export const orderTopic = ({ migration, spec }: MigrationTopics, existing: readonly string[]): string =>
  existing.includes(migration) ? migration : spec;

/** Returns the only hub that may write to a topic. */
export function ownerOfTopic({ status, ...others }: MigrationTopics, name: string): string | undefined {
  const [prefix = '', suffix = ''] = status.split('*');
  if (!name.startsWith(prefix) || !name.endsWith(suffix) || Object.values(others).includes(name))
    return undefined;
  return name.slice(prefix.length, name.length - suffix.length) || undefined;
}

/** The topic that a hub reports on. */
export const statusTopic = (topics: MigrationTopics, existing: readonly string[], hub: string): string =>
  existing.find((name) => ownerOfTopic(topics, name) === hub) ?? topics.sharedStatus;
