import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readDataVersions, recordDataVersions } from './versions.js';
import { doctor } from '../doctor.js';
import { dataPaths, type DataPaths } from './paths.js';

let paths: DataPaths;
beforeEach(async () => {
  paths = dataPaths(await mkdtemp(join(tmpdir(), 'drover-versions-')));
});
afterEach(() => rm(paths.root, { recursive: true, force: true }));

const found = (version: string) => ({ path: '/bin/program', version, source: 'path' as const });

async function dataOfFirstRelease(): Promise<void> {
  await mkdir(paths.etcd, { recursive: true });
  await writeFile(paths.temporalDb, '');
}

it('sets no minimum for a new data directory', async () => {
  expect(await readDataVersions(paths)).toEqual({});
});

it('keeps the version of a binary that a later start does not use', async () => {
  await recordDataVersions(paths, { 'kube-apiserver': found('1.34.3'), temporal: found('1.5.1') });
  await recordDataVersions(paths, { temporal: found('1.9.1'), kwok: found('0.7.0') });
  expect(await readDataVersions(paths)).toEqual({ 'kube-apiserver': '1.34.3', temporal: '1.9.1' });
});

it('reads the versions from the logs when the data directory has no record', async () => {
  await dataOfFirstRelease();
  await mkdir(paths.logs);
  const started = (version: string) => `I1226 11:56:05.244519   23988 server.go:150] Version: v${version}\n`;
  await writeFile(join(paths.logs, 'apiserver.log'), started('1.31.4') + started('1.32.1'));
  await writeFile(join(paths.logs, 'temporal.log'), 'Temporal CLI 1.8.0 (Server 1.31.2, UI 2.50.1)\n');
  expect(await readDataVersions(paths)).toEqual({ 'kube-apiserver': '1.32.1', temporal: '1.8.0' });
});

it('assumes the versions that release 0.1.0 installed when there is neither a record nor a log', async () => {
  await dataOfFirstRelease();
  expect(await readDataVersions(paths)).toEqual({ 'kube-apiserver': '1.36.3', temporal: '1.9.1' });
});

it('makes doctor report a data directory that is newer than every available binary', async () => {
  await recordDataVersions(paths, { 'kube-apiserver': found('1.99.1') });
  const findings = await doctor({ dataDir: paths.root, env: { PATH: '', XDG_CACHE_HOME: paths.root } });
  expect(findings.find(({ subject }) => subject === 'kube-apiserver')).toMatchObject({
    level: 'problem',
    advice: 'put kube-apiserver 1.99.1 or newer on the PATH, or use another --data-dir',
  });
});

it('reports the file and the invalid value of a corrupted record', async () => {
  await mkdir(paths.data);
  await writeFile(join(paths.data, 'versions.json'), '{"etcd": "new"}');
  await expect(readDataVersions(paths)).rejects.toThrow(
    /versions\.json cannot be read \(etcd is "new", not a version/,
  );
});
