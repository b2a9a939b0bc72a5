/** Engines are the binaries that execute a configuration: Terraform and OpenTofu. */
import type { Refusal } from '../core/refusal.js';

export const ENGINE_NAMES = ['terraform', 'opentofu'] as const;
/** One of {@link ENGINE_NAMES}. */
export type EngineName = (typeof ENGINE_NAMES)[number];

/** Identifies the exact binary that ran. */
export interface EngineIdentity {
  name: EngineName;
  version: string;
  /** Hex-encoded SHA-256 of the binary. */
  digest: string;
}

/** An engine on this machine. */
export interface FoundEngine {
  name: EngineName;
  /** As the engine reports it, such as `1.11.4` or `1.12.0-rc1`. */
  version: string;
  path: string;
}

/** Older versions write plan JSON in an unsupported format. */
export const OLDEST_ENGINE = '1.1.0';

/** The first versions with ephemeral variables. Older ones reject any variable when they apply a saved plan. */
const EPHEMERAL_VARIABLES: Record<EngineName, string> = { terraform: '1.10.0-0', opentofu: '1.11.0-0' };

/** Whether an apply needs the variables again, because a plan does not store the ephemeral ones (T5.4). */
export const needsVariablesAtApply = ({ name, version }: Pick<FoundEngine, 'name' | 'version'>): boolean =>
  compareEngineVersions(version, EPHEMERAL_VARIABLES[name]) >= 0;

/**
 * Chooses the engine for a workspace: the exact version, or the newest stable release for `latest`. The first of
 * several equal versions wins.
 *
 * @returns the engine, or an `EngineNotFound` refusal that lists the available engines
 */
export function chooseEngine(
  found: readonly FoundEngine[],
  wanted: { name: EngineName; version: string },
): { engine: FoundEngine } | Refusal {
  const usable = found.filter(
    ({ name, version }) => name === wanted.name && compareEngineVersions(version, OLDEST_ENGINE) >= 0,
  );
  const candidates =
    wanted.version === 'latest'
      ? usable.filter(({ version }) => !version.includes('-'))
      : usable.filter(({ version }) => version === wanted.version);
  const [first, ...others] = candidates;
  if (first === undefined) return { reason: 'EngineNotFound', message: describeMissingEngine(found, wanted) };
  const engine = others.reduce(
    (best, each) => (compareEngineVersions(each.version, best.version) > 0 ? each : best),
    first,
  );
  return { engine };
}

function describeMissingEngine(
  found: readonly FoundEngine[],
  wanted: { name: EngineName; version: string },
): string {
  const what = wanted.version === 'latest' ? wanted.name : `${wanted.name} ${wanted.version}`;
  const available = found.map(({ name, version, path }) => `${name} ${version} (${path})`);
  return (
    `cannot find ${what} (minimum version ${OLDEST_ENGINE}) in DROVER_ENGINES or on the PATH; ` +
    `found: ${available.length === 0 ? 'no engine' : available.join(', ')}`
  );
}

/**
 * Returns a negative number if `a` is older than `b`, zero if they are equal, and a positive number otherwise. A
 * prerelease such as `-rc1` is older than its release.
 */
export function compareEngineVersions(a: string, b: string): number {
  const [coreA, preA] = splitOnce(a);
  const [coreB, preB] = splitOnce(b);
  const numbersA = coreA.split('.').map(Number);
  const numbersB = coreB.split('.').map(Number);
  for (let i = 0; i < 3; i += 1) {
    const difference = (numbersA[i] ?? 0) - (numbersB[i] ?? 0);
    if (difference !== 0) return difference;
  }
  if (preA === undefined || preB === undefined)
    return (preA === undefined ? 1 : 0) - (preB === undefined ? 1 : 0);
  return preA.localeCompare(preB, 'en', { numeric: true });
}

const splitOnce = (version: string): [string, string?] => {
  const at = version.indexOf('-');
  return at < 0 ? [version] : [version.slice(0, at), version.slice(at + 1)];
};
