import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { expect, it } from 'vitest';
import { buildConfigurationDownload } from './configuration-download.js';

const LARGE = randomBytes(300_000);

function buildTar({ withOutputs }: { withOutputs: boolean }): Promise<Buffer> {
  const archive = pack();
  const mtime = new Date(0);
  if (withOutputs) archive.entry({ name: 'env/.drover-remote-data/vault.json', mtime }, LARGE);
  archive.entry({ name: 'env/empty.tf', mtime }, '');
  archive.entry({ name: 'env/link.tf', type: 'symlink', linkname: 'empty.tf', mtime });
  archive.entry({ name: `${'deep/'.repeat(60)}tool`, mode: 0o755, mtime }, LARGE);
  archive.finalize();
  return buffer(archive as AsyncIterable<Buffer>);
}

it('is the gzipped configuration without the outputs of other workspaces [T10.2]', async () => {
  const source = Readable.from([await buildTar({ withOutputs: true })]);
  const download = gunzipSync(await buffer(buildConfigurationDownload(source)));
  expect(download.equals(await buildTar({ withOutputs: false }))).toBe(true);
});

it.each([1000, Infinity])('fails if the store reports damage after %d bytes [T9.1]', async (bytes) => {
  async function* damaged(): AsyncIterable<Buffer> {
    yield (await buildTar({ withOutputs: false })).subarray(0, bytes);
    throw new Error('damaged');
  }
  await expect(buffer(buildConfigurationDownload(damaged()))).rejects.toThrow('damaged');
});

it('stops reading the store when the task disconnects', async () => {
  const source = Readable.from([await buildTar({ withOutputs: true }), Buffer.alloc(1024)]);
  const closed = new Promise((resolve) => source.once('close', resolve));
  for await (const _ of buildConfigurationDownload(source)) break;
  await closed;
  expect(source.destroyed).toBe(true);
});
