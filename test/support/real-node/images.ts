/** The images of other projects that the node needs, made from static binaries because no registry is reachable. */
import { cp, realpath, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findOnPath } from '../../../local/binaries/lookup.js';
import { versions } from '../../../local/binaries/versions.js';
import { openBuildah } from '../image/buildah.js';
import { ensureCached, withProgress } from '../image/tools.js';
import { nameCacheFolder } from './programs.js';
import type { NodePrograms } from './programs.js';

export const PAUSE_IMAGE = 'localhost/pause:1';
/** Has a shell and the usual commands. */
export const BUSYBOX_IMAGE = 'busybox:1';

const RECIPES = [
  {
    name: PAUSE_IMAGE,
    binary: 'busybox',
    steps: ['USER 65535', 'ENTRYPOINT ["/bin/busybox", "sleep", "365d"]'],
  },
  {
    name: BUSYBOX_IMAGE,
    binary: 'busybox',
    steps: ['RUN ["/bin/busybox", "--install", "-s", "/bin"]', 'RUN mkdir -p /tmp && chmod 1777 /tmp'],
  },
  {
    name: `temporalio/temporal:${versions.temporal}`,
    binary: 'temporal',
    steps: ['ENTRYPOINT ["/bin/temporal"]'],
  },
];

/** Returns the archives of the images. */
export async function ensureStandInImages({ env }: NodePrograms): Promise<string[]> {
  const archives: string[] = [];
  for (const { name, binary, steps } of RECIPES) {
    const source = await realpath((await findOnPath(binary, env))!);
    const dockerfile = ['FROM scratch', `COPY --chmod=755 ${binary} /bin/`, ...steps].join('\n');
    const folder = await ensureCached(
      nameCacheFolder('image', [name, source, dockerfile]),
      async (output, scratch) => {
        const context = join(scratch, 'context');
        await cp(source, join(context, binary));
        await writeFile(join(context, 'Dockerfile'), dockerfile);
        const buildah = await openBuildah(join(scratch, 'store'));
        await withProgress(`building ${name}`, () => buildah.build(['--tag', name, context]));
        await buildah.save(name, join(output, 'image.tar'), name);
      },
    );
    archives.push(join(folder, 'image.tar'));
  }
  return archives;
}
