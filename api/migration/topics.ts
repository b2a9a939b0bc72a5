/** The Kafka topics of Global Hub (M9.2). */

/** The status topic for hubs that do not have their own. */
export const SHARED_STATUS_TOPIC = 'gh-status';

/** The topic for orders and bundles. */
export const orderTopic = (existing: readonly string[]): string =>
  existing.includes('gh-migration') ? 'gh-migration' : 'gh-spec';

/** Returns the only hub that may write to a topic. */
export const ownerOfTopic = (topic: string): string | undefined => /^gh-status\.(.+)$/.exec(topic)?.[1];

/** The topic that a hub reports on. */
export const statusTopic = (existing: readonly string[], hub: string): string =>
  existing.find((topic) => ownerOfTopic(topic) === hub) ?? SHARED_STATUS_TOPIC;
