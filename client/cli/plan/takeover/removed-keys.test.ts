import { expect, it } from 'vitest';
import { warnOfRemovedKeys } from './removed-keys.js';

it('names the keys that the other site has revoked [S10.5]', async () => {
  const objects = {
    'drover-seal': { kind: 'Secret', metadata: {}, data: { leaked: '', kept: '' } },
    'drover-report-keys': { kind: 'ConfigMap', metadata: {}, data: { exposed: '' } },
  };
  const kube = { get: ({ name }: { name: keyof typeof objects }) => Promise.resolve(objects[name]) };
  const journal = {
    sealKeys: { kept: '', new: '' },
    reportKeys: [{ kind: 'ConfigMap', data: { next: '' } }],
  };
  expect(await warnOfRemovedKeys({ cluster: { kube }, namespace: 'dr' }, journal)).toEqual([
    expect.stringMatching(/^Secret dr\/drover-seal .*: leaked;/),
    expect.stringMatching(/^ConfigMap dr\/drover-report-keys .*: exposed;/),
  ]);
});
