/** The last build step. It bundles the workflow code for Temporal's sandbox, and each component into one file. */
import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../runtime/package-root.js';
import { buildBundle } from '../worker/bundle.js';
import { bundlePrograms } from './bundle/programs.js';
import { renderThirdPartyNotices } from './layout/notices.js';
import { shippedPackages } from './layout/shipped.js';

const kib = (bytes: number): string => `${(bytes / 1024).toFixed(0)} KiB`;
const dist = join(packageRoot(), 'dist');

for (const encrypted of [false, true]) {
  await buildBundle({ encrypted, of: 'flow' });
  const { bytes } = await buildBundle({ encrypted });
  console.log(`workflow bundle${encrypted ? ', encrypted' : ''}: ${kib(bytes)}`);
}
for (const { name, bytes } of await bundlePrograms(dist)) console.log(`bundle ${name}: ${kib(bytes)}`);
writeFileSync(
  join(dist, 'THIRD-PARTY-NOTICES.txt'),
  renderThirdPartyNotices(packageRoot(), shippedPackages(packageRoot()).all),
);
// `drover` uses this file's modification time to decide whether to rebuild.
const now = new Date();
utimesSync(join(dist, 'programs', 'drover.js'), now, now);
