import { describe, expect, it } from 'vitest';
import { buildRunEnvelope } from '../../../workflows/plan/contract/updates.js';
import type { FinishUpdate, MirrorUpdate } from '../../../workflows/plan/contract/updates.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { createPlanMirrorHandler, unwrapFinishUpdate, unwrapMirrorUpdate } from './mirror-handler.js';

const run = { namespace: 'ns', name: 'e', uid: 'u' } as RunIdentity;
const stages: MirrorUpdate['stages'] = [{ index: 0, status: { name: 's', phase: 'Running' } }];

function setup() {
  const verified: unknown[] = [];
  const controller = createPlanMirrorHandler({
    mirror: { mirror: () => Promise.reject(new Error()), finish: () => Promise.resolve() },
    verifier: {
      run: (_: RunIdentity, stage?: number) => {
        verified.push(stage);
        return Promise.resolve();
      },
    } as never,
  });
  return { row: controller, vouched: verified };
}

describe('an update from a run', () => {
  it('has the same content in an envelope as in the format of the previous release [S6.5]', () => {
    const { row: controller } = setup();
    const legacy: MirrorUpdate = { run, from: 3, sequence: 7, stages, message: 'm' };
    const now = buildRunEnvelope(run, 3, 7, { stages, message: 'm' });
    expect(now).toMatchObject({ kind: 'DRPlanExecution', epoch: 1, speaker: 's3', sequence: 7 });
    expect(unwrapMirrorUpdate(now)).toEqual(legacy);
    const read = controller.fromLegacy?.(legacy);
    expect(read).toMatchObject({ object: now.object, speaker: 's3', sequence: 7 });
    expect(read === undefined ? undefined : unwrapMirrorUpdate(read)).toEqual(legacy);
  });

  it('has the same content in both formats when it reports the end of the run', () => {
    const { row: controller } = setup();
    const content = {
      phase: 'Succeeded' as const,
      reason: 'Succeeded',
      message: '',
      startTime: 't',
      completionTime: 't',
      stages,
    };
    const legacy: FinishUpdate = { run, sequence: 9, ...content };
    expect(unwrapFinishUpdate(buildRunEnvelope(run, 'run', 9, content))).toEqual(legacy);
    const read = controller.fromLegacy?.(legacy);
    expect(read?.speaker).toBe('run');
    expect(read === undefined ? undefined : unwrapFinishUpdate(read)).toEqual({ ...legacy, sequence: 9 });
  });

  it('is verified against the run or stage that sent it, and rejected for any other object', async () => {
    const { row: controller, vouched: verified } = setup();
    await controller.verify(buildRunEnvelope(run, 'run', 1, { stages }));
    await controller.verify(buildRunEnvelope(run, 12, 1, { stages }));
    expect(verified).toEqual([undefined, 12]);
    const other = { ...buildRunEnvelope(run, 'run', 1, { stages }), object: { ...run, uid: 'other' } };
    await expect(controller.verify(other)).rejects.toMatchObject({ type: 'NotSealed', nonRetryable: true });
    const empty = { ...buildRunEnvelope(run, 'run', 1, { stages }), update: {} };
    await expect(controller.verify(empty)).rejects.toMatchObject({ type: 'NotSealed', nonRetryable: true });
    expect(verified).toHaveLength(2);
  });

  it('is left to other controllers if it is not from a plan run', () => {
    expect(setup().row.fromLegacy?.({ run: 'x' })).toBeUndefined();
  });
});
