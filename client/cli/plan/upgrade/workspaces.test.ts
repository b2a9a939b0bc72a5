import { expect, it } from 'vitest';
import { listWorkspaceFeaturesInUse } from './workspaces.js';

const SPECS: Record<string, object[]> = {
  Workspace: [
    { configuration: {}, vcs: { supersede: false } },
    { configuration: {}, maxAutoDestroy: 0 },
  ],
  RunTask: [{}, { payloadFormat: 'iac_platform' }],
  NotificationTarget: [{ notificationType: 'webhook' }, { notificationType: 'slack' }],
};

it('names only the objects with a setting that an older release would ignore', async () => {
  const list = ({ kind }: { kind: string }) =>
    Promise.resolve({
      items: SPECS[kind].map((spec, n) => ({ metadata: { namespace: 'ns', name: `o${n}` }, spec })),
    });
  expect(await listWorkspaceFeaturesInUse({ list })).toEqual([
    'Workspace ns/o1 has maxAutoDestroy',
    'RunTask ns/o1 has payloadFormat',
    'NotificationTarget ns/o1 has the type slack',
  ]);
});
