/** The leftovers of an interrupted test run are removed by the next run. */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startDetached, stopProcess } from '../../local/processes/processes.js';
import { isRecordedProcessAlive } from '../../local/data/state.js';
import type { ProcessRecord } from '../../local/data/state.js';
import { createTestRoot, recordServer, removeLeftovers } from '../support/leftovers.js';

let folder: string;
const records: ProcessRecord[] = [];
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-leftovers-'));
});
afterAll(async () => {
  for (const record of records) await stopProcess(record, 0);
  await rm(folder, { recursive: true, force: true });
});

/** Starts a fake test run with its own server. */
async function startRun(): Promise<{ root: string; record: ProcessRecord }> {
  const root = await createTestRoot(folder);
  const own = join(root, 'some', 'server');
  await mkdir(own, { recursive: true });
  const record = await startDetached({
    name: 'temporal',
    command: process.execPath,
    args: ['-e', 'setInterval(() => undefined, 1000)'],
    log: join(own, 'log'),
  });
  records.push(record);
  await recordServer(own, 'temporal', record);
  return { root, record };
}

it('removes the servers and files of a test run whose process has exited, and keeps those of an active one', async () => {
  const [exited, active] = [await startRun(), await startRun()];
  const { stdout } = await promisify(execFile)(process.execPath, ['-p', 'process.pid']);
  await writeFile(
    join(exited.root, 'owner.json'),
    JSON.stringify({ pid: Number(stdout), identity: 'ended' }),
  );

  expect(await removeLeftovers(folder)).toBe(1);
  expect(await isRecordedProcessAlive(exited.record)).toBe(false);
  expect(await isRecordedProcessAlive(active.record)).toBe(true);
  expect((await readdir(folder)).map((name) => join(folder, name))).toEqual([active.root]);
});
