/** The gateway's side of Kafka. */
import type { Logger } from 'pino';
import {
  decodeMigrationEvent,
  protocolOfEventType,
  type EventFields,
} from '../../../api/migration/event-codecs.js';
import { orderTopic, ownerOfTopic } from '../../../api/migration/topics.js';
import type { KubeClient } from '../../../kube/client.js';
import {
  kafkaConfigSchema,
  openKafkaChannel,
  type KafkaChannel,
  type KafkaConfig,
} from '../shared/events/kafka-channel.js';
import { readTransportConfig } from '../shared/events/settings.js';
import { findHubKafkaUser, findMissingGrant } from '../../../activities/migration/shared/kafka-users.js';
import type { RemoteComponent } from '../shared/remote-component.js';
import type { GatewayConfig } from './config.js';

/** Dependencies of the gateway's transports. */
export interface GatewayChannelDeps {
  component: RemoteComponent;
  kube: Pick<KubeClient, 'list'>;
  log: Logger;
  /** Receives each event, with the hub that the transport authenticated as the sender. */
  onEvent: (event: EventFields | undefined, sender: unknown) => Promise<void>;
}

export interface GatewayKafka {
  /** Rejects with the cause while the order could not be delivered or answered. The run then sends it again. */
  send(order: EventFields): Promise<void>;
  close(): Promise<void>;
}

/**
 * Connects in the background, so that the gateway takes tasks meanwhile and their migrations show why it cannot connect
 * (M9.11).
 *
 * @throws Error if the file is invalid
 */
export function startGatewayKafka(
  file: string,
  { global, 'trust-shared-status-topic': trustsShared }: GatewayConfig,
  { component, kube, log, onEvent }: GatewayChannelDeps,
): GatewayKafka {
  const readSettings = (): KafkaConfig => readTransportConfig(file, kafkaConfigSchema);
  let { topics } = readSettings();
  let channel: KafkaChannel | undefined;
  let failure: unknown = new Error('it is still connecting to Kafka');

  async function connect(): Promise<void> {
    // Each attempt reads the file again, so a corrected Secret needs no restart.
    const settings = readSettings();
    ({ topics } = settings);
    channel = await openKafkaChannel(settings, {
      log,
      group: `drover-gateway-${global}`,
      topics: (existing) =>
        existing.filter(
          (topic) =>
            ownerOfTopic(topics, topic) !== undefined || (trustsShared && topic === topics.sharedStatus),
        ),
      wants: (type) => protocolOfEventType(type) !== undefined,
      receive: ({ event, via }) => onEvent(event, ownerOfTopic(topics, via) ?? event?.source),
    });
  }
  void component.waitFor('Kafka', () =>
    connect().catch((error: unknown) => {
      failure = error;
      throw error;
    }),
  );

  return {
    async send(order) {
      if (channel === undefined) throw failure;
      // An agent must not start a stage whose report the gateway cannot read.
      const receiveFailure = channel.receiveFailure();
      if (receiveFailure !== undefined) throw receiveFailure;
      const topic = orderTopic(topics, channel.topics());
      await requireGrants(kube, order, topic);
      await channel.send(topic, order);
    },
    close: async () => channel?.close(),
  };
}

/** The receiver must be able to read the order, and in Deploying to write its bundles to the same topic (M9.12). */
async function requireGrants(
  kube: GatewayChannelDeps['kube'],
  event: EventFields,
  topic: string,
): Promise<void> {
  const order = decodeMigrationEvent(event);
  if (order?.kind !== 'order') return;
  const user = await findHubKafkaUser(kube, order.receiver);
  const missing =
    user && findMissingGrant(user, topic, order.stage === 'Deploying' ? ['Read', 'Write'] : ['Read']);
  if (missing !== undefined) throw new Error(missing);
}
