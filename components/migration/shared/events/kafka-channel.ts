/** The Kafka binding of CloudEvents, in binary mode, with the type as the key. */
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  Admin,
  Consumer,
  GenericError,
  Producer,
  stringSerializers,
  type BaseOptions,
  type Message,
} from '@platformatic/kafka';
import type { Logger } from 'pino';
import { z } from 'zod';
import { migrationTopicsSchema } from '../../../../api/migration/topics.js';
import { isLoopbackHost } from '../../../../runtime/loopback.js';
import { parseCloudEvent, toCloudEvent, type EventChannel, type EventReceiver } from './channel.js';
import { createChunkAssembler, type ChunkAssembler } from './chunks.js';
import { explainKafkaError, isKafkaDenial, KafkaFailure } from './kafka-errors.js';
import { enableFramedSnappy } from './snappy.js';

const file = z
  .string()
  .transform((path) => readFileSync(path))
  .optional();

const hostOf = (broker: string): string => broker.replace(/:\d+$/, '').replace(/^\[|]$/g, '');

/** Schema of the `--kafka-config` file. */
export const kafkaConfigSchema = z
  .strictObject({
    brokers: z.array(z.string()).min(1),
    /** False permits plaintext beyond loopback. */
    tls: z.union([z.strictObject({ ca: file, cert: file, key: file }), z.literal(false)]).optional(),
    sasl: z
      .strictObject({
        mechanism: z.enum(['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']),
        username: z.string(),
        password: z.string(),
      })
      .optional(),
    /** The consumer group, if the ACLs require a specific one. */
    group: z.string().optional(),
    topics: migrationTopicsSchema,
  })
  .refine(({ brokers, tls }) => tls !== undefined || brokers.map(hostOf).every(isLoopbackHost), {
    path: ['tls'],
    message:
      'is required unless the brokers are on loopback, because events carry credentials; set it, or set false if the network encrypts them',
  });

export type KafkaConfig = z.infer<typeof kafkaConfigSchema>;

export interface KafkaSubscription {
  group: string;
  /** Selects from the existing topics. Called periodically. */
  topics(existing: readonly string[]): string[];
  /** Records of other event types are skipped without being parsed. */
  wants(type: string | undefined): boolean;
  receive: EventReceiver;
  log: Logger;
}

/** A channel that is addressed by topic. */
export interface KafkaChannel extends EventChannel {
  /** The topics that existed at the last poll. */
  topics(): readonly string[];
  /** Why nothing can be received until a user changes the topics or the ACLs, if that is so. */
  receiveFailure(): KafkaFailure | undefined;
}

const RETRY_MS = 2000;
const POLL_MS = 10_000;
const ALL_REPLICAS = -1;

/** An address has no server name, and Node.js deprecates sending one. */
const isAddress = (broker: string): boolean => isIP(hostOf(broker)) !== 0;

const buildClientOptions = ({ brokers, tls, sasl }: KafkaConfig, clientId: string): BaseOptions => ({
  clientId,
  bootstrapBrokers: brokers,
  retries: 2,
  retryDelay: 500,
  // An OpenShift Route chooses the broker by the server name in the handshake (M9.11).
  ...(tls && { tls, tlsServerName: !brokers.every(isAddress) }),
  ...(sasl && { sasl }),
});

/**
 * Connects and consumes until the channel is closed.
 *
 * @throws KafkaFailure if no broker accepts the connection
 */
export async function openKafkaChannel(
  config: KafkaConfig,
  subscription: KafkaSubscription,
): Promise<KafkaChannel> {
  enableFramedSnappy();
  const { brokers, group } = config;
  const options = buildClientOptions(config, subscription.group);
  const rethrow = (error: unknown): never => {
    throw explainKafkaError(error, brokers);
  };
  let existing = await listTopics(options).catch(rethrow);
  let receiveFailure: KafkaFailure | undefined;
  const producer = new Producer({ ...options, serializers: stringSerializers });
  const closing = new AbortController();

  /** Ends when the selected topics change, the broker connection is lost, or a record cannot be delivered. */
  async function session(): Promise<void> {
    const chosen = async (): Promise<string[]> =>
      subscription.topics((existing = await listTopics(options))).sort();
    const topics = await chosen();
    if (topics.length === 0)
      throw new KafkaFailure(
        `Kafka at ${brokers.join(', ')}: no topic matches ${config.topics.status}; correct topics (see --kafka-config), or grant the Kafka user Describe and Read on them`,
      );
    const consumer = new Consumer({
      ...options,
      groupId: group ?? subscription.group,
      sessionTimeout: 15_000,
      rebalanceTimeout: 20_000,
      heartbeatInterval: 2000,
    });
    const failed = new Promise((_, reject) => consumer.on('error', reject));
    let isOpen = true;
    const changed = async (): Promise<void> => {
      do {
        await sleep(POLL_MS, undefined, { signal: closing.signal });
        if (isOpen) receiveFailure = undefined;
      } while (isOpen && (await chosen()).join() === topics.join());
    };
    try {
      await Promise.race([consume(consumer, topics, subscription), changed(), failed]);
    } finally {
      isOpen = false;
      await Promise.race([new Promise((resolve) => consumer.close(true, resolve)), sleep(RETRY_MS)]);
    }
  }

  const consuming = (async () => {
    while (!closing.signal.aborted) {
      await session().catch(async (error: Error) => {
        if (closing.signal.aborted) return;
        if (error instanceof KafkaFailure || isKafkaDenial(error))
          receiveFailure = explainKafkaError(error, brokers);
        const { message } = GenericError.isGenericError(error) ? explainKafkaError(error, brokers) : error;
        subscription.log.warn(`cannot consume from Kafka, retrying: ${message}`);
        await sleep(RETRY_MS);
      });
    }
  })();

  return {
    topics: () => existing,
    receiveFailure: () => receiveFailure,
    async send(topic, fields) {
      // Binary mode: each attribute is a header, and the data is the value.
      const { data, datacontenttype, ...attributes } = toCloudEvent(fields).toJSON() as Record<
        string,
        string | undefined
      >;
      const named = Object.entries(attributes).flatMap(([name, value]): [string, string][] =>
        value === undefined ? [] : [[`ce_${name}`, value]],
      );
      const headers = new Map([...named, ['content-type', datacontenttype ?? '']]);
      const messages = [{ topic, key: attributes.type, value: JSON.stringify(data), headers }];
      await producer.send({ acks: ALL_REPLICAS, messages }).catch(rethrow);
    },
    async close() {
      closing.abort();
      await Promise.allSettled([consuming, producer.close()]);
    },
  };
}

async function listTopics(options: BaseOptions): Promise<string[]> {
  const admin = new Admin(options);
  try {
    return await admin.listTopics();
  } finally {
    await admin.close();
  }
}

/** Commits an offset only after the receiver has accepted every record before it. */
async function consume(consumer: Consumer, topics: string[], subscription: KafkaSubscription): Promise<void> {
  const stream = await consumer.consume({
    topics,
    mode: 'committed',
    fallbackMode: 'earliest',
    autocommit: false,
    maxWaitTime: 1000,
  });
  const assembler = createChunkAssembler();
  let committedAt = 0;
  for await (const record of stream) {
    const wasWanted = await deliver(record, assembler, subscription);
    if (assembler.isWaiting() || (!wasWanted && Date.now() - committedAt < POLL_MS)) continue;
    await record.commit();
    committedAt = Date.now();
  }
}

async function deliver(
  { topic, headers, value }: Message,
  assembler: ChunkAssembler,
  subscription: KafkaSubscription,
): Promise<boolean> {
  const attributes = Object.fromEntries(
    [...headers].flatMap(([name, text]) =>
      String(name).startsWith('ce_') ? [[String(name).slice(3), String(text ?? '')]] : [],
    ),
  );
  if (!subscription.wants(attributes.type)) return false;
  const data = value ?? Buffer.alloc(0);
  const { id, source, extsize = data.length, extoffset = data.length } = attributes;
  const whole = assembler.add(`${topic} ${source} ${id}`, {
    size: Number(extsize),
    end: Number(extoffset),
    data,
  });
  if (whole !== 'incomplete')
    await subscription.receive({
      via: topic,
      event:
        whole === 'invalid' ? undefined : parseCloudEvent(() => ({ ...attributes, data: whole.toString() })),
    });
  return true;
}
