import { expect, it } from 'vitest';
import { createRandomKeySealer } from '../../core/testing/random-key-sealer.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import {
  runSealPurpose,
  sealedOverride,
  sealedRun,
  verifyTaskSeals,
} from '../../../workflows/plan/seals/sealed.js';

const sealer = createRandomKeySealer();
const at = { stage: 0, workflow: 1, action: 0 };

function sealRun(more: Partial<RunIdentity>): RunIdentity {
  const run = { uid: 'u', operation: 'Execute', workflowId: 'run', revision: 2, ...more } as RunIdentity;
  return { ...run, seal: sealer.seal(runSealPurpose(run), sealedRun(run)) };
}
const verify = async (run: RunIdentity, more = {}) =>
  (await verifyTaskSeals({ run, at, direction: 'forward', ...more } as ActionTask, 'run/s0', sealer.verify))
    .kind;

it('refuses a task whose run mode or fence was changed [O3.5]', async () => {
  const run = sealRun({ runMode: 'Drill', fence: { namespaces: ['test'] } });
  expect(await verify(run)).toBe('vouched');
  for (const change of [
    { runMode: 'Planned' },
    { fence: undefined },
    { fence: { namespaces: ['shop'] } },
    { revision: undefined },
  ])
    expect(await verify({ ...run, ...change })).toBe('refused');
});

it('refuses every action of a preview [O4.9]', async () => {
  expect(await verify(sealRun({ runMode: 'Preview' }))).toBe('refused');
});

it('accepts changed parameters only with a seal for their run and workflow [O2.3]', async () => {
  const run = sealRun({ runMode: 'Planned' });
  const params = { endpoint: 'db-2' };
  const override = (uid: string, workflow: number) => ({
    params,
    seal: sealer.seal('override', sealedOverride(uid, { ...at, workflow }, { params })),
  });
  expect(await verify(run, { overrides: [override('u', 1)] })).toBe('vouched');
  for (const forged of [
    override('other', 1),
    override('u', 0),
    { ...override('u', 1), params: { endpoint: 'db-3' } },
  ])
    expect(await verify(run, { overrides: [forged] })).toBe('refused');
});
