import type { Logger } from 'pino';
import type { createSecretRedactor } from '../../../api/core/redact.js';
import type { EngineProgress } from '../../../api/terraform/engine/apply-progress.js';
import type { EngineIdentity } from '../../../api/terraform/engine/engine.js';
import type { EngineEnd } from '../../../api/terraform/operation/result.js';
import type { RunnerIdentity } from '../../../api/terraform/operation/terms.js';
import type { RunnerOrder, RunnerTimes } from '../../../api/terraform/operation/runner-order.js';
import type { FolderPaths } from '../../../shared/terraform/operation/folder.js';
import type { Interruption } from '../../../shared/terraform/operation/interruption.js';
import type { RunnerHeartbeat } from '../../../shared/terraform/operation/heartbeat.js';
import type { ServerClient } from '../../../shared/terraform/operation/server-client.js';

/** The state and dependencies that all steps of a running operation share. */
export interface OperationContext {
  order: RunnerOrder;
  times: RunnerTimes;
  paths: FolderPaths;
  runner: RunnerIdentity;
  client: ServerClient;
  interruption: Interruption;
  heartbeat: RunnerHeartbeat;
  progress: EngineProgress;
  secrets: ReturnType<typeof createSecretRedactor>;
  log: Logger;
  /** The runner's own environment variables. */
  env: NodeJS.ProcessEnv;
}

/** An engine binary with its environment and working directory. */
export interface ReadyEngine {
  identity: EngineIdentity;
  program: string;
  env: Record<string, string>;
  /** The working directory. */
  folder: string;
}

/** Runs the engine with the given arguments. */
export type RunEngineCommand = (
  args: readonly string[],
  options?: {
    /** Set only for the main step. */
    timeoutMs?: number;
    out?: string;
    started?: (pid: number) => Promise<void>;
    isKilledBySelf?: boolean;
  },
) => Promise<EngineEnd>;
