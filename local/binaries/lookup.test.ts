import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { buildFolder, downloadFolder, lookupPrograms } from './lookup.js';

let folder: string;
let env: NodeJS.ProcessEnv;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-lookup-'));
  await mkdir(join(folder, 'bin'));
  env = { PATH: `${join(folder, 'bin')}:/no/such/folder`, XDG_CACHE_HOME: join(folder, 'cache') };
});
afterEach(() => rm(folder, { recursive: true, force: true }));

async function writeFakeBinary(path: string, output: string): Promise<void> {
  await mkdir(join(path, '..'), { recursive: true });
  await writeFile(path, `#!/bin/sh\necho '${output}'\n`);
  await chmod(path, 0o755);
}
const onPath = (name: string, output: string): Promise<void> =>
  writeFakeBinary(join(folder, 'bin', name), output);
const controlPlane = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

describe('lookup', () => {
  it('finds nothing on a bare machine', async () => {
    expect(await lookupPrograms(['etcd', 'temporal', ...controlPlane], env)).toEqual({
      found: {},
      rejected: [],
    });
  });

  it('prefers the PATH over the cache', async () => {
    await writeFakeBinary(join(downloadFolder('temporal', env), 'temporal'), '');
    const cached = await lookupPrograms(['temporal'], env);
    expect(cached.found.temporal?.source).toBe('cache');
    await onPath('temporal', 'temporal version 1.5.0');
    const { found } = await lookupPrograms(['temporal'], env);
    expect(found.temporal).toEqual({
      path: join(folder, 'bin', 'temporal'),
      version: '1.5.0',
      source: 'path',
    });
  });

  it('uses the cache and reports the reason when the binary on the PATH is too old', async () => {
    await onPath('etcd', 'etcd Version: 3.4.1');
    await writeFakeBinary(join(await buildFolder('kubernetes', env), 'etcd'), '');
    const { found, rejected } = await lookupPrograms(['etcd'], env);
    expect(found.etcd?.source).toBe('cache');
    expect(rejected).toEqual([
      { name: 'etcd', path: join(folder, 'bin', 'etcd'), reason: 'version 3.4.1 is older than 3.5.0' },
    ]);
  });

  it('finds Helm, which only tests and scripts use, on the PATH or in the build cache', async () => {
    await onPath('helm', 'v3.17.4+gabcdef0');
    await writeFakeBinary(join(await buildFolder('helm', env), 'helm'), '');
    const { found, rejected } = await lookupPrograms(['helm'], env);
    expect(rejected.map(({ reason }) => reason)).toEqual(['version 3.17.4 is older than 3.18.0']);
    expect(found.helm?.source).toBe('cache');
    await onPath('helm', 'v4.2.0+gabcdef0');
    expect((await lookupPrograms(['helm'], env)).found.helm).toMatchObject({
      version: '4.2.0',
      source: 'path',
    });
  });

  it('uses the control plane from the PATH only if all of its binaries are there', async () => {
    await onPath('kube-apiserver', 'Kubernetes v1.36.0');
    await onPath('kube-scheduler', 'Kubernetes v1.36.0');
    const partly = await lookupPrograms(controlPlane, env);
    expect(partly.found).toEqual({});
    expect(partly.rejected.map((r) => r.name)).toEqual(['kube-apiserver', 'kube-scheduler']);
    await onPath('kube-controller-manager', 'Kubernetes v1.36.9');
    expect(Object.keys((await lookupPrograms(controlPlane, env)).found)).toHaveLength(3);
  });

  it('does not mix minor versions', async () => {
    for (const name of controlPlane)
      await onPath(name, name === 'kube-scheduler' ? 'Kubernetes v1.37.0' : 'Kubernetes v1.36.0');
    expect((await lookupPrograms(controlPlane, env)).found).toEqual({});
  });
});
