/**
 * Kills the bridge, the worker and the API server during a run. An external endpoint counts requests by idempotency
 * key, to check that each action takes effect exactly once.
 */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { restartDeadComponents, kill, repairStack } from '../support/stack-processes.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { http, openStack, poll } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
/** Admission is disabled here, so executions can be created without the bridge. */
let withoutAdmission: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, withoutAdmission, recorder] = await Promise.all([
    openStack('crash'),
    openStack('crash-unreviewed', { admission: 'disabled' }),
    startRecorder(),
  ]);
});
afterEach(repairStack);
afterAll(async () => {
  await recorder.close();
  await Promise.all([stack.close(), withoutAdmission.close()]);
});

/** Starts a run of three stages with three slow actions each. */
async function startNineActions(name: string, delayMs: number): Promise<DRPlanExecution> {
  for (const stage of [1, 2, 3]) {
    await stack.workflow(`${name}-${stage}`, {
      actions: [1, 2, 3].map((action) =>
        http(`a${action}`, `${recorder.url}/${name}/s${stage}a${action}?delay=${delayMs}`),
      ),
    });
  }
  await stack.plan(name, {
    stages: [1, 2, 3].map((stage) => ({
      name: `s${stage}`,
      workflows: [{ workflowRef: { name: `${name}-${stage}` } }],
    })),
  });
  return stack.execute(name);
}

function expectEachEffectOnce(name: string): void {
  for (const stage of [1, 2, 3]) {
    for (const action of [1, 2, 3])
      expect(recorder.effects(`/${name}/s${stage}a${action}`), `s${stage}a${action}`).toBe(1);
  }
}

describe('a run', () => {
  it('continues while the bridge is down, and status catches up [S5.53]', async () => {
    const execution = await startNineActions('bridge', 400);
    await poll(
      () => Promise.resolve(recorder.requests.length),
      (count) => count >= 2,
    );
    await kill('bridge');
    await poll(
      () => Promise.resolve(recorder.of('/bridge/s3a3').length),
      (count) => count >= 1,
    );
    await restartDeadComponents();
    const ended = await stack.ended(execution);
    expect(ended.status?.phase).toBe('Succeeded');
    expect(ended.status?.summary).toMatchObject({ completedStages: 3, completedWorkflows: 3 });
    expectEachEffectOnce('bridge');
  });

  it('continues while the API server is down, and status catches up [S5.53]', async () => {
    const execution = await startNineActions('hub', 400);
    await poll(
      () => Promise.resolve(recorder.of('/hub/s1a2').length),
      (count) => count >= 1,
    );
    await kill('apiserver');
    await poll(
      () => Promise.resolve(recorder.of('/hub/s2a1').length),
      (count) => count >= 1,
    );
    await restartDeadComponents();
    const ended = await stack.ended(execution);
    expect(ended.status?.phase).toBe('Succeeded');
    expect(ended.status?.summary).toMatchObject({ completedStages: 3, completedWorkflows: 3 });
    expectEachEffectOnce('hub');
    expect((await stack.getPlan('hub')).status).toMatchObject({ phase: 'Executed' });
  });

  it('of a nested plan is created once and awaited, even if the bridge is killed', async () => {
    await stack.simplePlan('crash-inner', [
      http('slow', `${recorder.url}/crash-inner?delay=4000`),
      http('last', `${recorder.url}/crash-inner-last`),
    ]);
    await stack.simplePlan('crash-outer', [
      { name: 'inner', type: 'Plan', plan: { name: 'crash-inner' } },
      http('after', `${recorder.url}/crash-outer-after`),
    ]);
    const execution = await stack.execute('crash-outer');
    await poll(
      () => Promise.resolve(recorder.of('/crash-inner').length),
      (count) => count >= 1,
    );
    await kill('bridge');
    await poll(
      () => Promise.resolve(recorder.of('/crash-inner-last').length),
      (count) => count >= 1,
    );
    await restartDeadComponents();
    expect((await stack.ended(execution)).status?.phase).toBe('Succeeded');
    expect((await stack.getPlan('crash-inner')).status?.executionHistory).toHaveLength(1);
    for (const path of ['/crash-inner', '/crash-inner-last', '/crash-outer-after'])
      expect(recorder.effects(path), path).toBe(1);
  });

  it('created while the bridge is down starts when it restarts [S5.53]', async () => {
    await withoutAdmission.simplePlan('later', [http('a', `${recorder.url}/later`)]);
    await kill('bridge');
    const execution = await withoutAdmission.execute('later');
    await restartDeadComponents();
    expect((await withoutAdmission.ended(execution)).status?.phase).toBe('Succeeded');
    expect(recorder.of('/later')).toHaveLength(1);
  });

  it('resumes after the worker is killed, and repeats no completed action [S5.53]', async () => {
    const execution = await startNineActions('worker', 700);
    await poll(
      () => Promise.resolve(recorder.of('/worker/s2a1').length),
      (count) => count >= 1,
    );
    await kill('worker');
    await restartDeadComponents();
    const ended = await stack.ended(execution);
    expect(ended.status?.phase).toBe('Succeeded');
    expectEachEffectOnce('worker');
    // Only the in-flight call may have been sent again, with the same key.
    expect(
      recorder.requests.filter((request) => request.path.startsWith('/worker/')).length,
    ).toBeLessThanOrEqual(10);
  });

  it('survives kills of bridge and worker at ten random moments [S5.53]', { timeout: 240_000 }, async () => {
    const execution = await startNineActions('chaos', 300);
    for (let round = 0; round < 10; round += 1) {
      await new Promise((resolve) => setTimeout(resolve, Math.random() * 1500));
      await kill(
        ...(round % 3 === 0
          ? (['bridge', 'worker'] as const)
          : round % 3 === 1
            ? (['worker'] as const)
            : (['bridge'] as const)),
      );
      await restartDeadComponents();
    }
    const ended = await stack.ended(execution, 90_000);
    expect(ended.status?.phase).toBe('Succeeded');
    expectEachEffectOnce('chaos');
    expect((await stack.getPlan('chaos')).status?.currentExecution).toBeUndefined();
  });
});
