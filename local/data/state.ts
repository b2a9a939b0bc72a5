import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errorMessage } from '../../api/core/errors.js';
import { hasIdentity } from '../../runtime/process-identity.js';
import { DATA_DIR_ADVICE, describeSystemError } from './directory.js';

/** Every process that the local environment may run, in start order. */
export const processNames = [
  'etcd',
  'apiserver',
  'controllerManager',
  'scheduler',
  'kwok',
  'clusternet',
  'temporal',
  'server',
  's3',
  'agents',
  'ocmHub',
  'kafka',
  'hubSimulator',
  'hubAgent',
  'gateway',
  'bridge',
  'worker',
  'oceanbase',
  'operatorBridge',
  'operatorWorker',
  'console',
] as const;

export type ProcessName = (typeof processNames)[number];

/** Every port that the local environment may listen on, all on 127.0.0.1. */
export const portNames = [
  'etcd',
  'etcdPeer',
  'apiserver',
  'temporal',
  'temporalUi',
  'temporalHttp',
  'temporalMetrics',
  'bridgeMetrics',
  'bridgeHealth',
  'bridgeWebhook',
  'workerMetrics',
  'workerHealth',
  'oceanbase',
  'operatorBridge',
  'operatorWebhook',
  'operatorWorker',
  'server',
  'serverPublic',
  'serverMetrics',
  'serverHealth',
  'hubSimulator',
  'hubAgent',
  'hubEvents',
  'gateway',
  'gatewayEvents',
  'kafka',
  'kafkaController',
  's3',
  'agents',
  'ocmHub',
  'console',
  'consoleHealth',
] as const;

export type PortName = (typeof portNames)[number];

/** A started process, with enough information to recognize it later even if its PID is reused. */
export interface ProcessRecord {
  pid: number;
  /** See `processIdentity`. */
  identity: string;
  command: string[];
  startedAt: string;
  log: string;
  /** Size of the log, in bytes, when the process was started. */
  logFrom: number;
}

/** The mode that a data directory was started in. It cannot change while any of its processes run. */
export interface LocalMode {
  ephemeral: boolean;
  /** `embedded`, or `user: <server url>` for the user's own cluster. */
  cluster: string;
  /** `embedded`, or the address of the user's own Temporal. */
  temporal: string;
}

/** Additional hubs for migrations. */
export interface HubsOptions {
  names: string[];
  /** How their agents are reached (default `native`). */
  transport?: 'native' | 'kafka' | 'http';
  /** The CloudEvents format (default `current`). */
  protocol?: 'current' | 'v1.7' | 'directional' | 'seed';
  /** A directory with `global-hub.json` and `<hub>.json` for `--kafka-config`. With it, no broker is started. */
  kafkaConfigs?: string;
}

/** The format of a data directory. `up` stores it, and a release with a lower one refuses the directory. */
export const DATA_FORMAT = 2;

/** The content of `state.json`: what `down`, `status` and the next `up` need to know. */
export interface LocalState {
  /** The value of the bridge's `--systems`. */
  systems?: string[];
  /** The environment variables that configure the journal. */
  journal?: Record<string, string | undefined>;
  hubs?: HubsOptions;
  /** Set if the environment has the workload clusters of `up --sites`. */
  hasSites?: boolean;
  /** The API groups of the operators that were installed here, whose kinds the console shows. */
  flowGroups?: string[];
  /** See {@link DATA_FORMAT}. Releases up to 0.4.0 store 1, and so does a nested directory. */
  version: 1 | typeof DATA_FORMAT;
  mode: LocalMode;
  ports: Partial<Record<PortName, number>>;
  processes: Partial<Record<ProcessName, ProcessRecord>>;
}

/**
 * Reads `state.json`. Returns undefined if it does not exist.
 * @throws Error if it cannot be parsed, or is from a newer release
 */
export async function readState(path: string): Promise<LocalState | undefined> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // ENOTDIR means that a parent is a file, so the state does not exist either.
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined;
    throw new Error(`${path} cannot be read: ${describeSystemError(error)}; ${DATA_DIR_ADVICE}`, {
      cause: error,
    });
  }
  const invalidState = (why: string): Error =>
    new Error(
      `${path}: ${why}; if no process of this data dir is running, delete the file and run "drover up" again`,
    );
  let value: LocalState;
  try {
    value = JSON.parse(text) as LocalState;
  } catch (error) {
    throw invalidState(`not JSON (${errorMessage(error)})`);
  }
  if (!Number.isInteger(value?.version)) throw invalidState('it has no format number in "version"');
  if (value.version > DATA_FORMAT)
    throw new Error(
      `${dirname(path)} has format ${value.version} of a newer Drover, and this one reads up to format ${DATA_FORMAT}; use the newer release, or another data dir`,
    );
  return value;
}

/** Writes a JSON file atomically. */
export async function writeJson(path: string, value: unknown): Promise<void> {
  await writePrivateFileAtomically(path, `${JSON.stringify(value, null, 2)}\n`);
}

/** Writes a file atomically, readable only by its owner. */
export async function writePrivateFileAtomically(path: string, content: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  const tempFile = `${path}.${process.pid}.tmp`;
  await writeFile(tempFile, content, { mode: 0o600 });
  await rename(tempFile, path);
}

/** True if the recorded process is still running, and its PID has not been reused by another process. */
export async function isRecordedProcessAlive(record: ProcessRecord | undefined): Promise<boolean> {
  return record !== undefined && (await hasIdentity(record.pid, record.identity));
}
