/** Installs the seekdb server from its makers' Python wheel. */
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fillCacheFolder, withCacheLock } from '../../../local/binaries/cache.js';
import { downloadWheel } from '../../../local/binaries/wheel.js';
import { cacheDir } from '../../../local/data/paths.js';
import type { Wheel, WheelPackage } from '../../../local/binaries/versions.js';
import { createDownloader } from '../../../runtime/download.js';
import { unzipEntry } from '../../../runtime/zip.js';

const VERSION = '1.4.0.post1';

const describeWheel = (pipPlatform: string, sha256: string): Wheel => ({
  file: `pylibseekdb-${VERSION}-cp311-cp311-${pipPlatform}.whl`,
  sha256,
  pipPlatform,
  pythonVersion: '3.11',
});

const SEEKDB: WheelPackage = {
  name: 'pylibseekdb',
  version: VERSION,
  program: 'seekdb',
  wheels: {
    'linux-x64': describeWheel(
      'manylinux_2_28_x86_64',
      '7c1c1e13148189af1332f69b896a818b674db3a4615c7caf1c9db05055738ad6',
    ),
    'linux-arm64': describeWheel(
      'manylinux_2_28_aarch64',
      '3620c821b1a03a961ccfd76cbcc90f2f05d95bc00e4e0a396cb5ae17eb56f059',
    ),
  },
};

/** Installs the server into Drover's cache, once, and returns the path of its binary. */
export async function ensureSeekdb(): Promise<string> {
  const folder = join(cacheDir(), `seekdb-${VERSION}`);
  const install = async (): Promise<void> => {
    if (!existsSync(folder)) await fillCacheFolder(folder, downloadServer);
  };
  if (!existsSync(folder)) await withCacheLock(process.env, () => undefined, install);
  return join(folder, SEEKDB.program);
}

async function downloadServer(folder: string): Promise<void> {
  const downloader = createDownloader();
  try {
    const wheel = await downloadWheel(downloader, SEEKDB, {
      onBytes: () => undefined,
      env: process.env,
    });
    // The server loads the library from its own directory.
    for (const file of [SEEKDB.program, 'libaio.so.1']) {
      const content = unzipEntry(wheel.content, (name) => name === `${SEEKDB.name}/${file}`);
      if (content === undefined) throw new Error(`${wheel.file} contains no ${file}`);
      await writeFile(join(folder, file), content, { mode: 0o755 });
    }
  } finally {
    await downloader.close();
  }
}
