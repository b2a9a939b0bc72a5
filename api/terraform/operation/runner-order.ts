/** The order that a worker hands to a runner, as `op.json` in the operation's directory. */
import type { EngineName, FoundEngine } from '../engine/engine.js';
import type { Operation } from './operation.js';

/** The names of the files in an operation's directory (T7.2). */
export const FOLDER_FILES = {
  /** {@link RunnerOrder}. */
  order: 'op.json',
  /** The owner's `RunnerIdentity`. Created exclusively and never removed. */
  lock: 'runner.lock',
  /** The nonce that is sent with `begin`. */
  nonce: 'nonce',
  /**
   * Written before the engine's main step is spawned. If it is missing, the engine was never started. It holds the digest
   * of the state at that time, and is empty without a state or from an older runner.
   */
  spawning: 'spawning',
  /** The PID and start time of the engine process. */
  engine: 'engine.json',
  /** An `InterruptCause`, written before the engine is sent its single SIGINT. */
  interrupted: 'interrupted.json',
  out: 'out.jsonl',
  err: 'err.log',
  /** The last complete content of an apply's state. */
  state: 'state.json',
  result: 'result.json',
  /** The runner's own log. */
  log: 'runner.log',
} as const;

/** The environment variables that replace the order file for a runner in a Job's pod. None of them is secret. */
export const POD_VARIABLES = {
  operation: 'DROVER_OPERATION',
  url: 'DROVER_SERVER_URL',
  /** The path of the token that Kubernetes rotates. */
  tokenFile: 'DROVER_SERVER_TOKEN_FILE',
  /** CA certificates in PEM format. */
  certificates: 'DROVER_SERVER_CERTIFICATES',
  /** The path of a CLI configuration, for example with a provider mirror. The image sets it, as for a worker. */
  cliConfig: 'DROVER_IAC_CLI_CONFIG',
  /** Overrides of {@link RunnerTimes}, as JSON. */
  times: 'DROVER_RUNNER_TIMES',
} as const;

/** All inputs of a runner. Treat it as a secret, because it contains the operation's token. */
export interface RunnerOrder {
  operation: Operation;
  server: {
    /** For example, `https://drover-server:8444`. `http` is allowed only on loopback. */
    url: string;
    /** A CA bundle. Default: the system's trust store. */
    caFile?: string;
  };
  /** The operation's token, or a file with a token that is rotated periodically. */
  token: { kind: 'text'; text: string } | { kind: 'file'; path: string };
  hostId: string;
  /** The engines that the worker found. If absent, the runner searches for them. */
  engines?: FoundEngine[];
  /** The only engine to use. Earlier releases wrote it in place of `engines`. */
  engine?: FoundEngine;
  /** If absent, the runner downloads no engine. */
  engineDownloads?: EngineDownloads;
  /** The variables that the engine inherits from the runner. `*` means all of them, as in a pod. */
  passEnvironment: string[];
  /** A CLI configuration file that is added to the engine's, for example to set a provider mirror. */
  cliConfigFile?: string;
  /** The directory for the links that give each workspace a stable path (T19.8). A pod's path is always the same. */
  workspaceLinks?: string;
  /** Default: {@link RUNNER_TIMES}. */
  times?: Partial<RunnerTimes>;
}

/** Where a host gets the engines that it lacks (T2.7). */
export interface EngineDownloads {
  /** Keeps the downloaded engines. */
  folder: string;
  /** Base URLs to use in place of the official releases. */
  mirrors: Partial<Record<EngineName, string>>;
  /** OpenPGP public keys to trust in place of the vendors' keys. */
  keysFile?: string;
}

/** Intervals and timeouts in milliseconds. */
export interface RunnerTimes {
  /** The interval between `sync` requests. */
  sync: number;
  /** The interval between checks of the state file. */
  mirror: number;
  /** How long to wait for a response to `begin` (T8.2). */
  begin: number;
  /** The timeout for fetching inputs, and for saving a plan (T6.2). */
  transfer: number;
  /**
   * The delay between an interrupt and a kill. A plan is killed automatically; for an apply, this is the minimum delay
   * (T7.7, T15.3).
   */
  kill: number;
  /** The delay between SIGTERM and SIGKILL for processes left in the session (T7.6). */
  endSession: number;
  /** How long the server may be unavailable before the runner gives up and leaves its directory in place (T7.3). */
  serverAway: number;
  /** How long a plan-only run waits for its workspace's stable path (T19.8). */
  stablePath: number;
}

/** The defaults. */
export const RUNNER_TIMES: RunnerTimes = {
  sync: 1000,
  mirror: 100,
  begin: 600_000,
  transfer: 600_000,
  kill: 60_000,
  endSession: 5000,
  serverAway: 86_400_000,
  stablePath: 300_000,
};

/** Returns the effective timings for an order. */
export const resolveRunnerTimes = ({ operation, times }: RunnerOrder): RunnerTimes => ({
  ...RUNNER_TIMES,
  kill: operation.killAfterMs ?? RUNNER_TIMES.kill,
  ...times,
});
