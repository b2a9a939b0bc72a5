/** Engines are the binaries that execute a configuration: Terraform and OpenTofu. */
import type { Refusal } from '../../core/refusal.js';
import { compareVersions } from '../../core/version.js';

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
  compareVersions(version, EPHEMERAL_VARIABLES[name]) >= 0;

/** Matches a version such as `1.11.4` or `1.12.0-rc1`. */
export const EXACT_VERSION = /^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$/;

/** The versions that a run can use. */
export interface VersionRequest {
  accepts: (version: string) => boolean;
  /** Versions that the engine itself would accept, for when no better one is installed. */
  tolerates?: (version: string) => boolean;
  /** Default: the newest. */
  prefers?: 'oldest';
  /** Comes before the other versions, if it is accepted. */
  proven?: string | undefined;
  /** Set if no other version can be accepted. */
  exact?: string;
  /** Where the configuration asks for it, such as `"1.11.4" in .terraform-version`. */
  sources: string[];
}

export const LATEST_RELEASE: VersionRequest = { accepts: (version) => !version.includes('-'), sources: [] };

export const requestExactVersion = (exact: string): VersionRequest => ({
  accepts: (version) => version === exact,
  exact,
  sources: [],
});

/** @param version a workspace's `terraformVersion` */
export const requestVersion = (version: string): VersionRequest =>
  version === 'latest' ? LATEST_RELEASE : requestExactVersion(version);

/** Picks the best of the candidates. The first of several equal versions wins. */
export function pickVersion<T extends { version: string }>(
  candidates: readonly T[],
  { accepts, tolerates, prefers, proven }: VersionRequest,
): T | undefined {
  const direction = prefers === 'oldest' ? 1 : -1;
  const ranked = candidates
    .filter(({ version }) => compareVersions(version, OLDEST_ENGINE) >= 0)
    .sort((a, b) => direction * compareVersions(a.version, b.version))
    .sort((a, b) => Number(b.version === proven) - Number(a.version === proven));
  return ranked.find(({ version }) => accepts(version)) ?? ranked.find(({ version }) => tolerates?.(version));
}

/**
 * @param passedOver the binaries that could not be used
 * @returns the engine, or an `EngineNotFound` refusal that lists the available engines
 */
export function chooseEngine(
  found: readonly FoundEngine[],
  name: EngineName,
  request: VersionRequest,
  passedOver: readonly { path: string; reason: string }[] = [],
): { engine: FoundEngine } | Refusal {
  const named = found.filter((each) => each.name === name);
  const engine = pickVersion(named, request);
  if (engine !== undefined) return { engine };
  const available = found.map((each) => `${each.name} ${each.version} (${each.path})`).join(', ');
  const unusable = passedOver.map(({ path, reason }) => `; cannot use ${path}: ${reason}`).join('');
  return {
    reason: 'EngineNotFound',
    message:
      `cannot find ${describeVersionRequest(name, request)} (minimum version ${OLDEST_ENGINE}) in DROVER_ENGINES or on the PATH; ` +
      `found: ${available || 'no engine'}${unusable}; install it, enable --iac-engine-downloads, or change ${describeVersionOrigin(request)}`,
  };
}

/** Names what a user edits to request another version. */
export const describeVersionOrigin = ({ sources }: VersionRequest): string =>
  sources.length > 0 ? 'that requirement in the configuration' : 'spec.terraformVersion';

export function describeVersionRequest(name: EngineName, { exact, sources }: VersionRequest): string {
  if (sources.length > 0) return `a version of ${name} that satisfies ${sources.join(' and ')}`;
  return exact === undefined ? name : `${name} ${exact}`;
}
