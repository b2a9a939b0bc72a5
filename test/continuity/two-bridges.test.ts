/** Two bridges write the same names to a versioned MinIO, and delete the same. */
import { ListObjectsV2Command } from '@aws-sdk/client-s3';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { createReplicas } from '../../bench/lib/replicas.js';
import { dataPaths } from '../../local/data/paths.js';
import { MINIO_BUCKET, startMinioBucket } from '../../scripts/minio.js';
import { poll } from '../support/poll.js';
import { startRecorder } from '../support/recorder.js';
import { identitySettings } from '../support/shipped-rbac.js';
import {
  conditionOf,
  createFolder,
  destroySites,
  post,
  reverting,
  startSite,
  takeOver,
} from './support/sites.js';

afterAll(destroySites);

it(
  'copies and prunes without an outage, and a standby takes over from both [S10.1]',
  { timeout: 600_000 },
  async () => {
    const [bucket, recorder] = await Promise.all([startMinioBucket(await createFolder()), startRecorder()]);
    onTestFinished(() => recorder.close());
    const env = { ...bucket.env, DROVER_JOURNAL_MODE: 'Required' };
    const a = await startSite(env);
    const paths = dataPaths(a.dataDir);
    const command = (role: 'bridge' | 'worker', program: string) => ({
      command: process.execPath,
      args: [`dist/programs/${program}.js`],
      env: { ...env, ...identitySettings(a.dataDir, role) },
    });
    const stop = await createReplicas(paths, {
      bridge: command('bridge', 'crd-bridge'),
      worker: command('worker', 'worker'),
    }).add(1);
    onTestFinished(stop);

    const plans = Array.from({ length: 8 }, (_, index) => `p${index}`);
    await Promise.all(
      plans.map(async (plan) => {
        await a.plan(plan, [[post(recorder.url, `${plan}-1`)], [post(recorder.url, `${plan}-2`)]]);
        expect((await a.ended(await a.start(plan, {}, plan))).status.phase).toBe('Succeeded');
      }),
    );
    await poll(
      async () => (await bucket.s3.send(new ListObjectsV2Command({ Bucket: MINIO_BUCKET }))).Contents,
      (objects) => !objects.some(({ Key }) => Key.endsWith('.open')),
    );
    for (const name of ['bridge', 'bridge-2'])
      expect(await readFile(join(paths.logs, `${name}.log`), 'utf8')).not.toMatch(
        /cannot \w+( \w+)? the journal/,
      );
    await stop();

    const b = await startSite({ ...env, DROVER_STANDBY: 'true' });
    expect((await takeOver(b)).err).toMatch(/8 plans, 16 workflows, 0 triggers, 8 executions/);
    expect(conditionOf(await b.run('p3', reverting('p3')), 'FullyReverted')).toBe('True');
  },
);
