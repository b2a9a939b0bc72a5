/** Tests the runner's periodic sync against a growing engine output file. */
import { appendFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createSecretRedactor } from '../../../api/core/redact.js';
import { trackEngineProgress } from '../../../api/terraform/engine/apply-progress.js';
import type { SyncAnswer, SyncRequest } from '../../../api/terraform/operation/operation.js';
import { createInterruption } from './interruption.js';
import { startRunnerHeartbeat } from './heartbeat.js';

const EVERY_MS = 5000;

it('reports the start of a resource change immediately, and everything else at the configured interval [T7.3] [T8.9]', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'drover-pulse-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const paths = { out: join(folder, 'out'), err: join(folder, 'err') };
  const syncs: { at: number; moves: SyncRequest['moves'] }[] = [];
  const pulse = startRunnerHeartbeat({
    client: {
      sync: ({ moves, log }): Promise<SyncAnswer> => {
        syncs.push({ at: Date.now(), moves });
        const bytes = (stream: 'out' | 'err'): number =>
          (log[stream]?.offset ?? 0) + Buffer.byteLength(log[stream]?.text ?? '');
        return Promise.resolve({ log: { out: bytes('out'), err: bytes('err') }, control: {} });
      },
    },
    runner: { hostId: 'h', bootId: 'b', pid: 1, startTime: '1' },
    paths,
    everyMs: EVERY_MS,
    progress: trackEngineProgress(String),
    redact: createSecretRedactor().redact,
    interruption: createInterruption(),
    onFailure: () => undefined,
  });
  onTestFinished(() => pulse.stop());
  await expect.poll(() => syncs.length, { timeout: 5000 }).toBe(1);
  const hook = (type: string) =>
    `${JSON.stringify({
      '@level': 'info',
      type,
      hook: {
        resource: { addr: 'a.b', resource_type: 'a', resource_name: 'b', resource_key: null, module: '' },
        action: 'create',
      },
    })}\n`;
  await appendFile(paths.out, hook('apply_start'));
  await expect.poll(() => syncs.length, { timeout: EVERY_MS - 1000 }).toBe(2);
  expect(syncs[1]?.moves).toMatchObject([{ address: 'a.b', action: 'create', status: 'applying' }]);
  // A completion can wait: until it is reported, the resource is correctly treated as in doubt.
  await appendFile(paths.out, hook('apply_complete'));
  await expect.poll(() => syncs.length, { timeout: EVERY_MS + 5000 }).toBe(3);
  expect(syncs[2]!.at - syncs[1]!.at).toBeGreaterThanOrEqual(EVERY_MS - 500);
});
