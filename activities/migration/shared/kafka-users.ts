/**
 * Global Hub's operator manages one Strimzi KafkaUser for each hub. It lets the hubs of a migration read the migration
 * topic only while the migration is live and not terminating, and lets the source write only in Deploying (M9.12).
 */
import { hasTrueHubCondition, type HubObject } from '../../../api/migration/hub-kinds.js';
import type { KubeClient } from '../../../kube/client.js';
import { isKindNotFound, KubeError } from '../../../kube/error.js';

export const KAFKA_USER = { apiVersion: 'kafka.strimzi.io/v1beta2', kind: 'KafkaUser' } as const;

interface KafkaAcl {
  type?: 'allow' | 'deny';
  operation?: string;
  operations?: string[];
  resource: { type: string; name?: string; patternType?: 'literal' | 'prefix' };
}

export interface KafkaUser extends HubObject {
  spec?: { authorization?: { acls?: KafkaAcl[] } };
  status?: HubObject['status'] & { observedGeneration?: number };
}

/**
 * Returns the KafkaUser that Global Hub manages for a hub. Returns undefined with any other Kafka, and in an
 * installation whose RBAC is from a release that did not read KafkaUsers.
 */
export async function findHubKafkaUser(
  kube: Pick<KubeClient, 'list'>,
  hub: string,
): Promise<KafkaUser | undefined> {
  const name = `${hub}-kafka-user`;
  try {
    const { items } = await kube.list<KafkaUser>(KAFKA_USER, {
      labelSelector: 'global-hub.open-cluster-management.io/managed-by=global-hub',
      fieldSelector: `metadata.name=${name}`,
    });
    return items.find(({ metadata }) => metadata.name === name);
  } catch (error) {
    if (isKindNotFound(error) || (error instanceof KubeError && error.code === 403)) return undefined;
    throw error;
  }
}

const coversTopic = ({ type, name = '', patternType }: KafkaAcl['resource'], topic: string): boolean =>
  type === 'topic' && (patternType === 'prefix' ? topic.startsWith(name) : [topic, '*'].includes(name));

/** Returns why the broker does not yet let the user do these operations on a topic, or undefined once it does. */
export function findMissingGrant(
  user: KafkaUser,
  topic: string,
  needed: readonly ('Read' | 'Write')[],
): string | undefined {
  const { metadata, spec, status } = user;
  const granted = (spec?.authorization?.acls ?? [])
    .filter(({ type, resource }) => type !== 'deny' && coversTopic(resource, topic))
    .flatMap(({ operation, operations = [] }) => [operation, ...operations]);
  const missing = needed.filter((operation) => !granted.includes(operation) && !granted.includes('All'));
  const subject = `KafkaUser ${metadata.namespace}/${metadata.name}`;
  if (missing.length > 0)
    return `${subject} does not have ${missing.join(' and ')} on topic ${topic} yet; Global Hub's operator grants that unless it is paused or the migration is being deleted`;
  return status?.observedGeneration === metadata.generation && hasTrueHubCondition(user, 'Ready')
    ? undefined
    : `${subject} is not Ready yet; if this lasts, check its status and Strimzi's user operator`;
}
