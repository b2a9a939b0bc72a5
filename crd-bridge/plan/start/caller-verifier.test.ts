import { describe, expect, it } from 'vitest';
import { runWorkflowId } from '../../../api/plan/naming.js';
import type { RunIdentity, RunInput } from '../../../workflows/plan/contract.js';
import { createInMemoryReplica } from '../testing/replicas.js';
import { createPlanTestWorld, NAMESPACE, seedPlanAndExecution } from '../testing/world.js';
import { estimateSealBytes, sealRunInput } from './seal-input.js';
import { createCallerVerifier } from './caller-verifier.js';

const RUN: RunIdentity = {
  cluster: 'c0ffee00',
  namespace: NAMESPACE,
  name: 'e',
  uid: 'execution-uid',
  plan: { name: 'p', namespace: NAMESPACE, uid: 'plan-uid' },
  operation: 'Execute',
  runMode: 'Planned',
  snapshot: { name: 's', namespace: NAMESPACE, digest: 'd', parts: 1 },
};
const ID = runWorkflowId(RUN);

/** The verifier of a bridge that has a run from a release without seals, as called by the workflow `caller`. */
function verifierFor(
  caller: { workflowId: string; runId: string } | undefined,
  more: { acceptUnsealedUntil?: Date; parent?: { workflowId: string; runId: string } } = {},
) {
  const world = createPlanTestWorld();
  seedPlanAndExecution(world);
  const temporal = { workflowId: ID, runId: 'recorded' };
  world.put({ ...world.execution(), status: { phase: 'Running', temporal } });
  const { deps } = createInMemoryReplica(world);
  return createCallerVerifier({
    ...deps,
    ...more,
    runs: {
      ...deps.runs,
      origins: {
        ...deps.runs.origins,
        of: ({ runId }) =>
          Promise.resolve({ firstRunId: runId, ...(more.parent !== undefined && { parent: more.parent }) }),
      },
    },
    caller: () => caller,
    show: () => Promise.resolve(),
  });
}

describe('an unsealed run', () => {
  it('is recognized by the run id in its status', async () => {
    const known = verifierFor({ workflowId: ID, runId: 'recorded' });
    await expect(known.run(RUN)).resolves.toBeUndefined();
    const parent = { workflowId: ID, runId: 'recorded' };
    const stage = verifierFor({ workflowId: `${ID}/s0`, runId: 'stage' }, { parent });
    await expect(stage.run(RUN, 0)).resolves.toBeUndefined();
  });

  it.each([
    ['with a different run id', { workflowId: ID, runId: 'other' }, undefined],
    ['from a different workflow', { workflowId: 'forged', runId: 'recorded' }, undefined],
    [
      'that is a stage of another run',
      { workflowId: `${ID}/s0`, runId: 'x' },
      { workflowId: ID, runId: 'y' },
    ],
    ['that is a stage without a parent', { workflowId: `${ID}/s0`, runId: 'x' }, undefined],
    ['that has no calling workflow', undefined, undefined],
  ])('%s is rejected with a retryable error', async (_, caller, parent) => {
    const acceptUnsealedUntil = new Date('2999-01-01');
    const verifier = verifierFor(caller, { acceptUnsealedUntil, ...(parent !== undefined && { parent }) });
    await expect(verifier.run(RUN)).rejects.toMatchObject({ type: 'NotSealed', nonRetryable: false });
  });

  it('may end without its execution only until the configured deadline', async () => {
    const gone = { ...RUN, uid: 'gone' };
    const caller = { workflowId: 'any', runId: 'any' };
    await expect(verifierFor(caller).run(gone)).rejects.toMatchObject({ type: 'NotSealed' });
    const past = verifierFor(caller, { acceptUnsealedUntil: new Date(Date.now() - 1) });
    await expect(past.run(gone)).rejects.toMatchObject({ type: 'NotSealed' });
    const soon = verifierFor(caller, { acceptUnsealedUntil: new Date(Date.now() + 60_000) });
    await expect(soon.run(gone)).resolves.toBeUndefined();
  });
});

describe('the list of actions that a stage started', () => {
  it('is available only to its run and to its settlement workflow', () => {
    const ownsStage = (callerId: string | undefined, stage = `${ID}/s0`) =>
      verifierFor(callerId === undefined ? undefined : { workflowId: callerId, runId: 'r' }).ownsStage(stage);
    expect(ownsStage(ID)).toBe(true);
    expect(ownsStage(`${ID}/s0/settle`)).toBe(true);
    expect(ownsStage(`${ID}/s1/settle`)).toBe(false);
    expect(ownsStage('another')).toBe(false);
    expect(ownsStage(undefined)).toBe(false);
  });
});

describe('the input of a run', () => {
  const input: RunInput = {
    run: RUN,
    startDeadline: '2026-11-29T10:00:00Z',
    failurePolicy: 'Stop',
    onFailure: 'Rollback',
    maxConcurrentStages: 1,
    stages: [],
    undo: [
      {
        index: 0,
        name: 's',
        status: { name: 's', phase: 'Pending' },
        steps: [
          {
            at: { stage: 0, workflow: 0, action: 0 },
            input: {
              name: 'a',
              type: 'Subscription',
              dependsOn: [],
              timeoutMs: 1,
              retry: { limit: 0, intervalMs: 1, backoffMultiplier: 1, maxIntervalMs: 1 },
              capture: false,
              interruptible: true,
              uses: [],
              body: { action: { name: 'a', type: 'Subscription' }, params: {} },
            },
            forward: {
              name: 'a',
              phase: 'Succeeded',
              clusterStatuses: [{ cluster: 'ns/east', clusterID: 'id', phase: 'Succeeded' }],
            },
            outputs: {},
          },
        ],
      },
    ],
    mirror: { debounceMs: 1, intervalMs: 1 },
    bounds: { undoStepMs: 1, settleMs: 1, pauseReminderMs: 1 },
    searchAttributes: false,
  };
  const sealed = sealRunInput(input, ID, createInMemoryReplica(createPlanTestWorld()).deps.sealer);

  it('includes the workflow id, the rollback flag and the input digest in the sealed identity', () => {
    expect(sealed.run).toMatchObject({ ...RUN, workflowId: ID, rollsBack: true });
    expect(sealed.run.inputDigest).toMatch(/^[0-9a-f]{64}$/);
    const { workflowId: _, inputDigest: __, rollsBack: ___, seal: ____, ...identity } = sealed.run;
    expect(identity).toEqual(RUN);
  });

  it('grows by no more than the estimated size of its seals', () => {
    const sizeOf = ({ stages, undo }: RunInput): number => JSON.stringify({ stages, undo }).length;
    const grown = sizeOf(sealed) - sizeOf(input);
    expect(grown).toBeGreaterThan(0);
    expect(grown).toBeLessThanOrEqual(estimateSealBytes(input));
  });
});
