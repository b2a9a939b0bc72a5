import { expect, it } from 'vitest';
import { checkEnvironment, checkImage } from './bootstrap-tasks.js';

/** Runs the check with a Job that has these conditions, and a pod whose container is in this state. */
const check = (conditions: object[], state: object, task = checkImage) =>
  task.run({
    log: { warn: () => undefined },
    name: 'db',
    key: 'key',
    spec: { observer: { image: 'oceanbase:4' } },
    ensure: () => Promise.resolve({ status: { conditions } }),
    list: () =>
      Promise.resolve([
        { metadata: { name: 'p' }, status: { containerStatuses: [{ name: 'check', state }] } },
      ]),
    children: () => Promise.resolve([]),
  } as never);

it('a check Job reports why its pod does not start', async () => {
  const result = await check([], { waiting: { reason: 'ImagePullBackOff' } });
  expect(JSON.stringify(result)).toContain('pod p, container check is waiting: ImagePullBackOff');
});

it('[F7.24] an image without env-check is accepted, but an unsuitable volume or an unknown result is not', async () => {
  const end = (state: object) => check([{ type: 'Failed', status: 'True' }], state, checkEnvironment);
  await expect(end({ terminated: { exitCode: 1 } })).resolves.toBeUndefined();
  for (const state of [{ terminated: { exitCode: 10 } }, {}])
    await expect(end(state)).rejects.toMatchObject({ reason: 'CheckFailed' });
});

it('a check Job that fails reports its exit code and the end of its log', async () => {
  const terminated = { exitCode: 1, reason: 'Error', message: 'checking\nno fallocate\n' };
  await expect(check([{ type: 'Failed', status: 'True' }], { terminated })).rejects.toThrow(
    'exited 1 (Error: checking | no fallocate)',
  );
});
