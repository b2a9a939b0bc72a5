/** A mirror of engine releases on loopback, signed by the real `gpg` with a key that it generates. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import type { EngineName } from '../../../api/terraform/engine/engine.js';
import { goTarget } from '../../../runtime/go-target.js';

export type ReleaseMirror = Awaited<ReturnType<typeof startReleaseMirror>>;

export async function startReleaseMirror(folder: string) {
  const home = join(folder, 'gpg');
  await mkdir(home, { mode: 0o700 });
  const run = promisify(execFile);
  const gpg = async (...args: string[]) =>
    (await run('gpg', ['--homedir', home, '--batch', '--passphrase', '', ...args], { encoding: 'buffer' }))
      .stdout;
  await gpg('--quick-generate-key', 'releases', 'rsa2048', 'sign');
  const key = await gpg('--export', '--armor');
  const keysFile = join(folder, 'keys.asc');
  await writeFile(keysFile, key);
  const files = new Map<string, Buffer | string>([['/key.asc', key]]);
  const requests: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    requests.push(url);
    response.writeHead(files.has(url) ? 200 : 404).end(files.get(url));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    files,
    requests,
    downloads: { mirrors: { terraform: url, opentofu: url }, keysFile },
    /** @returns the paths of the release's files */
    async publish(name: EngineName, version: string, content: Buffer) {
      const [binary, directory, suffix] =
        name === 'terraform' ? ['terraform', version, 'sig'] : ['tofu', `v${version}`, 'gpgsig'];
      const { os, arch } = goTarget();
      const archive = buildZip(binary, content);
      const file = `${binary}_${version}_${os}_${arch}.zip`;
      const sums = `${'0'.repeat(64)}  other.zip\n${createHash('sha256').update(archive).digest('hex')}  ${file}\n`;
      await writeFile(join(folder, 'sums'), sums);
      const paths = {
        archive: `/${directory}/${file}`,
        sums: `/${directory}/${binary}_${version}_SHA256SUMS`,
      };
      files.set(paths.archive, archive).set(paths.sums, sums);
      files.set(`${paths.sums}.${suffix}`, await gpg('--output', '-', '--detach-sign', join(folder, 'sums')));
      return paths;
    },
    async close() {
      server.close();
      await run('gpgconf', ['--homedir', home, '--kill', 'gpg-agent']);
    },
  };
}

/** Builds an archive with one uncompressed file. */
function buildZip(file: string, content: Buffer): Buffer {
  const name = Buffer.from(file);
  const facts = Buffer.alloc(26);
  facts.writeUInt16LE(10, 0);
  for (const [at, value] of [
    [10, crc32(content)],
    [14, content.length],
    [18, content.length],
  ])
    facts.writeUInt32LE(value, at);
  facts.writeUInt16LE(name.length, 22);
  const local = Buffer.concat([Buffer.from('PK\x03\x04'), facts, name, content]);
  const directory = Buffer.concat([Buffer.from('PK\x01\x02\x0a\x00'), facts, Buffer.alloc(14), name]);
  const end = Buffer.concat([Buffer.from('PK\x05\x06\0\0\0\0\x01\0\x01\0'), Buffer.alloc(10)]);
  end.writeUInt32LE(directory.length, 12);
  end.writeUInt32LE(local.length, 16);
  return Buffer.concat([local, directory, end]);
}
