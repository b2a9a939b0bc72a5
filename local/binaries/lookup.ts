import { constants } from 'node:fs';
import { access, readdir } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { compareVersions } from '../../api/core/version.js';
import { recipeDigest, buildRecipes, type BuildRecipe } from './build.js';
import { cacheDir } from '../data/paths.js';
import { parseVersion, programVersion } from './program-version.js';
import { type CondaPackage, condaPackages, oldestAccepted, versions } from './versions.js';

/** The binaries that the local environment needs. */
export const programNames = [
  'etcd',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kubectl',
  'kwok',
  'temporal',
] as const;

/** A binary that only tests, scripts, Terraform runs and `drover up --placement` use. */
export type ToolName = 'helm' | 'promtool' | 'rclone' | 'tofu';

/** The name of a required binary or of a tool. */
export type ProgramName = (typeof programNames)[number] | ToolName;

/** The oldest acceptable version of each binary: the version that wrote the data that it will open. */
export type MinimumVersions = Partial<Record<ProgramName, string>>;

export interface FoundProgram {
  path: string;
  version: string;
  source: 'path' | 'cache';
}

/** The result of searching for binaries without installing any. */
export interface LookupResult {
  found: Partial<Record<ProgramName, FoundProgram>>;
  /** Binaries on the PATH that cannot be used, and why. */
  rejected: { name: ProgramName; path: string; reason: string }[];
}

/** The arguments that print the version, for binaries that do not support `--version`. */
const VERSION_ARGUMENTS: Partial<Record<ProgramName, string[]>> = {
  kubectl: ['version', '--client'],
  helm: ['version', '--short'],
  rclone: ['version'],
};

/** Returns the recipes that build a binary, fastest first. The Kubernetes recipe also contains etcd. */
export function recipesOf(name: ProgramName): [BuildRecipe['name'], ...BuildRecipe['name'][]] {
  if (name === 'etcd') return ['etcd', 'kubernetes'];
  if (name === 'tofu') return ['opentofu'];
  return [isKubernetesProgram(name) ? 'kubernetes' : name];
}

/** Whether a binary is part of a Kubernetes release. */
const isKubernetesProgram = (name: ProgramName): name is Extract<ProgramName, `kube${string}`> =>
  name.startsWith('kube');

/** The three binaries that must have the same minor version, as the Kubernetes version skew policy requires. */
const controlPlane: readonly ProgramName[] = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

export function pinnedVersion(name: ProgramName): string {
  return name === 'temporal' ? versions.temporal : builtVersion(name);
}

/** The version of a binary's release for this machine. */
export function releaseVersion(name: ProgramName): string {
  return process.platform === 'darwin' && controlPlane.includes(name)
    ? versions.kubernetesOnMac
    : pinnedVersion(name);
}

/** The version that a binary's Go recipe builds. */
export const builtVersion = (name: ProgramName): string => buildRecipes[recipesOf(name)[0]].version;

/** The conda-forge package that contains a binary, if there is one. */
export function condaPackageOf(name: ProgramName): CondaPackage | undefined {
  return condaPackages.find(({ programs }) => programs.includes(name));
}

/** Whether a version of a binary is at least the minimum that the caller set for it. */
export function meetsMinimum(name: ProgramName, version: string, atLeast: MinimumVersions): boolean {
  const minimum = atLeast[name];
  return minimum === undefined || compareVersions(version, parseVersion(minimum)!) >= 0;
}

/** The oldest version of a binary that is accepted from the PATH. */
export function oldestVersion(name: ProgramName): string {
  return name.startsWith('kube-')
    ? oldestAccepted.kubernetes
    : oldestAccepted[name as keyof typeof oldestAccepted];
}

/**
 * Returns why a binary on the PATH cannot be used, or undefined if it can. It is rejected if it is too old or, for
 * Temporal, has a different major version.
 */
export function findVersionProblem(name: ProgramName, version: string | undefined): string | undefined {
  if (version === undefined) return 'it does not report its version';
  const oldest = oldestVersion(name);
  if (compareVersions(version, oldest) < 0) return `version ${version} is older than ${oldest}`;
  const [major] = oldest.split('.');
  return name === 'temporal' && !version.startsWith(`${major}.`)
    ? `version ${version}: only ${major}.x is known to work`
    : undefined;
}

/** The cache directory of a downloaded binary. */
export function downloadFolder(name: ProgramName, env: NodeJS.ProcessEnv = process.env): string {
  return join(cacheDir(env), `${name}-${releaseVersion(name)}`);
}

/** The cache directory of a binary built from a Go module. Its name contains the module's digest. */
export async function buildFolder(
  name: BuildRecipe['name'],
  env: NodeJS.ProcessEnv = process.env,
): Promise<string> {
  const recipe = buildRecipes[name];
  return join(cacheDir(env), `${name}-${recipe.version}-${await recipeDigest(recipe)}`);
}

/** The cache directory of the binaries from a conda-forge package. */
export function condaFolder({ name, version }: CondaPackage, env: NodeJS.ProcessEnv = process.env): string {
  return join(cacheDir(env), `conda-${name}-${version}`);
}

/** Runs a binary to read its version. Returns undefined if it does not run or prints no version. */
export function readProgramVersion(name: ProgramName, path: string): Promise<string | undefined> {
  return programVersion(path, VERSION_ARGUMENTS[name]);
}

/**
 * Searches for binaries on the PATH, then in the cache, without installing anything. The three control plane binaries
 * always come from the same place and have the same minor version.
 */
export async function lookupPrograms(
  names: readonly ProgramName[],
  env: NodeJS.ProcessEnv = process.env,
  atLeast: MinimumVersions = {},
): Promise<LookupResult> {
  const result = await lookupOnPath(names, env, atLeast);
  rejectPartialControlPlane(names, result);
  const missing = names.filter((name) => result.found[name] === undefined);
  const groups = [
    missing.filter((name) => controlPlane.includes(name)),
    ...missing.filter((name) => !controlPlane.includes(name)).map((name) => [name]),
  ];
  for (const group of groups) Object.assign(result.found, await lookupInCache(group, env, atLeast));
  return result;
}

async function lookupOnPath(
  names: readonly ProgramName[],
  env: NodeJS.ProcessEnv,
  atLeast: MinimumVersions,
): Promise<LookupResult> {
  const result: LookupResult = { found: {}, rejected: [] };
  const candidates = await Promise.all(
    names.map(async (name) => {
      const path = await findOnPath(name, env);
      return path === undefined ? [] : [{ name, path, parsed: await readProgramVersion(name, path) }];
    }),
  );
  for (const { name, path, parsed } of candidates.flat()) {
    const version = parsed ?? '';
    const reason =
      findVersionProblem(name, parsed) ??
      (meetsMinimum(name, version, atLeast)
        ? undefined
        : `version ${version} is older than ${atLeast[name]}, which wrote this data directory`);
    if (reason === undefined) result.found[name] = { path, version, source: 'path' };
    else result.rejected.push({ name, path, reason });
  }
  return result;
}

/** Finds all binaries of a group in the same version, or none of them. */
async function lookupInCache(
  group: readonly ProgramName[],
  env: NodeJS.ProcessEnv,
  atLeast: MinimumVersions,
): Promise<LookupResult['found']> {
  const copies = (await Promise.all(group.map((name) => cachedCopies(name, env))))
    .flat()
    .filter(({ name, version }) => meetsMinimum(name, version, atLeast));
  // A data directory stays on the version that wrote it while that version is available.
  const candidates = [
    ...group.flatMap((name) => atLeast[name] ?? []),
    ...copies.map(({ version }) => version),
  ];
  for (const version of candidates) {
    const chosen = group.flatMap(
      (name) => copies.find((copy) => copy.name === name && copy.version === version) ?? [],
    );
    if (chosen.length === group.length)
      return Object.fromEntries(chosen.map(({ name, path }) => [name, { path, version, source: 'cache' }]));
  }
  return {};
}

/** Returns the cached copies of a binary, newest first. */
export async function cachedCopies(
  name: ProgramName,
  env: NodeJS.ProcessEnv,
): Promise<{ name: ProgramName; path: string; version: string }[]> {
  const built = await Promise.all(
    recipesOf(name).map(async (recipe) => ({
      folder: await buildFolder(recipe, env),
      version: builtVersion(name),
    })),
  );
  const conda = condaPackageOf(name);
  const copies = [
    { folder: downloadFolder(name, env), version: releaseVersion(name) },
    ...built,
    ...(conda === undefined ? [] : [{ folder: condaFolder(conda, env), version: conda.version }]),
  ].map(({ folder, version }) => ({ name, path: join(folder, name), version }));
  const present = await Promise.all(copies.map(({ path }) => isExecutable(path)));
  return copies.filter((_, index) => present[index]).sort((a, b) => compareVersions(b.version, a.version));
}

/** Finds a usable kwok that another release of Drover downloaded or built. kwok stores no data, so any will do. */
export async function findOtherCachedKwok(env: NodeJS.ProcessEnv): Promise<FoundProgram | undefined> {
  for (const folder of await readdir(cacheDir(env))) {
    if (!/^kwok-\d+\.\d+\.\d+(-[0-9a-f]{8})?$/.test(folder)) continue;
    const path = join(cacheDir(env), folder, 'kwok');
    const version = await readProgramVersion('kwok', path);
    if (version !== undefined && findVersionProblem('kwok', version) === undefined)
      return { path, version, source: 'cache' };
  }
  return undefined;
}

function rejectPartialControlPlane(names: readonly ProgramName[], result: LookupResult): void {
  const wanted = controlPlane.filter((name) => names.includes(name));
  const found = wanted.flatMap((name) => result.found[name] ?? []);
  const minors = new Set(found.map((program) => program.version.split('.').slice(0, 2).join('.')));
  if (found.length === wanted.length && minors.size <= 1) return;
  const reason = `${wanted.join(', ')} must all be on the PATH with the same minor version`;
  for (const name of wanted) {
    const program = result.found[name];
    if (program !== undefined) result.rejected.push({ name, path: program.path, reason });
    delete result.found[name];
  }
}

/** Returns the first executable with this name on the PATH. */
export async function findOnPath(name: string, env: NodeJS.ProcessEnv): Promise<string | undefined> {
  for (const folder of (env['PATH'] ?? '').split(delimiter)) {
    if (folder === '') continue;
    const path = join(folder, name);
    if (await isExecutable(path)) return path;
  }
  return undefined;
}

export async function isExecutable(path: string): Promise<boolean> {
  return access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
}
