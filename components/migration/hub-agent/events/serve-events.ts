import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../../../api/core/errors.js';
import { protocolOfEventType, type EventFields } from '../../../../api/migration/event-codecs.js';
import { GLOBAL_HUB } from '../../../../api/migration/messages.js';
import { orderTopic, statusTopic } from '../../../../api/migration/topics.js';
import { SendRejectedError, type EventChannel, type EventReceiver } from '../../shared/events/channel.js';
import { httpConfigSchema, openHttpChannel } from '../../shared/events/http-channel.js';
import { kafkaConfigSchema, openKafkaChannel, type KafkaConfig } from '../../shared/events/kafka-channel.js';
import { readTransportConfig } from '../../shared/events/settings.js';
import type { ComponentContext } from '../../../../runtime/run-program.js';
import type { RemoteComponent } from '../../shared/remote-component.js';
import type { HubAgentConfig } from '../config.js';
import type { AgentHub } from '../hub.js';
import { createEventAgent, buildResyncEvent } from './event-agent.js';

const MAX_SENDS = 30;
const RETRY_MS = 2000;

/** Handles CloudEvents until the process is asked to stop. */
export async function serveCloudEvents(
  hub: AgentHub,
  component: RemoteComponent,
  context: ComponentContext<HubAgentConfig>,
): Promise<void> {
  const { log, stopped } = context;
  async function send(fields: EventFields): Promise<void> {
    const event = { ...fields, id: randomUUID() };
    for (let attempt = 1; attempt <= MAX_SENDS; attempt += 1) {
      try {
        await (await opening).send(String(fields.subject), event);
        return log.info({ to: fields.subject, stage: fields.migrationstage }, 'event sent');
      } catch (error) {
        log.warn(`cannot send an event: ${errorMessage(error)}`);
        if (error instanceof SendRejectedError) return;
        await sleep(RETRY_MS);
      }
    }
  }
  const handleEvent = createEventAgent(hub, send);
  const opening = openChannel(hub.name, { ...context, component }, ({ event }) =>
    Promise.resolve(event && handleEvent(event)),
  );
  const channel = await opening;
  void send(buildResyncEvent(hub));
  component.ready();
  await stopped();
  await channel.close();
}

/** Opens a channel that is addressed by hub name. */
async function openChannel(
  name: string,
  { config, log, component }: ComponentContext<HubAgentConfig> & { component: RemoteComponent },
  receive: EventReceiver,
): Promise<EventChannel> {
  if (config.transport === 'http') {
    const http = await openHttpChannel(
      readTransportConfig(config['http-config'] ?? '', httpConfigSchema),
      receive,
    );
    // The gateway relays bundles, so hubs do not need each other's addresses or tokens.
    return { ...http, send: (_, event) => http.send(GLOBAL_HUB, event) };
  }
  const readSettings = (): KafkaConfig =>
    readTransportConfig(config['kafka-config'] ?? '', kafkaConfigSchema);
  // An invalid file stops the agent. Each attempt reads it again, so a corrected Secret needs no restart.
  let settings = readSettings();
  const kafka = await component.waitFor('Kafka', () =>
    openKafkaChannel((settings = readSettings()), {
      group: `drover-hub-${name}`,
      topics: (existing) => [orderTopic(settings.topics, existing)],
      wants: (type) => protocolOfEventType(type) !== undefined,
      receive,
      log,
    }),
  );
  const topicFor = (to: string): string =>
    to === GLOBAL_HUB
      ? statusTopic(settings.topics, kafka.topics(), name)
      : orderTopic(settings.topics, kafka.topics());
  return { ...kafka, send: (to, event) => kafka.send(topicFor(to), event) };
}
