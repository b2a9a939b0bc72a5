import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../../../api/core/errors.js';
import { protocolOf, type EventFields } from '../../../../api/migration/event-codecs.js';
import { GLOBAL_HUB } from '../../../../api/migration/messages.js';
import { orderTopic, statusTopic } from '../../../../api/migration/topics.js';
import { SendRefused, type Channel, type Receiver } from '../../shared/events/channel.js';
import { httpConfigSchema, openHttpChannel } from '../../shared/events/http-channel.js';
import { kafkaConfigSchema, openKafkaChannel } from '../../shared/events/kafka-channel.js';
import { readTransportConfig } from '../../shared/events/settings.js';
import type { ProgramContext } from '../../../../runtime/run-program.js';
import type { Satellite } from '../../shared/satellite.js';
import type { AgentConfig } from '../config.js';
import type { Hub } from '../hub.js';
import { createEventAgent, resyncEvent } from './event-agent.js';

const MAX_SENDS = 30;
const RETRY_MS = 2000;

/** Handles CloudEvents until the process is asked to stop. */
export async function serveEvents(
  hub: Hub,
  satellite: Satellite,
  context: ProgramContext<AgentConfig>,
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
        if (error instanceof SendRefused) return;
        await sleep(RETRY_MS);
      }
    }
  }
  const take = createEventAgent(hub, send);
  const opening = openChannel(hub.name, { ...context, satellite }, ({ event }) =>
    Promise.resolve(event && take(event)),
  );
  const channel = await opening;
  void send(resyncEvent(hub));
  satellite.ready();
  await stopped();
  await channel.close();
}

/** Opens a channel that is addressed by hub name. */
async function openChannel(
  name: string,
  { config, log, satellite }: ProgramContext<AgentConfig> & { satellite: Satellite },
  receive: Receiver,
): Promise<Channel> {
  if (config.transport === 'http') {
    const http = await openHttpChannel(
      readTransportConfig(config['http-config'] ?? '', httpConfigSchema),
      receive,
    );
    // The gateway relays bundles, so hubs do not need each other's addresses or tokens.
    return { ...http, send: (_, event) => http.send(GLOBAL_HUB, event) };
  }
  const settings = readTransportConfig(config['kafka-config'] ?? '', kafkaConfigSchema);
  const kafka = await satellite.waitFor('Kafka', () =>
    openKafkaChannel(settings, {
      group: `drover-hub-${name}`,
      topics: (existing) => [orderTopic(existing)],
      wants: (type) => protocolOf(type) !== undefined,
      receive,
      log,
    }),
  );
  return {
    ...kafka,
    send: (to, event) =>
      kafka.send(to === GLOBAL_HUB ? statusTopic(kafka.topics(), name) : orderTopic(kafka.topics()), event),
  };
}
