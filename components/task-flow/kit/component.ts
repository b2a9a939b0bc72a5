import type { WorkerOptions } from '@temporalio/worker';
import type { Logger } from 'pino';
import type { Registry } from 'prom-client';
import type { ActivityGuard } from '../../../api/task-flow/guard.js';
import type { Operator } from '../../../api/task-flow/operator.js';
import type { Workflows } from '../../../temporal/workflows.js';
import type { TemporalLink } from '../../../crd-bridge/temporal.js';
import type { KubeClient } from '../../../kube/client.js';
import type { Tracing } from '../../../runtime/tracing/tracing.js';
import type { OperatorConfig } from './config.js';

/** Dependencies shared by an operator's bridge and worker. */
export interface OperatorDependencies {
  operator: Operator;
  config: OperatorConfig;
  cluster: string;
  kube: KubeClient;
  temporal: TemporalLink;
  workflows: Workflows;
  guard: ActivityGuard;
  log: Logger;
  registry: Registry;
  tracing: Tracing;
}

/** A running bridge or worker. */
export interface OperatorComponent {
  /** Returns the reasons why the component is not ready. */
  notReady(): string[];
  /** Rejects if the component fails. */
  done: Promise<unknown>;
  stop(): Promise<void>;
}

/** Options shared by all Temporal workers in an operator. */
export const operatorWorkerOptions = ({
  config,
  temporal: { connection, namespace, dataConverter },
}: OperatorDependencies): Omit<WorkerOptions, 'taskQueue'> => ({
  connection,
  namespace,
  dataConverter,
  maxConcurrentActivityTaskExecutions: config.concurrency,
  // An activity learns of a cancellation only from the response to a heartbeat.
  maxHeartbeatThrottleInterval: '300ms',
  shutdownGraceTime: '5s',
  shutdownForceTime: '20s',
});
