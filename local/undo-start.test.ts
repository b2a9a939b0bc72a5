import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { hubPaths } from './hubs/records.js';
import { writeOwnKubeconfig } from './own-kubeconfig.js';
import { dataPaths, type DataPaths } from './data/paths.js';
import { startDetached, stopProcess } from './processes/processes.js';
import {
  isRecordedProcessAlive,
  readState,
  writeJson,
  type ProcessName,
  type ProcessRecord,
} from './data/state.js';
import { prepareUndo } from './undo-start.js';

async function start(paths: DataPaths, name: ProcessName): Promise<ProcessRecord> {
  await mkdir(paths.root, { recursive: true });
  const record = await startDetached({ name, command: 'sleep', args: ['600'], log: join(paths.root, 'log') });
  onTestFinished(async () => void (await stopProcess(record, 0)));
  const processes = { ...(await readState(paths.state))?.processes, [name]: record };
  const mode = { ephemeral: true, cluster: 'user: test', temporal: 'embedded' };
  await writeJson(paths.state, { version: 1, mode, ports: {}, processes });
  return record;
}

async function createPaths(): Promise<DataPaths> {
  const paths = dataPaths(await mkdtemp(join(tmpdir(), 'drover-undo-')));
  onTestFinished(() => rm(paths.root, { recursive: true }));
  return paths;
}

it('stops only the new processes, in every cluster, and keeps the record of one that had died', async () => {
  const paths = await createPaths();
  const worker = await start(paths, 'worker');
  await stopProcess(worker, 0);
  const running = await start(hubPaths(paths, 'old'), 'apiserver');
  const undo = await prepareUndo(paths, () => undefined);
  const added = [await start(paths, 'worker'), await start(hubPaths(paths, 'new'), 'apiserver')];

  expect(await undo()).toEqual(['new: apiserver', 'worker']);
  expect(await Promise.all([running, ...added].map(isRecordedProcessAlive))).toEqual([true, false, false]);
  expect((await readState(paths.state))?.processes).toEqual({ worker });
});

it('keeps the replacement of a running process', async () => {
  const paths = await createPaths();
  const old = await start(paths, 'bridge');
  const undo = await prepareUndo(paths, () => undefined);
  await stopProcess(old, 0);
  const bridge = await start(paths, 'bridge');

  expect(await undo()).toEqual([]);
  expect(await isRecordedProcessAlive(bridge)).toBe(true);
  expect((await readState(paths.state))?.processes).toEqual({ bridge });
});

it.each([false, true])('keeps credentials and ephemeral data only if it was up before: %s', async (wasUp) => {
  const paths = await createPaths();
  const bridge = await start(paths, 'bridge');
  if (!wasUp) await stopProcess(bridge, 0);
  const undo = await prepareUndo(paths, () => undefined);
  await start(paths, 'worker');
  await writeFile(paths.kubeconfig, '');
  for (const folder of [paths.etcdEphemeral, paths.logs]) await mkdir(folder, { recursive: true });

  expect(await undo()).toEqual(['worker']);
  expect([paths.kubeconfig, paths.etcdEphemeral, paths.logs].map(existsSync)).toEqual([wasUp, wasUp, true]);
});

it('deletes nothing that existed before', async () => {
  const paths = await createPaths();
  await mkdir(paths.etcd, { recursive: true });
  await writeFile(paths.oceanbaseJournal, '');
  await writeOwnKubeconfig(paths, 'embedded');
  const undo = await prepareUndo(paths, () => undefined);
  await start(paths, 'worker');

  await undo();
  expect([paths.kubeconfig, paths.oceanbaseJournal].map(existsSync)).toEqual([true, true]);
});

it.each([true, false])(
  "removes the user's credentials, keeps the logs, and removes new data if it is ephemeral: %s",
  async (ephemeral) => {
    const paths = await createPaths();
    const east = hubPaths(paths, 'east');
    await writeOwnKubeconfig(paths, 'embedded');
    const undo = await prepareUndo(paths, () => undefined);
    await writeJson(paths.state, { version: 1, mode: { ephemeral, cluster: 'user: test' }, processes: {} });
    await writeOwnKubeconfig(paths, 'production');
    const data = [paths.oceanbaseJournal, east.etcdEphemeral];
    for (const path of [...data, east.logs]) await writeJson(path, {});

    await undo();
    expect([paths.kubeconfig, east.logs, ...data].filter(existsSync)).toEqual([
      east.logs,
      ...(ephemeral ? [] : data),
    ]);
  },
);
