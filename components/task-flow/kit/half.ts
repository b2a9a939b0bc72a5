import type { WorkerOptions } from '@temporalio/worker';
import type { Logger } from 'pino';
import type { Registry } from 'prom-client';
import type { Guard } from '../../../api/task-flow/guard.js';
import type { Operator } from '../../../api/task-flow/operator.js';
import type { Workflows } from '../../../client/runs/workflows.js';
import type { TemporalLink } from '../../../crd-bridge/temporal.js';
import type { KubeClient } from '../../../kube/client.js';
import type { Tracing } from '../../../runtime/tracing/tracing.js';
import type { OperatorConfig } from './config.js';

/** What the bridge and the worker of an operator are built from. */
export interface HalfParts {
  operator: Operator;
  config: OperatorConfig;
  cluster: string;
  kube: KubeClient;
  temporal: TemporalLink;
  workflows: Workflows;
  guard: Guard;
  log: Logger;
  registry: Registry;
  tracing: Tracing;
}

/** The bridge or the worker, running. */
export interface Half {
  /** What is missing before it is ready. */
  notReady(): string[];
  /** Rejects when it cannot go on. */
  done: Promise<unknown>;
  stop(): Promise<void>;
}

/** What all of Temporal's workers in an operator share. */
export const workerOptions = ({
  config,
  temporal: { connection, namespace, dataConverter },
}: HalfParts): Omit<WorkerOptions, 'taskQueue'> => ({
  connection,
  namespace,
  dataConverter,
  maxConcurrentActivityTaskExecutions: config.concurrency,
  // A cancel reaches an activity only with the answer to a heartbeat.
  maxHeartbeatThrottleInterval: '300ms',
  shutdownGraceTime: '5s',
  shutdownForceTime: '20s',
});
