import { expect, it } from 'vitest';
import type { RunDescription } from '../../../temporal/runs.js';
import { createInMemoryReplica } from '../testing/replicas.js';
import { createPlanTestWorld } from '../testing/world.js';
import { buildSealedMemo, readVerifiedMemo } from './run-memo.js';

it('trusts the memo of a run only if a bridge sealed it', async () => {
  const { sealer } = createInMemoryReplica(createPlanTestWorld()).deps;
  const snapshot = { name: 's', namespace: 'ns', digest: 'd', parts: 1 };
  const memo = buildSealedMemo({ namespace: 'ns', name: 'e', uid: 'u', snapshot } as never, 'key', sealer);
  const found = (more: object) => ({ memo: { ...memo, ...more } }) as RunDescription;
  expect(await readVerifiedMemo(found({}), 'u', sealer)).toEqual(memo);
  expect(await readVerifiedMemo(undefined, 'u', sealer)).toBeUndefined();
  const forged = [
    { snapshot: { ...snapshot, digest: 'older' } },
    { seal: undefined },
    { sealKey: 'x' },
    { uid: 'v' },
  ];
  for (const change of forged) expect(await readVerifiedMemo(found(change), 'u', sealer)).toBeUndefined();
  expect(await readVerifiedMemo(found({}), 'v', sealer)).toBeUndefined();
});
