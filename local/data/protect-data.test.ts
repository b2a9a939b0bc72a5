import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { down } from '../down.js';
import { backUpForeignKubeconfig, writeOwnKubeconfig } from '../own-kubeconfig.js';
import { up } from '../up.js';
import { dataPaths, type DataPaths } from './paths.js';
import { markDataToKeep, refuseDataLoss } from './protect-data.js';
import { DATA_FORMAT, writeJson } from './state.js';

let paths: DataPaths;
beforeEach(async () => {
  paths = dataPaths(await mkdtemp(join(tmpdir(), 'drover-protect-')));
});
afterEach(() => rm(paths.root, { recursive: true }));

const writeState = (root: string, mode: object) =>
  writeJson(dataPaths(root).state, {
    version: 1,
    mode: { ephemeral: false, cluster: 'embedded', temporal: 'embedded', ...mode },
    ports: {},
    processes: {},
  });
const stop = () => down({ dataDir: paths.root, progress: () => undefined });

it('refuses an ephemeral start only over durable clusters', async () => {
  await writeState(paths.root, { ephemeral: true });
  await refuseDataLoss(paths, { ephemeral: true });
  await writeState(join(paths.root, 'clusters/east'), {});
  await refuseDataLoss(paths, { ephemeral: false });
  await expect(refuseDataLoss(paths, { ephemeral: true })).rejects.toThrow('omit --ephemeral');
});

it('takes the data of a simulated database for durable if the state file is gone', async () => {
  await writeJson(paths.oceanbaseJournal, {});
  await expect(refuseDataLoss(paths, { ephemeral: true })).rejects.toThrow('omit --ephemeral');
});

it.each([
  'kubeconfig',
  'endpoints.json',
  'clusters/west/app.json',
  'clusters/shared/app.json',
  'clusters/hub-a/app.json',
])("refuses to replace a user's %s", async (file) => {
  await writeJson(join(paths.root, file), {});
  await expect(refuseDataLoss(paths, { placement: {}, hubs: { names: ['hub-a'] } })).rejects.toThrow(
    'move the files',
  );
});

it('accepts its own kubeconfig without a state file, and cluster folders that it does not use', async () => {
  for (const file of [paths.kubeconfig, paths.sealKeyring, join(paths.root, 'clusters/west/app.json')])
    await writeJson(file, {});
  await expect(refuseDataLoss(paths, { ephemeral: true })).resolves.toBeUndefined();
});

it('keeps a copy of a kubeconfig only if Drover did not write it', async () => {
  const notices: string[] = [];
  await writeOwnKubeconfig(paths, 'own');
  await backUpForeignKubeconfig(paths, ({ message }) => notices.push(message));
  await writeFile(paths.kubeconfig, 'mine');
  await backUpForeignKubeconfig(paths, ({ message }) => notices.push(message));
  await backUpForeignKubeconfig(paths, ({ message }) => notices.push(message), 'mine');
  expect(notices).toHaveLength(1);
  expect(await readFile(notices[0].split(' a copy is in ')[1], 'utf8')).toBe('mine');
});

it("down removes Drover's copy of a kubeconfig, and no other file", async () => {
  await writeState(paths.root, { cluster: 'user: test' });
  for (const isOwn of [false, true, false]) {
    await (isOwn ? writeOwnKubeconfig(paths, 'own') : writeFile(paths.kubeconfig, 'mine'));
    await stop();
    expect(existsSync(paths.kubeconfig)).toBe(!isOwn);
  }
});

it.each([
  { ephemeral: false, east: false, left: ['east', 'hub-a', 'mine', 'shared'] },
  { ephemeral: true, east: false, left: ['east', 'mine', 'shared'] },
  { ephemeral: true, east: true, left: ['mine'] },
])('beside an ephemeral hub, down leaves $left', async ({ ephemeral, east, left }) => {
  const clusters = join(paths.root, 'clusters');
  await writeState(paths.root, { ephemeral });
  await writeState(join(clusters, 'hub-a'), { ephemeral: true });
  await writeState(join(clusters, 'east'), { ephemeral: east });
  for (const name of ['shared', 'mine']) await mkdir(join(clusters, name));
  await stop();
  expect((await readdir(clusters)).sort()).toEqual(left);
});

it("down keeps a user's clusters/shared if only hubs ran", async () => {
  for (const root of [paths.root, join(paths.clusters, 'hub-a')]) await writeState(root, { ephemeral: true });
  await mkdir(join(paths.clusters, 'shared'));
  await stop();
  expect(await readdir(paths.clusters)).toEqual(['shared']);
});

it("keeps a release's durable keys and edited kubeconfig after a start in another mode", async () => {
  await writeState(paths.root, {});
  await writeFile(paths.kubeconfig, 'edited');
  const mode = { ephemeral: true, cluster: 'user: test', temporal: 'embedded' };
  await markDataToKeep(paths, mode);
  const processes = { bridge: { pid: process.pid, identity: 'before a reboot' } };
  await writeJson(paths.state, { version: DATA_FORMAT, mode, ports: {}, processes });

  await stop();
  expect([paths.durableMarker, paths.kubeconfig].map(existsSync)).toEqual([true, true]);
});

it("leaves a user's file in the place of the durable marker", async () => {
  await mkdir(paths.data);
  await writeFile(paths.durableMarker, 'mine');
  await markDataToKeep(paths, { ephemeral: false, cluster: 'embedded', temporal: 'embedded' });
  expect(await readFile(paths.durableMarker, 'utf8')).toBe('mine');
});

it('down removes the kubeconfig of release 0.2.0, which has no digest', async () => {
  const mode = { ephemeral: false, cluster: 'user: test', temporal: 'embedded' };
  const processes = { bridge: { pid: process.pid, identity: 'before a reboot' } };
  await writeJson(paths.state, { version: 1, mode, ports: {}, processes });
  await writeFile(paths.kubeconfig, 'credentials');
  await stop();
  expect(existsSync(paths.kubeconfig)).toBe(false);
});

it.each([
  ['up', () => up({ dataDir: paths.root, progress: () => undefined })],
  ['down', stop],
])('%s refuses the directory of a newer release, and changes nothing', async (_, command) => {
  const state = JSON.stringify({ version: DATA_FORMAT + 1 });
  await writeFile(paths.state, state);
  await expect(command()).rejects.toThrow(
    `${paths.root} has format ${DATA_FORMAT + 1} of a newer Drover, and this one reads up to format ${DATA_FORMAT}; use the newer release`,
  );
  expect(await readdir(paths.root)).toEqual(['state.json']);
  expect(await readFile(paths.state, 'utf8')).toBe(state);
});
