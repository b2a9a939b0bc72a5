/** A stage history close to Temporal's size limit must be read in constant memory. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { canMeasureUsage, resetPeak, readProcessUsage } from '../../bench/lib/processes.js';
import { readHistoryPages } from '../../temporal/history-pages.js';
import { readStageHistory } from '../../temporal/stage-history.js';
import { stageWorkflowId } from '../../workflows/plan/contract.js';
import { readEndpoints } from '../../local/endpoints.js';
import { dataPaths } from '../../local/data/paths.js';
import { servers } from '../support/servers.js';
import { actionAt, openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

const MIB = 1024 * 1024;
const SIGNALS = 45;

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('history');
});
afterAll(() => stack.close());

/** Reads the current PIDs of the bridge and the worker, which other tests may have restarted. */
async function readPids(): Promise<{ bridge: number; worker: number }> {
  const { bridge, worker } = (await readEndpoints(dataPaths(servers.dataDir).endpoints))?.pids ?? {};
  if (typeof bridge !== 'number' || typeof worker !== 'number')
    throw new Error('the bridge and the worker must be running');
  return { bridge, worker };
}

it('ends and reverts a run with a 45 MB stage history, with little memory growth in the bridge [S5.41] [S6.16]', async () => {
  const { bridge, worker } = await readPids();
  const manifest = `{apiVersion: v1, kind: ConfigMap, metadata: {name: made}}`;
  await stack.simplePlan('long', [
    { name: 'made', type: 'KubernetesResource', resource: { operation: 'Create', manifest } },
    { name: 'wait', type: 'Wait', wait: { duration: '1h' } },
  ]);
  const execution = await stack.execute('long');
  const waiting = await stack.until(execution, (now) => actionAt(now, 0, 0, 1)?.phase === 'Running');
  const workflowId = stageWorkflowId(waiting.status?.temporal?.workflowId ?? '', 0);
  const stage = stack.temporal.workflow.getHandle(workflowId);
  // Stop the worker so that it does not spend resources on the signals.
  process.kill(worker, 'SIGSTOP');
  let before: Awaited<ReturnType<typeof readProcessUsage>> | undefined;
  try {
    const padding = 'x'.repeat(MIB);
    for (let count = 0; count < SIGNALS; count += 1) await stage.signal('nobody-listens', padding);
    const { historySize = 0 } = await stage.describe();
    expect(historySize).toBeGreaterThan(SIGNALS * MIB);
    if (canMeasureUsage) await resetPeak(bridge);
    before = canMeasureUsage ? await readProcessUsage(bridge) : undefined;
    await stage.terminate('a test');
  } finally {
    process.kill(worker, 'SIGCONT');
  }
  const ended = await stack.ended(execution);
  expect(ended.status).toMatchObject({ phase: 'Failed' });
  expect(actionAt(ended, 0, 0, 1)).toMatchObject({ phase: 'Failed', reason: 'Interrupted' });
  expect(await readStageHistory(stack.temporal, { workflowId })).toMatchObject({
    begun: [{ workflow: 0, action: 0 }],
    ended: [{ workflow: 0, action: 0, outcome: { phase: 'Succeeded' } }],
    unfinished: { actions: [], plans: [] },
  });
  let [pages, largest] = [0, 0];
  for await (const events of readHistoryPages(stack.temporal, { workflowId, newestFirst: true })) {
    const inputs = events.map(
      (event) => event.workflowExecutionSignaledEventAttributes?.input?.payloads?.[0],
    );
    const bytes = inputs.reduce((sum, payload) => sum + (payload?.data?.length ?? 0), 0);
    [pages, largest] = [pages + 1, Math.max(largest, bytes)];
  }
  expect(pages).toBeGreaterThan(SIGNALS / 4);
  expect(largest).toBeLessThan(5 * MIB);
  const reverted = await stack.ended(await stack.revert(ended));
  expect(reverted.status, reverted.status?.message).toMatchObject({ phase: 'Succeeded' });
  if (before === undefined) return;
  const { peakMiB = 0 } = (await readProcessUsage(bridge)) ?? {};
  // Garbage collection frees the pages after a few tens of MB, however large the history is.
  expect(peakMiB - before.rssMiB).toBeLessThan(100);
});
