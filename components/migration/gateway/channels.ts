import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import type { EventFields } from '../../../api/migration/event-codecs.js';
import { PeerUnavailableError, SendRejectedError, type EventChannel } from '../shared/events/channel.js';
import { httpConfigSchema, openHttpChannel } from '../shared/events/http-channel.js';
import { readTransportConfig } from '../shared/events/settings.js';
import type { GatewayConfig } from './config.js';
import { startGatewayKafka, type GatewayChannelDeps } from './kafka.js';

/** The gateway's transports. */
export interface GatewayChannels {
  /** Sends an event to the hub named in its subject. */
  send(transport: string | undefined, event: EventFields): Promise<void>;
  close(): Promise<unknown>;
}

const HTTP_RETRY_DELAYS_MS = [0, 1000, 2000];

/** Opens the configured transports. */
export async function openGatewayChannels(
  config: GatewayConfig,
  deps: GatewayChannelDeps,
): Promise<GatewayChannels> {
  const { log, onEvent } = deps;
  const { 'http-config': httpFile, 'kafka-config': kafkaFile } = config;
  const http =
    httpFile === undefined
      ? undefined
      : await openHttpChannel(readTransportConfig(httpFile, httpConfigSchema), ({ event, via }) =>
          onEvent(event, via),
        );
  const kafka = kafkaFile === undefined ? undefined : startGatewayKafka(kafkaFile, config, deps);
  return {
    async send(transport, event) {
      if (transport === 'kafka' && kafka !== undefined) return kafka.send(event);
      if (transport === 'http' && http !== undefined) return postWithRetries(http, event, log);
      throw new SendRejectedError(`it was started without --${transport}-config`);
    },
    close: () => Promise.all([kafka?.close(), http?.close()]),
  };
}

/**
 * An unresponsive agent is treated like a silent agent behind a broker: the event counts as sent, and the run either
 * resends it or times out. If the send failed instead, the run would wait for that agent forever.
 */
async function postWithRetries(http: EventChannel, event: EventFields, log: Logger): Promise<void> {
  for (const ms of HTTP_RETRY_DELAYS_MS) {
    await sleep(ms);
    try {
      return await http.send(String(event.subject), event);
    } catch (error) {
      if (!(error instanceof PeerUnavailableError)) throw error;
      log.warn(error.message);
    }
  }
}
