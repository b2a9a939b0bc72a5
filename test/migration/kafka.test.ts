/** The gateway and the agents on a Kafka that is set up like Global Hub's. */
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { explainMigration } from '../../api/migration/explain.js';
import { GLOBAL_HUB_NAMESPACE } from '../../api/migration/names.js';
import {
  kafkaConfigSchema,
  openKafkaChannel,
} from '../../components/migration/shared/events/kafka-channel.js';
import { KAFKA_USER } from '../../activities/migration/shared/kafka-users.js';
import { applyMissingCrds, applyObject } from '../../local/apply.js';
import { buildSchemalessCrd } from '../../local/hubs/objects.js';
import { startDetached, stopProcess } from '../../local/processes/processes.js';
import { poll } from '../support/poll.js';
import {
  reasonsOf,
  startMigrationTestEnvironment,
  type MigrationTestEnvironment,
} from './support/environment.js';
import { SCRAM_USER, startRoutedKafka, type RoutedKafka, type StrimziAcl } from './support/routed-kafka.js';

const HUBS = ['hub-a', 'hub-b'];
const GATEWAY = SCRAM_USER.username;
/** Not the defaults, so that a topic name that is fixed in the code fails the tests. */
const topics = { migration: 'acme-migration', status: 'acme-status.*' };
const onTopic = (name: string, ...operations: StrimziAcl['operations']): StrimziAcl => ({
  resource: { type: 'topic', name },
  operations,
});

const cleanups: (() => Promise<unknown>)[] = [];
let folder: string;
let kafka: RoutedKafka;
let environment: MigrationTestEnvironment;

const writeConfig = (party: string, config: object) =>
  writeFile(join(folder, `${party}.json`), JSON.stringify({ ...config, topics }));

/** The ACLs of the KafkaUser in the manual, for the topics of this file. */
async function readDocumentedAcls(): Promise<StrimziAcl[]> {
  const page = await readFile('docs/hub-migration/kafka.md', 'utf8');
  const [, manifest = ''] = /```yaml\n(.*?)```/s.exec(page) ?? [];
  const user = parse(manifest.replaceAll('name: gh-', 'name: acme-')) as {
    spec: { authorization: { acls: StrimziAcl[] } };
  };
  return user.spec.authorization.acls;
}

/** Plays Global Hub's operator and Strimzi for the source hub. */
async function setSourceGrants(...operations: StrimziAcl['operations']): Promise<void> {
  const acls = [onTopic(topics.migration, ...operations)];
  const key = { ...KAFKA_USER, namespace: GLOBAL_HUB_NAMESPACE, name: 'hub-a-kafka-user' };
  const labels = { 'global-hub.open-cluster-management.io/managed-by': 'global-hub' };
  await applyObject(environment.global, {
    ...KAFKA_USER,
    metadata: { namespace: key.namespace, name: key.name, labels },
    spec: { authorization: { acls } },
  });
  await kafka.grant('hub-a', acls);
  const observedGeneration = (await environment.global.get(key))?.metadata.generation;
  const status = { observedGeneration, conditions: [{ type: 'Ready', status: 'True' }] };
  await environment.global.patch(key, { status }, { kind: 'merge', subresource: 'status' });
}

/** Starts the gateway again. Unlike `up`, this does not wait until it is ready. */
async function startGateway(): Promise<void> {
  const [command = '', ...args] = (await environment.processOf('gateway')).command;
  const env = { KUBECONFIG: undefined, TEMPORAL_ADDRESS: environment.endpoints.temporal };
  const record = await startDetached({
    name: 'gateway',
    command,
    args,
    env,
    log: join(folder, 'gateway.log'),
  });
  cleanups.push(() => stopProcess(record, 0));
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kafka-'));
  kafka = await startRoutedKafka(folder, [topics.migration, ...HUBS.map((hub) => `acme-status.${hub}`)]);
  cleanups.push(kafka.close);
}, 600_000);

async function startEnvironment(): Promise<void> {
  await kafka.grant(GATEWAY, await readDocumentedAcls());
  await writeConfig('global-hub', await kafka.mutualTlsConfig(GATEWAY));
  for (const hub of HUBS) {
    await writeConfig(hub, await kafka.mutualTlsConfig(hub));
    await kafka.grant(hub, [
      { resource: { type: 'group', name: `drover-hub-${hub}` }, operations: ['Read'] },
      onTopic(topics.migration, 'Read'),
      onTopic(`acme-status.${hub}`, 'Write'),
    ]);
  }
  environment = await startMigrationTestEnvironment(join(folder, 'data-dir'), {
    hubs: { transport: 'kafka', protocol: 'v1.7', kafkaConfigs: folder },
  });
  cleanups.push(() => environment.close());
  await applyMissingCrds(environment.global, [buildSchemalessCrd(KAFKA_USER)]);
}

afterAll(async () => {
  for (const close of cleanups.toReversed()) await close();
});

describe('a migration', () => {
  beforeAll(startEnvironment, 600_000);

  it('completes over mutual TLS and snappy, waits for the grant of Deploying, and rejects a deletion meanwhile [M9.2] [M9.10] [M9.11] [M9.12]', async () => {
    await setSourceGrants('Read');
    const migration = await environment.migrate(await environment.clusters(2));
    await migration.waitForMessage(
      'ResourceDeployed',
      'hub-a-kafka-user does not have Write on topic acme-migration',
    );
    await expect(environment.global.delete(migration.key)).rejects.toThrow(
      `run "drover migration cancel ${migration.name}"`,
    );
    await setSourceGrants('Read', 'Write');
    expect((await migration.ended()).status?.phase).toBe('Completed');
    expect(await migration.audit()).toEqual([]);
    expect(await environment.global.delete(migration.key)).toBe(true);
  });

  it('shows a wrong password and a wrong CA in a condition, and completes over SCRAM once they are corrected [M9.11]', async () => {
    await setSourceGrants('Read', 'Write');
    await environment.kill('gateway');
    await writeConfig('global-hub', {
      ...kafka.scramConfig,
      sasl: { ...SCRAM_USER, password: 'wrong-horse' },
    });
    await startGateway();
    const [cluster] = await environment.clusters(1);
    const migration = await environment.migrate([cluster]);
    const waiting = await migration.waitForMessage('ResourceValidated', 'the broker rejected the login');
    expect(explainMigration(waiting)).toContainEqual(
      expect.objectContaining({
        message: expect.stringContaining('correct sasl.mechanism, sasl.username and sasl.password') as string,
        next: expect.stringContaining('Fix the cause') as string,
      }),
    );
    expect(JSON.stringify(waiting)).not.toContain('horse');
    expect((await environment.oracle()).clusters[cluster]).toBe('hub-a');

    await writeConfig('global-hub', { ...kafka.scramConfig, tls: { ca: kafka.otherCaFile } });
    await migration.waitForMessage('ResourceValidated', 'set tls.ca to the CA of the Kafka cluster');
    await writeConfig('global-hub', kafka.scramConfig);
    expect(reasonsOf(await migration.ended())).toMatchObject({ phase: 'Completed' });
    expect(await migration.audit()).toEqual([]);
  }, 300_000);
});

const open = (config: object) =>
  openKafkaChannel(kafkaConfigSchema.parse({ ...config, topics }), {
    group: 'stranger',
    topics: () => [topics.migration],
    wants: () => false,
    receive: () => Promise.resolve(),
    log: pino({ enabled: false }),
  });

it('names the cause of each failed handshake [M9.11]', async () => {
  const config = await kafka.mutualTlsConfig(GATEWAY);
  // An address sends no server name, so the proxy presents its own certificate.
  const brokers = config.brokers.map((broker) => broker.replace('localhost', '127.0.0.1'));
  await expect(open({ ...config, brokers })).rejects.toThrow(
    /not trusted.*host name of the broker's listener/,
  );
  await expect(open({ ...config, tls: { ca: config.tls.ca } })).rejects.toThrow('tls.cert and tls.key');
});

it('reports missing ACLs when it sends and when it receives [M9.11]', async () => {
  await kafka.grant('stranger', [onTopic(topics.migration, 'Describe')]);
  const channel = await open(await kafka.mutualTlsConfig('stranger'));
  try {
    const event = { type: 'test', source: 'stranger', data: {} };
    await expect(channel.send(topics.migration, event)).rejects.toThrow('the broker denied access');
    expect((await poll(() => channel.receiveFailure()))?.message).toContain('the broker denied access');
  } finally {
    await channel.close();
  }
});
