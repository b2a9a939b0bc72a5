import { setMaxListeners } from 'node:events';
import { Worker } from '@temporalio/worker';
import { createFlowActivity } from '../../../activities/task-flow/activity.js';
import { sweepIdleObjects } from '../../../activities/task-flow/sweep.js';
import type { SweepOptions } from '../../../activities/task-flow/sweep.js';
import { parseEpochAnnotation } from '../../../api/core/epoch-annotation.js';
import { ownerLabelOf } from '../../../api/task-flow/operator.js';
import { bundlePath } from '../../../runtime/bundle-path.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import { runWorkers } from '../../../runtime/temporal/run-worker.js';
import { readBundle } from '../../../worker/bundle.js';
import { ENTITY_SIGNALS } from '../../../workflows/core/contract-entity.js';
import { operatorQueue, waitsQueue } from '../../../workflows/task-flow/contract.js';
import { operatorWorkerOptions } from './component.js';
import type { OperatorComponent, OperatorDependencies } from './component.js';
import { createPeers } from './peers.js';

/** Starts the operator's worker, which runs the workflows, the functions of the definitions and the sweep. */
export async function startOperatorWorker(parts: OperatorDependencies): Promise<OperatorComponent> {
  const { cluster, config, operator, workflows } = parts;
  const options: SweepOptions = {
    ...parts,
    use: createPeers(operator.peers ?? [], process.env),
    ownerLabel: ownerLabelOf(operator),
    timing: { backoffMs: config.backoff, quietMs: config['take-up-wait'], now: () => parts.kube.now() },
    async sendRefresh({ metadata }) {
      const recorded = parseEpochAnnotation(metadata);
      if (recorded !== undefined) await workflows.signal(recorded.workflowId, ENTITY_SIGNALS.look);
    },
  };
  const { workflowBundle } = await readBundle({
    path: bundlePath({ encrypted: config['encryption-keys'] !== undefined, of: 'flow' }),
    stackFrames: 0,
  });
  const taskQueue = operatorQueue(cluster, operator.name);
  const common = { ...operatorWorkerOptions(parts), activities: { default: createFlowActivity(options) } };
  const workers = await Promise.all([
    Worker.create({
      ...common,
      taskQueue,
      workflowBundle,
      maxCachedWorkflows: 1000,
      stickyQueueScheduleToStartTimeout: '3s',
    }),
    Worker.create({ ...common, taskQueue: waitsQueue(taskQueue) }),
  ]);
  const stopping = new AbortController();
  const done = Promise.all([
    runWorkers(workers),
    config.sweep > 0 ? runSweepLoop(options, config.sweep, stopping.signal) : undefined,
  ]);
  return {
    done,
    notReady: () =>
      workers.flatMap((worker) => (worker.getState() === 'RUNNING' ? [] : [`worker: ${worker.getState()}`])),
    async stop() {
      stopping.abort();
      for (const worker of workers) if (worker.getState() === 'RUNNING') worker.shutdown();
      await done;
    },
  };
}

async function runSweepLoop(options: SweepOptions, everyMs: number, signal: AbortSignal): Promise<void> {
  setMaxListeners(0, signal);
  while (!signal.aborted) {
    await sweepIdleObjects(options, signal).catch((error: unknown) => {
      if (!signal.aborted)
        options.log.warn({ err: error }, 'the sweep failed; retrying at the next interval');
    });
    await sleepUnlessAborted(everyMs, signal);
  }
}
