/** The leftovers of an interrupted test run are removed by the next run. */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startDetached, stopProcess } from '../../local/processes.js';
import { isAlive } from '../../local/state.js';
import type { ProcessRecord } from '../../local/state.js';
import { makeRoot, recordServer, removeLeftovers } from '../support/leftovers.js';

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
  const root = await makeRoot(folder);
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
  const [gone, going] = [await startRun(), await startRun()];
  const { stdout } = await promisify(execFile)(process.execPath, ['-p', 'process.pid']);
  await writeFile(join(gone.root, 'owner.json'), JSON.stringify({ pid: Number(stdout), identity: 'ended' }));

  expect(await removeLeftovers(folder)).toBe(1);
  expect(await isAlive(gone.record)).toBe(false);
  expect(await isAlive(going.record)).toBe(true);
  expect((await readdir(folder)).map((name) => join(folder, name))).toEqual([going.root]);
});
