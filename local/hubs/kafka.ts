/** A single Kafka broker on loopback. This is the only part of Drover that needs Java and Maven. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../runtime/package-root.js';
import type { DoctorFinding } from '../finding.js';
import { cacheDir, type DataPaths } from '../paths.js';
import { withProgress, type LocalProgress } from '../progress.js';
import type { ProcessRunner } from '../runner.js';
import { writePrivateFileAtomically } from '../state.js';

const run = promisify(execFile);
const REQUIREMENTS = 'Java 17 or later and Maven';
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
    message: `only "up --kafka" needs ${REQUIREMENTS}; ${missing.length === 0 ? 'java and mvn are on the PATH' : `not on the PATH: ${missing.join(', ')}`}`,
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
  const folder = join(paths.root, 'clusters', '.kafka');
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
  const java = [...JVM, '-cp', join(await fetchLibraries(progress), '*')];
  const format = ['kafka.tools.StorageTool', 'format', '-t', CLUSTER_ID, '-c', file, ...formatArgs];
  if (!existsSync(join(folder, 'data', 'meta.properties'))) await mustRun('java', [...java, ...format]);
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

/** @returns the cache directory that holds the JAR files */
async function fetchLibraries(progress: LocalProgress): Promise<string> {
  const pom = join(packageRoot(), 'local', 'build', 'kafka', 'pom.xml');
  const folder = join(
    cacheDir(),
    `kafka-${createHash('sha256')
      .update(await readFile(pom))
      .digest('hex')
      .slice(0, 12)}`,
  );
  if (existsSync(folder)) return folder;
  await mkdir(cacheDir(), { recursive: true });
  const staging = await mkdtemp(`${folder}-`);
  try {
    const args = [
      '-q',
      '-B',
      '-f',
      pom,
      'dependency:copy-dependencies',
      '-DincludeScope=runtime',
      `-DoutputDirectory=${staging}`,
    ];
    await withProgress(
      progress,
      'kafka',
      'downloading with Maven',
      () => mustRun('mvn', args),
      () => 'fetched',
    );
    if (!existsSync(folder)) await rename(staging, folder);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
  return folder;
}

async function mustRun(command: string, args: string[]): Promise<void> {
  await run(command, args).catch((error: Error & { stdout?: string }) => {
    throw new Error(
      `Kafka needs ${REQUIREMENTS}, and ${command} failed: ${(error.stdout || error.message).slice(0, 1000)}`,
      { cause: error },
    );
  });
}
