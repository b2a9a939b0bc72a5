/** Finds the packages in `node_modules` that the bundles load at runtime, and copies their runtime files. */
import { existsSync, readFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { basename, dirname, join, relative, sep } from 'node:path';

export interface InstalledPackage {
  name: string;
  version: string;
  /** Its folder below the root, such as `node_modules/a/node_modules/b`. */
  path: string;
}

/** The target platform, as in `process.platform` and `process.arch`. */
export interface Platform {
  os: 'linux' | 'darwin';
  arch: 'x64' | 'arm64';
}

/**
 * Files that are not needed at runtime: types, source maps, documentation other than licenses, and the sources of the
 * SDK's native module.
 */
const NEVER_RUN = [
  /\.(d\.[cm]?ts|ts|map|markdown|md|flow)$/,
  /(^|[/\\])@temporalio[/\\][a-z-]+[/\\](src|ts)$/,
  /(^|[/\\])core-bridge[/\\](bridge-macros|scripts|sdk-core|Cargo\.(toml|lock))$/,
];
const LICENSE_FILE = /^(licen[cs]e|notice|copying)/i;

/** Returns the package name in an import specifier. */
export const packageNameOf = (specifier: string): string =>
  specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');

/**
 * Returns the packages and their transitive dependencies, resolved as Node resolves them. Optional packages that are
 * not installed are omitted.
 *
 * @throws Error if a required package is not installed
 */
export function resolveWithDependencies(root: string, names: readonly string[]): InstalledPackage[] {
  const found = new Map<string, InstalledPackage>();
  const add = (name: string, from: string, isOptional: boolean): void => {
    const folder = resolvePackageFolder(name, from, root);
    if (folder === undefined) {
      if (isOptional) return;
      throw new Error(`package ${name}, which ${relative(root, from) || 'a bundle'} needs, is not installed`);
    }
    if (found.has(folder)) return;
    const { version, dependencies, optionalDependencies, peerDependencies } = readPackage(folder);
    found.set(folder, { name, version, path: relative(root, folder) });
    for (const each of Object.keys(dependencies ?? {}))
      add(each, folder, optionalDependencies?.[each] !== undefined);
    for (const each of Object.keys({ ...optionalDependencies, ...peerDependencies })) add(each, folder, true);
  };
  for (const name of names) add(name, root, false);
  return [...found.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** @throws Error if shipped code imports a package that package.json does not list in `dependencies` */
export function requireDependencies(root: string, specifiers: readonly string[], importer: string): void {
  const { dependencies = {} } = readPackage(root);
  const missing = specifiers.map(packageNameOf).filter((name) => !(name in dependencies));
  if (missing.length > 0)
    throw new Error(
      `${importer}: imports ${missing.join(', ')}, which package.json does not list in "dependencies"`,
    );
}

/** Returns the package that a file in `node_modules` belongs to. */
export function packageOfFile(root: string, file: string): InstalledPackage {
  const path = relative(root, file).split(sep);
  const at = path.lastIndexOf('node_modules') + 1;
  const name = packageNameOf(path.slice(at).join('/'));
  const folder = [...path.slice(0, at), ...name.split('/')].join('/');
  return { name, version: readPackage(join(root, folder)).version, path: folder };
}

interface Manifest {
  version: string;
  dependencies?: Record<string, string>;
  optionalDependencies?: Record<string, string>;
  peerDependencies?: Record<string, string>;
}

const readPackage = (folder: string): Manifest =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;

function resolvePackageFolder(name: string, from: string, root: string): string | undefined {
  for (let at = from; ; at = dirname(at)) {
    const folder = join(at, 'node_modules', name);
    if (existsSync(join(folder, 'package.json'))) return folder;
    if (at === root || dirname(at) === at) return undefined;
  }
}

/** Copies the licenses of packages, and the files that they need at runtime on a platform, into a directory. */
export async function copyPackages(
  packages: readonly InstalledPackage[],
  { root, to, platform }: { root: string; to: string; platform: Platform },
): Promise<void> {
  const native = nativeTarget(platform);
  for (const { path } of packages) {
    const from = join(root, path);
    await cp(from, join(to, path), {
      recursive: true,
      filter: (file) => {
        // Nested packages are copied separately.
        if (file !== from && basename(file) === 'node_modules') return false;
        if (LICENSE_FILE.test(basename(file))) return true;
        if (basename(dirname(file)) === 'releases') return basename(file) === native;
        return !NEVER_RUN.some((pattern) => pattern.test(file));
      },
    });
  }
}

/** Returns the name that the SDK's native module uses for a platform. */
const nativeTarget = ({ os, arch }: Platform): string =>
  `${arch === 'x64' ? 'x86_64' : 'aarch64'}-${os === 'linux' ? 'unknown-linux-gnu' : 'apple-darwin'}`;
