import { chmod, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { buildOpenTofu, findPrograms } from './binaries.js';
import { installPrograms } from './install.js';
import { lookupPrograms, type MinimumVersions, type ProgramName } from './lookup.js';
import type { Downloader } from '../../runtime/download.js';
import { cacheDir } from '../data/paths.js';

const CONTROL_PLANE = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
const offline: Downloader = {
  fetch: () => Promise.reject(new Error('no network')),
  close: () => Promise.resolve(),
};

let folder: string;
let env: NodeJS.ProcessEnv;
let notices: string[];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-install-'));
  env = { PATH: join(folder, 'bin'), XDG_CACHE_HOME: join(folder, 'cache') };
  notices = [];
  await mkdir(join(folder, 'bin'));
  await mkdir(cacheDir(env), { recursive: true });
  // A fake `go build` that records the package and creates the `-o` file.
  await script(
    'go',
    `while [ "$1" != -o ]; do shift; done; echo "$3" >> ${folder}/built; echo '#!/bin/sh' > "$2"`,
  );
});
afterEach(() => rm(folder, { recursive: true, force: true }));

async function script(name: string, text: string): Promise<void> {
  await writeFile(join(folder, 'bin', name), `#!/bin/sh\nPATH=/usr/bin:/bin\n${text}\n`);
  await chmod(join(folder, 'bin', name), 0o755);
}

/** Creates a fake conda client that installs the given control plane version. */
const conda = (name: string, version: string) =>
  script(
    name,
    `echo "$@" > ${folder}/asked; while [ "$1" != --prefix ]; do shift; done; mkdir -p "$2/bin"
     for p in ${CONTROL_PLANE.join(' ')}; do printf '#!/bin/sh\\necho Kubernetes v${version}\\n' > "$2/bin/$p"; chmod +x "$2/bin/$p"; done`,
  );

async function install(names: readonly ProgramName[], atLeast: MinimumVersions = {}) {
  await installPrograms(names, {
    downloader: offline,
    progress: ({ kind, subject, message }) => {
      if (kind === 'notice' && subject === 'conda-forge') notices.push(message);
    },
    env,
    atLeast,
  });
  return versionsOf(names, atLeast);
}

const versionsOf = async (names: readonly ProgramName[], atLeast: MinimumVersions = {}) =>
  Object.values((await lookupPrograms(names, env, atLeast)).found).map(({ version }) => version);
const built = async () => (await readFile(join(folder, 'built'), 'utf8')).trim().split('\n').sort();

it.each(['micromamba', 'mamba', 'conda'])(
  'installs Kubernetes from conda-forge with %s, and builds only etcd and kwok',
  async (client) => {
    await conda(client, '1.34.3');
    expect(await install([...CONTROL_PLANE, 'etcd', 'kwok'])).toEqual([
      '1.34.3',
      '1.34.3',
      '1.34.3',
      '3.6.14',
      '0.8.0',
    ]);
    expect(await readFile(join(folder, 'asked'), 'utf8')).toContain(
      '--override-channels --channel conda-forge',
    );
    expect(await built()).toEqual(['go.etcd.io/etcd/server/v3', 'sigs.k8s.io/kwok/cmd/kwok']);
    expect(notices).toEqual([]);
  },
);

it('builds Kubernetes and etcd together when there is no conda client', async () => {
  expect(await install([...CONTROL_PLANE, 'etcd'])).toEqual(['1.36.3', '1.36.3', '1.36.3', '3.6.14']);
  expect(await built()).toEqual(['.']);
});

it.each([
  [
    'is offline',
    'echo "critical libmamba Could not resolve hostname" >&2; exit 1',
    'critical libmamba Could not resolve hostname',
  ],
  ['crashes', 'exit 70', 'it exited with 70'],
  ['installs nothing', 'exit 0', 'the package kubernetes-server did not install kube-apiserver'],
])('reports a conda client that %s in one line, cleans up, and builds instead', async (_, text, cause) => {
  await script('micromamba', text);
  expect(await install(CONTROL_PLANE)).toEqual(['1.36.3', '1.36.3', '1.36.3']);
  expect(notices).toEqual([
    `${folder}/bin/micromamba failed (${cause}), so slower sources are used; fix the client or its access to conda-forge for a faster start`,
  ]);
  expect((await readdir(cacheDir(env))).filter((name) => name.startsWith('conda'))).toEqual([]);
});

it('discards a binary from conda that reports the wrong version', async () => {
  await conda('conda', '1.30.0');
  expect(await install(CONTROL_PLANE)).toEqual(['1.36.3', '1.36.3', '1.36.3']);
  expect(notices.join()).toContain('does not run as version 1.34.3');
});

it('keeps the working packages when another package fails', async () => {
  await conda('micromamba', '1.34.3');
  expect(await install([...CONTROL_PLANE, 'helm'])).toEqual(['1.34.3', '1.34.3', '1.34.3', '4.3.2']);
  expect(await built()).toEqual(['helm.sh/helm/v4/cmd/helm']);
});

it('names every source that failed when nothing works', async () => {
  await script('conda', 'echo "CondaHTTPError: HTTP 000" >&2; exit 1');
  await rm(join(folder, 'bin', 'go'));
  await expect(install(['helm'])).rejects.toThrow(
    /^helm cannot be installed \(release: no network; .*conda failed \(CondaHTTPError: HTTP 000\); build: Go is not installed\); fix the download/,
  );
  expect(await readdir(cacheDir(env))).toEqual([]);
});

it('selects the Kubernetes version that wrote the data directory, never an older one', async () => {
  await conda('micromamba', '1.34.3');
  await install(CONTROL_PLANE);
  const newer = { 'kube-apiserver': '1.36.3' };
  expect(await versionsOf(CONTROL_PLANE, newer)).toEqual([]);
  expect(await install(CONTROL_PLANE, newer)).toEqual(['1.36.3', '1.36.3', '1.36.3']);
  expect(await versionsOf(CONTROL_PLANE, { 'kube-apiserver': '1.34.3' })).toEqual([
    '1.34.3',
    '1.34.3',
    '1.34.3',
  ]);
});

it('skips a binary on the PATH that is older than the data, and fails if no source is new enough', async () => {
  await script('temporal', 'echo temporal version 1.9.1');
  const messages: string[] = [];
  const progress = ({ message }: { message: string }) => void messages.push(message);
  await expect(
    findPrograms({ names: ['temporal'], env, progress, atLeast: { temporal: '1.12.0' } }),
  ).rejects.toThrow(
    'this data directory was written by temporal 1.12.0, and Drover can install only the older 1.9.1; put temporal 1.12.0 or newer on the PATH',
  );
  expect(messages).toEqual([
    `${folder}/bin/temporal is not used: version 1.9.1 is older than 1.12.0, which wrote this data directory`,
  ]);
});

it('reports a cache that is not writable', async () => {
  await writeFile(join(folder, 'file'), '');
  const unwritable = { ...env, XDG_CACHE_HOME: join(folder, 'file') };
  await expect(findPrograms({ names: ['kwok'], env: unwritable, progress: () => undefined })).rejects.toThrow(
    /^the binary cache .* is not writable .*; set XDG_CACHE_HOME to a writable directory$/,
  );
});

it('builds OpenTofu once', async () => {
  const build = () => buildOpenTofu({ env, progress: () => undefined });
  const [first, second] = await Promise.all([build(), build()]);
  expect([second, await build()]).toEqual([first, first]);
  expect(await readFile(first, 'utf8')).toBe('#!/bin/sh\n');
  expect(await built()).toEqual(['github.com/opentofu/opentofu/cmd/tofu']);
});

it('says how to get OpenTofu without Go', async () => {
  await rm(join(folder, 'bin', 'go'));
  await expect(buildOpenTofu({ env, progress: () => undefined })).rejects.toThrow(
    /^tofu \S+ cannot be built: .*Install Go .*DROVER_ENGINES$/,
  );
});
