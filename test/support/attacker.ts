/** An attacker with access only to Temporal, who can read histories, start workflows and run a worker. */
import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Runtime, Worker } from '@temporalio/worker';
import type { Client } from '@temporalio/client';
import { compressingConverter } from '../../runtime/compression.js';
import type { ForgeryResult, Forgery, forge, send } from './forger.js';
import { servers } from './servers.js';

export interface Attacker {
  /** Schedules the forgeries from the attacker's own workflow, started under this ID. */
  forgeFrom(workflowId: string, ...forgeries: Forgery[]): Promise<ForgeryResult[]>;
  /** Like `forgeFrom`, but the workflow uses the name of a Drover workflow type. */
  forgeAs(as: { type: 'drPlacement'; workflowId: string }, ...forgeries: Forgery[]): Promise<ForgeryResult[]>;
  /** Starts a workflow under this ID that completes immediately with the given result. */
  completeAs(workflowId: string, result: unknown): Promise<void>;
  /** Occupies a workflow ID indefinitely with a workflow that no worker runs. */
  occupy(workflowId: string): Promise<void>;
  /** Starts a workflow that another worker runs, and returns its result or failure. */
  start(
    type: string,
    at: { taskQueue: string; workflowId: string },
    argument: unknown,
  ): Promise<ForgeryResult>;
  /** Reads a workflow's input from its history, as any Temporal user can. */
  inputOf<T>(workflowId: string): Promise<T>;
  close(): Promise<void>;
}

/**
 * @param options.installs false if the SDK runtime is already installed, such as when a replica runs in this process
 */
export async function openAttacker(
  temporal: Client,
  { installs = true, address = servers.temporal }: { installs?: boolean; address?: string } = {},
): Promise<Attacker> {
  const logger = new DefaultLogger('ERROR');
  if (installs) Runtime.install({ logger });
  const taskQueue = `attacker-${randomUUID()}`;
  const connection = await NativeConnection.connect({ address });
  const worker = await Worker.create({
    connection,
    namespace: servers.temporalNamespace,
    taskQueue,
    // A batch of forgeries can be large, and the test client compresses large payloads.
    dataConverter: compressingConverter(),
    workflowBundle: await bundleWorkflowCode({
      workflowsPath: fileURLToPath(new URL('./forger.ts', import.meta.url)),
      logger,
    }),
  });
  const running = worker.run();
  return {
    forgeFrom: (workflowId, ...forgeries) =>
      temporal.workflow.execute<typeof forge>('forge', { taskQueue, workflowId, args: [forgeries] }),
    forgeAs: ({ type, workflowId }, ...forgeries) =>
      temporal.workflow.execute<typeof forge>(type, { taskQueue, workflowId, args: [forgeries] }),
    async completeAs(workflowId, result) {
      await temporal.workflow.execute<typeof send>('send', { taskQueue, workflowId, args: [result] });
    },
    async occupy(workflowId) {
      await temporal.workflow.start('send', { taskQueue: `${taskQueue}-unpolled`, workflowId });
    },
    async start(type, at, argument) {
      const handle = await temporal.workflow.start(type, { ...at, args: [argument] });
      return handle.result().then(
        (result: unknown) => ({ result }),
        (error: Error) => {
          // The workflow failure wraps the activity failure.
          let cause = error as Error & { type?: string };
          while (cause.cause instanceof Error) cause = cause.cause;
          return { failure: cause.type ?? '', message: cause.message };
        },
      );
    },
    async inputOf<T>(workflowId: string) {
      const { events } = await temporal.workflow.getHandle(workflowId).fetchHistory();
      const payload = events?.[0]?.workflowExecutionStartedEventAttributes?.input?.payloads?.[0]?.data;
      return JSON.parse(Buffer.from(payload ?? []).toString('utf8')) as T;
    },
    async close() {
      worker.shutdown();
      await running;
      await connection.close();
    },
  };
}
