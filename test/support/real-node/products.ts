/** An image with the products that the recipes run against, made from packages because no registry is reachable. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureCondaPackage } from '../../../scripts/conda-package.js';
import { openBuildah } from '../image/buildah.js';
import { ensureDebianArchive, prepareRegistryMounts } from '../image/stand-ins.js';
import { ensureCached, run, withProgress } from '../image/tools.js';
import { nameCacheFolder } from './programs.js';

export const PRODUCTS_IMAGE = 'localhost/products:1';

const CONDA_PACKAGES = { 'valkey-server': '9.1.0', vault: '1.21.4' };
/** `moto[server]` would add the dependencies of every AWS service. */
const PYTHON_PACKAGES = ['moto==5.2.7', 'flask', 'flask-cors', 'pyyaml'];
const DOCKERFILE = `
FROM scratch
ADD debian.tar /
RUN apt-get update \\
  && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends mariadb-server-core mariadb-client postgresql python3 \\
  && rm -rf /var/lib/apt/lists /var/cache/apt
COPY opt /opt
ENV PATH=/usr/sbin:/usr/bin:/sbin:/bin:/opt/valkey-server/bin:/opt/vault/bin PYTHONPATH=/opt/python
`;

/** Returns the archive of the image. */
export async function ensureProductsImage(): Promise<string> {
  const folder = await ensureCached(
    nameCacheFolder('products', [CONDA_PACKAGES, PYTHON_PACKAGES, DOCKERFILE]),
    (output, scratch) =>
      withProgress(`building ${PRODUCTS_IMAGE}`, async () => {
        const context = join(scratch, 'context');
        await fillContext(context);
        const buildah = await openBuildah(join(scratch, 'store'));
        await buildah.build([...(await prepareRegistryMounts(scratch)), '--tag', PRODUCTS_IMAGE, context]);
        await buildah.save(PRODUCTS_IMAGE, join(output, 'image.tar'), PRODUCTS_IMAGE);
      }),
  );
  return join(folder, 'image.tar');
}

async function fillContext(context: string): Promise<void> {
  await mkdir(join(context, 'opt'), { recursive: true });
  await writeFile(join(context, 'Dockerfile'), DOCKERFILE);
  await run('cp', [await ensureDebianArchive(), join(context, 'debian.tar')]);
  for (const [name, version] of Object.entries(CONDA_PACKAGES))
    await run('cp', ['-a', await ensureCondaPackage(name, version), join(context, 'opt', name)]);
  await run('python3', [
    ...['-m', 'pip', 'install', '--no-compile', '--target', join(context, 'opt/python')],
    // The wheels must suit the image's Python, not the host's.
    ...['--python-version=3.11', '--only-binary=:all:', ...PYTHON_PACKAGES],
  ]);
}
