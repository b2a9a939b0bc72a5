/** A first start with Node.js alone. A loopback server offers this machine's binaries in the publishers' layout. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { expect, it, onTestFinished } from 'vitest';
import { findPrograms } from '../../local/binaries/binaries.js';
import { programNames } from '../../local/binaries/lookup.js';
import { down } from '../../local/index.js';
import { versions } from '../../local/binaries/versions.js';
import { goTarget } from '../../runtime/go-target.js';

type Files = Map<string, Buffer | string>;

const { os, arch } = goTarget();
const sha256 = (content: Buffer | string): string => createHash('sha256').update(content).digest('hex');
const github = (repository: string, version: string): string =>
  `/github.com/${repository}/releases/download/v${version}`;
const KWOK = `${github('kubernetes-sigs/kwok', versions.kwok)}/kwok-linux-${arch}`;

async function buildArchive(name: string, binary: Buffer): Promise<Buffer> {
  const tar = pack();
  tar.entry({ name: 'LICENSE' }, 'another file');
  tar.entry({ name }, binary);
  tar.finalize();
  return gzipSync(await buffer(tar), { level: 0 });
}

/** Spells out each path, so that the layout does not come from the code under test. */
async function buildSites(): Promise<Files> {
  const programs = await findPrograms({ names: programNames, progress: () => undefined });
  const files: Files = new Map([[KWOK, await readFile(programs.kwok.path)]]);
  for (const name of programNames.filter((each) => each.startsWith('kube'))) {
    const path = `/dl.k8s.io/release/v${versions.kubernetes}/bin/linux/${arch}/${name}`;
    const binary = await readFile(programs[name].path);
    files.set(path, binary).set(`${path}.sha256`, sha256(binary));
  }
  const etcd = `etcd-v${versions.etcd}-linux-${arch}`;
  const temporal = `temporal_cli_${versions.temporal}_linux_${arch}`;
  for (const [name, repository, file, inside, checksums] of [
    ['etcd', 'etcd-io/etcd', `${etcd}.tar.gz`, `${etcd}/etcd`, 'SHA256SUMS'],
    ['temporal', 'temporalio/cli', `${temporal}.tar.gz`, 'temporal', 'checksums.txt'],
  ] as const) {
    const folder = github(repository, versions[name]);
    const archive = await buildArchive(inside, await readFile(programs[name].path));
    files.set(`${folder}/${file}`, archive).set(`${folder}/${checksums}`, `${sha256(archive)}  ${file}\n`);
  }
  return files;
}

/** The first download of kwok breaks off halfway. */
async function serve(files: Files, requested: Set<string>): Promise<string> {
  const server = createServer(({ url = '' }, response) => {
    const content = files.get(url);
    if (content === undefined) response.writeHead(404).end();
    else if (url !== KWOK || requested.has(url)) response.end(content);
    else response.write(Buffer.from(content).subarray(0, content.length / 2), () => response.destroy());
    requested.add(url);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it(
  'runs the demo with an empty cache and only Node.js on the PATH',
  { timeout: 1_200_000 },
  async ({ skip }) => {
    skip(os !== 'linux', 'the server has the layout of the Linux releases');
    const home = await mkdtemp(join(tmpdir(), 'drover-first-start-'));
    const dataDir = join(home, 'demo');
    onTestFinished(async () => {
      await down({ dataDir, progress: () => undefined });
      await rm(home, { recursive: true, force: true });
    });
    const files = await buildSites();
    const requested = new Set<string>();
    const env = {
      HOME: home,
      PATH: join(home, 'bin'),
      DROVER_DOWNLOAD_MIRROR: await serve(files, requested),
      DROVER_DOWNLOAD_CHECKSUMS: join(home, 'checksums'),
    };
    await mkdir(env.PATH);
    await symlink(process.execPath, join(env.PATH, 'node'));
    // This machine's kwok may have been built from source, and then it differs from the pinned release.
    await writeFile(env.DROVER_DOWNLOAD_CHECKSUMS, `${sha256(files.get(KWOK)!)}  kwok-linux-${arch}\n`);

    const { error, output } = await new Promise<{ error: unknown; output: string }>((resolve) => {
      execFile('node', ['bin/drover.js', 'demo', '--data-dir', dataDir], { env }, (failure, out, err) =>
        resolve({ error: failure, output: out + err }),
      );
    });

    expect(error, output).toBeNull();
    expect(output).toContain('Demo succeeded');
    expect(output).toMatch(/broke off at byte \d+ .*; retrying/);
    expect(output).toContain('is verified against DROVER_DOWNLOAD_CHECKSUMS instead of its pinned digest');
    // In particular, GitHub's API was not called.
    expect(requested).toEqual(new Set(files.keys()));
    expect((await readdir(join(home, '.cache', 'drover'))).join()).not.toContain('.tmp');
  },
);
