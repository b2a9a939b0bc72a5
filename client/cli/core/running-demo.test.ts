import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { dataPaths } from '../../../local/data/paths.js';
import { hintAtRunningDemo } from './running-demo.js';

it('names the data directory of a demo only while it runs', () => {
  const parent = mkdtempSync(join(tmpdir(), 'demo-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const dataDir = join(parent, 'kept');
  mkdirSync(dataDir);
  expect(hintAtRunningDemo(dataDir)).toEqual([]);
  writeFileSync(dataPaths(dataDir).endpoints, '{}');
  expect(hintAtRunningDemo(dataDir)).toEqual([expect.stringContaining(`--data-dir ${dataDir}`)]);
});
