/** The engine's environment is built explicitly, not inherited from the host (T5.4). */
import { readFile, writeFile } from 'node:fs/promises';
import type { EngineOptions } from '../../../api/terraform/engine/options.js';
import type { Variable } from '../../../api/terraform/operation/terms.js';
import type { RunnerOrder } from '../../../api/terraform/operation/runner-order.js';
import { type FolderPaths } from '../../../shared/terraform/operation/folder.js';
import { PRIVATE_FILE, createPrivateFolder } from '../../../runtime/terraform/durable-files.js';

/** The runner's environment variables that the engine inherits if they are set. */
const INHERITED_VARIABLES = ['LANG', 'SSL_CERT_FILE', 'SSL_CERT_DIR'] as const;
const DEFAULT_PATH = '/usr/local/bin:/usr/bin:/bin';

/**
 * Builds the engine's environment from Drover's variables, the variables that the host passes through and the
 * workspace's variables. Names were validated with the workspace, but Drover's variables still take precedence.
 *
 * @param own the runner's environment
 */
export function buildEngineEnvironment(options: {
  paths: FolderPaths;
  passed: readonly string[];
  variables: readonly Variable[];
  own: NodeJS.ProcessEnv;
  engineOptions?: EngineOptions;
}): Record<string, string> {
  const { paths, passed, variables, own } = options;
  const { terraformWorkspace, logLevel } = options.engineOptions ?? {};
  const ours: Record<string, string> = {
    PATH: own.PATH ?? DEFAULT_PATH,
    LANG: 'C.UTF-8',
    ...pick(own, INHERITED_VARIABLES),
    HOME: paths.home,
    TMPDIR: paths.temp,
    TF_IN_AUTOMATION: '1',
    TF_INPUT: '0',
    TF_CLI_CONFIG_FILE: paths.cliConfig,
    CHECKPOINT_DISABLE: '1',
    ...(terraformWorkspace !== undefined && { TF_WORKSPACE: terraformWorkspace }),
    ...(logLevel !== undefined && { TF_LOG: logLevel.toUpperCase() }),
  };
  const names = passed.includes('*')
    ? Object.keys(own).filter((name) => !name.startsWith('DROVER_'))
    : passed;
  const workspace = variables.filter(({ variableType }) => variableType === 'environment');
  return {
    ...pick(own, names),
    ...Object.fromEntries(workspace.map(({ key, value }) => [key, value])),
    ...ours,
  };
}

const pick = (from: NodeJS.ProcessEnv, names: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    names.flatMap((name): [string, string][] => {
      const value = from[name];
      return value === undefined ? [] : [[name, value]];
    }),
  );

/**
 * Creates the paths that the environment refers to: the home directory, the temporary directory and a CLI configuration
 * that disables update checks.
 */
export async function createEngineHome(
  paths: FolderPaths,
  order: Pick<RunnerOrder, 'cliConfigFile'>,
): Promise<void> {
  await Promise.all([createPrivateFolder(paths.home), createPrivateFolder(paths.temp)]);
  const given = order.cliConfigFile === undefined ? '' : await readFile(order.cliConfigFile, 'utf8');
  const own = /^\s*disable_checkpoint\s*=/m.test(given) ? '' : 'disable_checkpoint = true\n';
  await writeFile(paths.cliConfig, own + given, { mode: PRIVATE_FILE });
}
