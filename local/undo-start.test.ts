import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { hubPaths } from './hubs/records.js';
import { dataPaths, type DataPaths } from './paths.js';
import { startDetached, stopProcess } from './processes.js';
import {
  isRecordedProcessAlive,
  readState,
  writeJson,
  type ProcessName,
  type ProcessRecord,
} from './state.js';
import { prepareUndo } from './undo-start.js';

async function start(paths: DataPaths, name: ProcessName): Promise<ProcessRecord> {
  await mkdir(paths.root, { recursive: true });
  const record = await startDetached({ name, command: 'sleep', args: ['600'], log: join(paths.root, 'log') });
  onTestFinished(async () => void (await stopProcess(record, 0)));
  const processes = { ...(await readState(paths.state))?.processes, [name]: record };
  const mode = { ephemeral: true, cluster: 'embedded', temporal: 'embedded' };
  await writeJson(paths.state, { version: 1, mode, ports: {}, processes });
  return record;
}

it('stops only the new processes, in every cluster, and keeps the record of one that had died', async () => {
  const paths = dataPaths(await mkdtemp(join(tmpdir(), 'drover-undo-')));
  onTestFinished(() => rm(paths.root, { recursive: true }));
  const worker = await start(paths, 'worker');
  await stopProcess(worker, 0);
  const running = await start(hubPaths(paths, 'old'), 'apiserver');
  const undo = await prepareUndo(paths, () => undefined);
  const added = [await start(paths, 'worker'), await start(hubPaths(paths, 'new'), 'apiserver')];

  expect(await undo()).toEqual(['new: apiserver', 'worker']);
  expect(await Promise.all([running, ...added].map(isRecordedProcessAlive))).toEqual([true, false, false]);
  expect((await readState(paths.state))?.processes).toEqual({ worker });
});
