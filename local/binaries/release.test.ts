/** Installs releases from a loopback mirror, on a machine that has no other source. */
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { createDownloader } from '../../runtime/download.js';
import { findPrograms } from './binaries.js';
import { findReleaseAsset } from './assets.js';
import { installPrograms } from './install.js';
import { lookupPrograms, programNames, type ProgramName } from './lookup.js';
import { readDownloadSettings } from './download-settings.js';
import { cacheDir } from '../data/paths.js';
import { versions } from './versions.js';

const sha256 = (content: Buffer | string): string => createHash('sha256').update(content).digest('hex');
const ETCD = `etcd-v${versions.etcd}-linux-amd64`;
const FOLDER = `/github.com/etcd-io/etcd/releases/download/v${versions.etcd}`;
const ARCHIVE = `${FOLDER}/${ETCD}.tar.gz`;
const SUMS = `${FOLDER}/SHA256SUMS`;
const API = `/api.github.com/repos/etcd-io/etcd/releases/tags/v${versions.etcd}`;
const KWOK = `/github.com/kubernetes-sigs/kwok/releases/download/v${versions.kwok}/kwok-linux-amd64`;

const tar = pack();
tar.entry({ name: `${ETCD}/etcdctl` }, 'client');
tar.entry({ name: `${ETCD}/etcd` }, 'server');
tar.finalize();
const archive = gzipSync(await buffer(tar));
const sums = `${sha256('other')}  ${ETCD}.tar.gz.sbom\n${sha256(archive)}  ${ETCD}.tar.gz\n`;
const release = (digest: string | null, name = `${ETCD}.tar.gz`): string =>
  JSON.stringify({ assets: [{ name, digest }] });

type Site = Record<string, Buffer | string | ((response: ServerResponse) => unknown)>;
let site: Site;
let requests: string[];
let messages: string[];
let home: string;
let env: NodeJS.ProcessEnv;
beforeEach(async () => {
  [site, requests, messages] = [{}, [], []];
  vi.spyOn(process, 'platform', 'get').mockReturnValue('linux');
  vi.spyOn(process, 'arch', 'get').mockReturnValue('x64');
  const server = createServer(({ url = '' }, response) => {
    requests.push(url);
    const reply = site[url];
    if (typeof reply === 'function') reply(response);
    else response.writeHead(reply === undefined ? 404 : 200).end(reply);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  home = await mkdtemp(join(tmpdir(), 'drover-release-'));
  const { port } = server.address() as AddressInfo;
  env = { XDG_CACHE_HOME: home, DROVER_DOWNLOAD_MIRROR: `http://me:secret@127.0.0.1:${port}/` };
  await mkdir(cacheDir(env));
  return async () => {
    vi.restoreAllMocks();
    server.close();
    await rm(home, { recursive: true });
  };
});

/** @returns the installed binary's version and content */
async function install(name: ProgramName): Promise<string> {
  const downloader = createDownloader({}, [0, 0]);
  onTestFinished(() => downloader.close());
  const progress = ({ message }: { message: string }): void => void messages.push(message);
  await installPrograms([name], { downloader, progress, env, atLeast: {} });
  const { path, version } = (await lookupPrograms([name], env)).found[name]!;
  return `${version} ${await readFile(path, 'utf8')}`;
}

it("verifies by the publisher's checksum file, without GitHub's API", async () => {
  site = { [ARCHIVE]: archive, [SUMS]: sums };
  expect(await install('etcd')).toBe(`${versions.etcd} server`);
  expect(requests).toEqual([SUMS, ARCHIVE]);
});

it('verifies Kubernetes by a checksum file without a file name', async () => {
  const path = `/dl.k8s.io/release/v${versions.kubernetes}/bin/linux/amd64/kubectl`;
  site = { [path]: 'client', [`${path}.sha256`]: sha256('client') };
  expect(await install('kubectl')).toBe(`${versions.kubernetes} client`);
});

it("uses GitHub's API if the checksum file is missing", async () => {
  site = { [ARCHIVE]: archive, [API]: release(`sha256:${sha256(archive)}`) };
  expect(await install('etcd')).toBe(`${versions.etcd} server`);
});

it('installs the Kubernetes servers on a Mac, under their own version', async () => {
  vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
  const tag = `v${versions.kubernetesOnMac}-kwok.0-darwin-amd64`;
  site = {
    [`/github.com/kwok-ci/k8s/releases/download/${tag}/kube-apiserver`]: 'server',
    [`/api.github.com/repos/kwok-ci/k8s/releases/tags/${tag}`]: release(
      `sha256:${sha256('server')}`,
      'kube-apiserver',
    ),
  };
  expect(await install('kube-apiserver')).toBe(`${versions.kubernetesOnMac} server`);
});

it.each([
  ['linux', 'amd64', []],
  ['linux', 'arm64', []],
  ['darwin', 'arm64', []],
  ['darwin', 'amd64', ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler']],
] as const)("on %s %s, depends on GitHub's API for %j", (os, arch, files) => {
  const assets = programNames.map((name) => findReleaseAsset(name, { os, arch }));
  const unlisted = assets.filter((asset) => (asset.sha256 ?? asset.checksums) === undefined);
  expect(unlisted.map(({ file }) => file)).toEqual(files);
});

const RATE_LIMITED = { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': '1893456000' };
it.each<[string, Site, RegExp]>([
  [
    'a rate-limited API',
    { [ARCHIVE]: archive, [API]: (response) => response.writeHead(403, RATE_LIMITED).end() },
    /403: the rate limit is exceeded until 2030-01-01T00:00:00.000Z; try again later/,
  ],
  [
    'an asset without a digest',
    { [ARCHIVE]: archive, [API]: release(null) },
    /no SHA-256 for it was found in SHA256SUMS or .*set DROVER_DOWNLOAD_CHECKSUMS/,
  ],
  ['a login page', { [SUMS]: '<html>', [API]: '<html>' }, /did not return a release; .*check the mirror/],
  [
    'a download that breaks halfway',
    {
      [SUMS]: sums,
      [ARCHIVE]: (response) => response.write(archive.subarray(0, 50), () => response.destroy()),
    },
    /broke off at byte \d+ .*after 3 attempts; check the network/,
  ],
  [
    'a wrong checksum',
    { [SUMS]: sums, [ARCHIVE]: 'changed' },
    /was published, so it was not used. Try again/,
  ],
])('reports the cause and the fix of %s, and installs nothing', async (_, files, message) => {
  site = files;
  await expect(install('etcd')).rejects.toThrow(message);
  expect(await readdir(cacheDir(env))).toEqual([]);
  expect(messages.join()).not.toContain('secret');
});

it("holds a mirror to a pinned digest, unless the user's own checksums replace it", async () => {
  site = { [KWOK]: 'rebuilt' };
  await expect(install('kwok')).rejects.toThrow(`has SHA-256 ${sha256('rebuilt')}, but`);
  env.DROVER_DOWNLOAD_CHECKSUMS = join(home, 'sums');
  await writeFile(env.DROVER_DOWNLOAD_CHECKSUMS, `${sha256('rebuilt')} *kwok-linux-amd64\r\n`);
  expect(await install('kwok')).toBe(`${versions.kwok} rebuilt`);
  expect(messages.join()).toContain('DROVER_DOWNLOAD_CHECKSUMS instead of its pinned digest');
  expect(requests).toEqual([KWOK, KWOK]);
});

it('rejects invalid settings', async () => {
  await expect(readDownloadSettings({ DROVER_DOWNLOAD_MIRROR: 'host:80' })).rejects.toThrow('not a base URL');
  env.DROVER_DOWNLOAD_CHECKSUMS = join(home, 'sums');
  await expect(install('kwok')).rejects.toThrow('cannot be read');
  await writeFile(env.DROVER_DOWNLOAD_CHECKSUMS, '\nabc  kwok-linux-amd64\n');
  await expect(install('kwok')).rejects.toThrow('is invalid in line 2');
});

it('uses a GitHub token only without a mirror', async () => {
  expect((await readDownloadSettings({ GITHUB_TOKEN: 't' })).githubToken).toBe('t');
  expect((await readDownloadSettings({ ...env, GITHUB_TOKEN: 't' })).githubToken).toBeUndefined();
});

it.each(['kwok-0.7.0', 'kwok-0.7.0-35800983'])(
  'falls back to %s if kwok cannot be installed',
  async (folder) => {
    const path = join(cacheDir(env), folder, 'kwok');
    const cache = (version: string) =>
      writeFile(path, `#!/bin/sh\necho kwok version v${version}`, { mode: 0o755 });
    const find = (...names: ProgramName[]) =>
      findPrograms({ names, env, progress: ({ message }) => void messages.push(message) });
    await mkdir(join(cacheDir(env), folder));
    await cache('0.7.0');
    expect(await find('kwok')).toEqual({ kwok: { path, version: '0.7.0', source: 'cache' } });
    expect(requests).toEqual([KWOK]);
    expect(messages.at(-1)).toContain('using the cached kwok 0.7.0');

    await expect(find('kwok', 'etcd')).rejects.toThrow('cannot be installed');
    await cache('0.6.0');
    await expect(find('kwok')).rejects.toThrow('kwok cannot be installed');
  },
);
