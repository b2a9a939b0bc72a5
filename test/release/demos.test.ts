import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { droverIn } from '../support/drover.js';

it('drover demo drill leaves production alone, and four records agree on who approved and retried [O1.9] [O4.3]', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'drill-demo-'));
  onTestFinished(() => rm(dataDir, { recursive: true, force: true }));
  const demo = await droverIn(dataDir, 'demo', 'drill');
  expect(demo.code, demo.out + demo.err).toBe(0);
  expect(demo.out).toContain('production is still unchanged');
  expect(demo.out).toContain("the API server's audit log shows the same");
  expect(existsSync(/Open the report in a browser: (.*)/.exec(demo.out)[1])).toBe(true);
}, 400_000);
