import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { droverIn } from '../support/drover.js';

it('drover demo terraform adopts a monorepo, shows the approver the changed attribute, and delivers the inventory', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'terraform-demo-'));
  onTestFinished(() => rm(dataDir, { recursive: true, force: true }));
  const demo = await droverIn(dataDir, 'demo', 'terraform');
  expect(demo.code, demo.out + demo.err).toBe(0);
  expect(demo.out).toContain('the first plan is empty');
  expect(demo.out + demo.err).toMatch(/from +=? *"10\.0\.0\.0\/8" -> "10\.20\.0\.0\/16"/);
  expect(demo.out).toContain('the signed inventory has 3 resources');
}, 600_000);
