/**
 * Assembles the image's /app directory. `deploy/Dockerfile` calls it:
 *
 *     node dist/scripts/layout.js --arch amd64|arm64 --to FOLDER
 */
import { parseArgs } from 'node:util';
import { packageRoot } from '../runtime/package-root.js';
import { layOutDistribution, type BundleName } from './layout/programs.js';

/** Maps the architecture names of image builders to those of Node. */
const ARCHITECTURES: Readonly<Record<string, 'x64' | 'arm64'>> = { amd64: 'x64', arm64: 'arm64' };
const PROGRAMS: readonly BundleName[] = [
  'crd-bridge',
  'worker',
  'drover-server',
  'runner',
  'hub-agent',
  'gateway',
  'console',
  'oceanbase',
];

const { values } = parseArgs({ options: { arch: { type: 'string' }, to: { type: 'string' } } });
const arch = ARCHITECTURES[values.arch ?? ''];
if (arch === undefined || values.to === undefined) {
  console.error(
    `both --arch (amd64 or arm64) and --to (a directory) are required; got --arch "${values.arch ?? ''}" and --to "${values.to ?? ''}"`,
  );
  process.exit(2);
}
const packages = await layOutDistribution({
  root: packageRoot(),
  to: values.to,
  platform: { os: 'linux', arch },
  programs: PROGRAMS,
  also: ['deploy/healthcheck.js'],
});
console.log(`${values.to}: ${PROGRAMS.join(', ')} for linux/${values.arch}, ${packages.length} packages`);
