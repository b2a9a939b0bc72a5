/** The settings of a workspace and a run that change how the engine is invoked (T19). */
import type { EngineLogLevel } from './log-levels.js';
import type { PinnedSpecs } from '../pinned-specs.js';
import type { DestroyGuard } from '../plans/destroy-guard.js';

/** A setting that has its default value is absent. */
export interface EngineOptions {
  /** Replaces the configuration's `backend` or `cloud` block. */
  overrideBackend?: true;
  /** Relative to the working directory, in ascending order of precedence. */
  varFiles?: string[];
  /** The value of `terraform.workspace`. */
  terraformWorkspace?: string;
  parallelism?: number;
  logLevel?: EngineLogLevel;
  /** The plan updates only the state. Unlike a drift check, it can be applied. */
  refreshOnly?: true;
  /** Only for a drift check. */
  driftIgnore?: PinnedSpecs['workspace']['driftIgnore'];
  /** Only for the run of a Terraform action or of its undo (T14.10). */
  destroyGuard?: DestroyGuard;
}

/** Returns undefined if all settings have their defaults. */
export function selectEngineOptions({
  workspace,
  run,
}: Pick<PinnedSpecs, 'workspace' | 'run'>): EngineOptions | undefined {
  const {
    overrideBackend,
    varFiles = [],
    terraformWorkspace = 'default',
    parallelism,
    driftIgnore = [],
  } = workspace;
  const logLevel = run.logLevel ?? workspace.logLevel;
  const options: EngineOptions = {
    ...(overrideBackend === true && { overrideBackend }),
    ...(varFiles.length > 0 && { varFiles }),
    ...(terraformWorkspace !== 'default' && { terraformWorkspace }),
    ...(parallelism !== undefined && { parallelism }),
    ...(logLevel !== undefined && { logLevel }),
    ...(run.refreshOnly === true && { refreshOnly: true }),
    ...(run.type === 'drift_check' && driftIgnore.length > 0 && { driftIgnore }),
  };
  return Object.keys(options).length === 0 ? undefined : options;
}

/** The options that this release implements. A runner reports them when it asks to start. */
export const ENGINE_OPTION_NAMES = Object.keys({
  overrideBackend: true,
  varFiles: true,
  terraformWorkspace: true,
  parallelism: true,
  logLevel: true,
  refreshOnly: true,
  driftIgnore: true,
  destroyGuard: true,
} satisfies Record<keyof EngineOptions, true>);

/**
 * Agents and Job images are upgraded separately. A runner that ignored an option could plan to destroy resources.
 *
 * @returns why the runner must not start, or undefined if it implements all of the options (T19.9)
 */
export function describeUnsupportedOptions(
  options: EngineOptions | undefined,
  implemented: readonly string[] = [],
): string | undefined {
  const missing = Object.keys(options ?? {}).filter((name) => !implemented.includes(name));
  return missing.length === 0
    ? undefined
    : `the runner is from an earlier release and would ignore ${missing.join(', ')}; upgrade the worker, the agent or the image in spec.job.image`;
}
