/** Assembles what a machine needs to run Drover's components: their bundles and their external packages. */
import { readFileSync } from 'node:fs';
import { cp, mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { PROGRAM_ENTRIES } from '../bundle/programs.js';
import { generateSbom } from './materials.js';
import { renderThirdPartyNotices } from './notices.js';
import { copyPackages, type InstalledPackage, type Platform } from './packages.js';
import { shippedPackages } from './shipped.js';

/** The name of a component's file in `dist/programs/`. */
export type BundleName = keyof typeof PROGRAM_ENTRIES;

/** Files outside the bundles that the components load relative to the package root. */
const RUNTIME_FILES = [
  'dist/runtime/source-maps.js',
  'dist/runtime/encryption/failure-converter.js',
  'LICENSE',
];
const WORKER_FILES = ['dist/workflow-bundle.js', 'dist/workflow-bundle.encrypted.js'];
const OPERATOR_FILES = ['dist/flow-bundle.js', 'dist/flow-bundle.encrypted.js'];
/** The console's pages. The CLI serves them too, for `drover console`. */
const CONSOLE_PAGES = 'dist/console';

/**
 * Copies components from a built tree into a directory that needs only Node to run.
 *
 * @param options.root the built tree
 * @param options.also additional files and directories, relative to the root
 * @returns all included packages, bundled or external
 */
export async function layOutDistribution(options: {
  root: string;
  to: string;
  platform: Platform;
  programs: readonly BundleName[];
  also?: readonly string[];
}): Promise<InstalledPackage[]> {
  const { root, to, platform, also = [] } = options;
  const programs = [...options.programs, 'workflow-thread' as const];
  const { beside, all } = shippedPackages(root, programs);
  const files = [
    ...RUNTIME_FILES,
    ...(programs.includes('worker') ? WORKER_FILES : []),
    ...(programs.includes('oceanbase') ? OPERATOR_FILES : []),
    ...(programs.includes('console') ? [CONSOLE_PAGES] : []),
    ...also,
  ];
  for (const file of [...files, ...(await listBundleFiles(root, programs))]) {
    await mkdir(dirname(join(to, file)), { recursive: true });
    await cp(join(root, file), join(to, file), { recursive: true });
  }
  await copyPackages(beside, { root, to, platform });
  await writeFile(join(to, 'package.json'), renderPackageJson(root));
  await writeFile(join(to, 'THIRD-PARTY-NOTICES.txt'), renderThirdPartyNotices(root, all));
  await writeFile(join(to, 'sbom.cdx.json'), await generateSbom(root, all));
  return all;
}

/** Lists the files of the bundles, including their source maps and chunks. */
async function listBundleFiles(root: string, programs: readonly BundleName[]): Promise<string[]> {
  const folder = join('dist', 'programs');
  const names = await readdir(join(root, folder));
  return programs.flatMap((name) =>
    names
      .filter((file) => [`${name}.js`, `${name}.js.map`, `${name}-parts`].includes(file))
      .map((file) => join(folder, file)),
  );
}

/** Returns a minimal package.json. The components need only the version and the module type. */
function renderPackageJson(root: string): string {
  const { name, version, license, type } = JSON.parse(
    readFileSync(join(root, 'package.json'), 'utf8'),
  ) as Record<string, string>;
  return `${JSON.stringify({ name, version, license, private: true, type }, null, 2)}\n`;
}
