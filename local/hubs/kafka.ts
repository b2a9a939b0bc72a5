/** A single Kafka broker on loopback. This is the only part of Drover that needs Java and Maven. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../runtime/package-root.js';
import type { DoctorFinding } from '../finding.js';
import { fetchJavaLibraries, JAVA_REQUIREMENTS, runJavaTool } from '../binaries/java.js';
import type { DataPaths } from '../data/paths.js';
import type { LocalProgress } from '../progress.js';
import type { ProcessRunner } from '../processes/runner.js';
import { writePrivateFileAtomically } from '../data/state.js';

const JVM = ['-Xms96m', '-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dlog4j2.level=WARN'];
/** Any 16 bytes in base64url. */
const CLUSTER_ID = 'ZHJvdmVyLWxvY2FsLWthZg';

/** The `doctor` check for Java and Maven. It always passes, because nothing else needs them. */
export function kafkaFinding(env: NodeJS.ProcessEnv): DoctorFinding {
  const missing = ['java', 'mvn'].filter(
    (name) => !(env['PATH'] ?? '').split(':').some((folder) => existsSync(join(folder, name))),
  );
  return {
    subject: 'kafka',
    level: 'ok',
    message: `only "up --kafka" needs ${JAVA_REQUIREMENTS}; ${missing.length === 0 ? 'java and mvn are on the PATH' : `not on the PATH: ${missing.join(', ')}`}`,
  };
}

/** Starts the broker if it is not running, and creates the topics. */
export async function startKafka(
  options: {
    paths: DataPaths;
    ports: Record<'kafka' | 'kafkaController', number>;
    runner: ProcessRunner;
    progress: LocalProgress;
  },
  topics: readonly string[],
): Promise<void> {
  const { paths, ports, runner, progress } = options;
  const address = `127.0.0.1:${ports.kafka}`;
  // Stored next to the hubs, and deleted with them.
  const folder = join(paths.clusters, '.kafka');
  await runner.ensure({
    name: 'kafka',
    ...(await prepareKafka({ folder, ports, progress })),
    log: join(paths.logs, 'kafka.log'),
    ready: () => ensureTopics(address, topics),
    readyTimeoutMs: 90_000,
  });
}

/**
 * Downloads the broker, and writes its settings and its storage into a directory.
 *
 * @param options.settings are added to the broker's properties, or replace them
 * @param options.formatArgs are passed to Kafka's storage tool, for example to add a SCRAM user
 * @returns the command that runs the broker
 */
export async function prepareKafka(options: {
  folder: string;
  ports: Record<'kafka' | 'kafkaController', number>;
  progress: LocalProgress;
  settings?: Record<string, string>;
  formatArgs?: string[];
}): Promise<{ command: string; args: string[] }> {
  const { folder, ports, progress, settings = {}, formatArgs = [] } = options;
  const file = join(folder, 'server.properties');
  const defaults = properties({
    address: `127.0.0.1:${ports.kafka}`,
    controller: `127.0.0.1:${ports.kafkaController}`,
    data: join(folder, 'data'),
  });
  const overrides = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`);
  await writePrivateFileAtomically(file, defaults + overrides.join(''));
  const pom = join(packageRoot(), 'local', 'build', 'kafka', 'pom.xml');
  const java = [...JVM, '-cp', await fetchJavaLibraries('kafka', pom, progress)];
  const format = ['kafka.tools.StorageTool', 'format', '-t', CLUSTER_ID, '-c', file, ...formatArgs];
  if (!existsSync(join(folder, 'data', 'meta.properties')))
    await runJavaTool('kafka', 'java', [...java, ...format]);
  return { command: 'java', args: [...java, 'kafka.Kafka', file] };
}

/** Creates any missing topics, and returns whether they all existed already. */
export async function ensureTopics(address: string, topics: readonly string[]): Promise<boolean> {
  const { Admin } = await import('@platformatic/kafka');
  const admin = new Admin({ clientId: 'drover-up', bootstrapBrokers: [address], retries: 0 });
  try {
    const existing = await admin.listTopics();
    const missing = topics.filter((topic) => !existing.includes(topic));
    if (missing.length > 0) await admin.createTopics({ topics: missing, partitions: 1, replicas: 1 });
    return missing.length === 0;
  } finally {
    await admin.close();
  }
}

const properties = ({
  address,
  controller,
  data,
}: Record<'address' | 'controller' | 'data', string>): string => `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@${controller}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://${address},CONTROLLER://${controller}
log.dirs=${data}
auto.create.topics.enable=false
compression.type=snappy
group.initial.rebalance.delay.ms=0
log.cleaner.dedupe.buffer.size=4194304
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
`;
