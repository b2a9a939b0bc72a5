import { existsSync } from 'node:fs';
import type { KubeConfig } from '@kubernetes/client-node';
import { errorMessage } from '../../../api/core/errors.js';
import type { KubeClient } from '../../../kube/client.js';
import { type Endpoints, readEndpoints } from '../../../local/endpoints.js';
import { type DataPaths, dataPaths } from '../../../local/data/paths.js';
import { CliError, usageError } from './cli-error.js';
import { programName } from './program-name.js';
import { hintAtRunningDemo } from './running-demo.js';

/** The flags that select a cluster. */
export interface ClusterChoice {
  dataDir?: string;
  kubeconfig?: string;
  context?: string;
  useCurrentCluster?: boolean;
  namespace?: string;
  /** `HOST:PORT` of Temporal. */
  temporal?: string;
}

/** The cluster that a command operates on. */
export interface ClusterConnection {
  kube: KubeClient;
  context: string;
  namespace: string;
  /** Returns the kubeconfig's bearer token, or undefined if it has another kind of credential. */
  readToken?: () => Promise<string | undefined>;
  /** The data directory in which `up` runs Drover for this cluster, if the flags select one. */
  local: { paths: DataPaths; endpoints: Endpoints } | undefined;
}

/** Whether `up` also runs the control plane, as opposed to running only Drover against the user's cluster. */
export const runsControlPlane = (local: ClusterConnection['local']): boolean =>
  typeof local?.endpoints.pids.apiserver === 'number';

export const DEFAULT_DATA_DIR = '.drover';

/** The parts of the process environment that affect cluster selection. */
export interface ClusterEnvironment {
  env: NodeJS.ProcessEnv;
  /** Whether the CLI was invoked as `kubectl dr`, in which case kubectl's own configuration applies. */
  asKubectlPlugin: boolean;
}

/** The selected kubeconfig, before it is loaded. */
export type KubeconfigSource =
  | { kind: 'file'; file: string }
  | { kind: 'user' }
  | { kind: 'embedded'; paths: DataPaths; endpoints: Endpoints };

/**
 * Selects the cluster from the flags, then from the data directory if it is running, then (as `kubectl dr`) from
 * kubectl's configuration. Otherwise KUBECONFIG alone never selects a cluster, so that a production cluster is not
 * changed by accident.
 *
 * @throws CliError with hints if no cluster is selected.
 */
export async function openCluster(
  choice: ClusterChoice,
  environment: ClusterEnvironment,
): Promise<ClusterConnection> {
  const source = await chooseKubeconfig(choice, environment);
  // Imported lazily because loading these modules takes longer than the rest of a short command.
  const [config, { createKubeClient, readBearerToken }] = await Promise.all([
    loadKubeconfig(source, choice.context, environment.env),
    import('../../../kube/kubeconfig-client.js'),
  ]);
  const context = config.getCurrentContext();
  const kube = createKubeClient(config);
  return {
    kube,
    context,
    readToken: () => readBearerToken(config),
    namespace: choice.namespace ?? config.getContextObject(context)?.namespace ?? 'default',
    local:
      source.kind === 'embedded'
        ? { paths: source.paths, endpoints: source.endpoints }
        : await findDataDirForServer(kube.server, choice),
  };
}

/**
 * After `up --use-current-cluster`, users keep passing that flag and expect the Temporal server and keys of that `up`.
 */
export async function findDataDirForServer(
  server: string,
  choice: ClusterChoice,
): Promise<ClusterConnection['local']> {
  if (choice.useCurrentCluster !== true) return undefined;
  const paths = dataPaths(choice.dataDir ?? DEFAULT_DATA_DIR);
  const endpoints = await readEndpoints(paths.endpoints);
  return endpoints?.kubernetes === server ? { paths, endpoints } : undefined;
}

/**
 * Selects the kubeconfig. See {@link openCluster}.
 *
 * @throws CliError if the flags conflict or no cluster is available.
 */
export async function chooseKubeconfig(
  choice: ClusterChoice,
  environment: ClusterEnvironment,
): Promise<KubeconfigSource> {
  if (choice.kubeconfig !== undefined && choice.useCurrentCluster === true) {
    throw usageError(
      '--kubeconfig and --use-current-cluster are mutually exclusive',
      'specify only one of them',
    );
  }
  if (choice.kubeconfig !== undefined) return { kind: 'file', file: choice.kubeconfig };
  if (choice.useCurrentCluster === true) return { kind: 'user' };
  // As a kubectl plugin, use kubectl's cluster unless a data directory is named explicitly.
  if (environment.asKubectlPlugin && choice.dataDir === undefined) return { kind: 'user' };
  const paths = dataPaths(choice.dataDir ?? DEFAULT_DATA_DIR);
  const endpoints = await readEndpoints(paths.endpoints);
  if (endpoints !== undefined && existsSync(paths.kubeconfig)) {
    // Without --data-dir, --context can only refer to the user's own kubeconfig.
    if (choice.context === undefined || choice.dataDir !== undefined) {
      return { kind: 'embedded', paths, endpoints };
    }
    return { kind: 'user' };
  }
  if (choice.dataDir !== undefined) throw noClusterError(paths.root, environment);
  if (choice.context !== undefined) return { kind: 'user' };
  throw noClusterError(paths.root, environment);
}

/** The flags select no cluster, and no local environment is running. */
export class NoClusterError extends CliError {}

function noClusterError(root: string, environment: ClusterEnvironment): CliError {
  const kubeconfig = environment.env['KUBECONFIG'];
  return new NoClusterError(`no cluster selected: nothing is running in ${root}`, {
    hints: [
      ...hintAtRunningDemo(),
      `start the local environment with "${programName(environment)} up", or select an existing one with --data-dir DIR`,
      'to use your own cluster, pass --kubeconfig FILE, --context NAME or --use-current-cluster',
      ...(kubeconfig ? [`KUBECONFIG=${kubeconfig} is not used unless you pass --use-current-cluster`] : []),
    ],
  });
}

/** @throws CliError if the file or the context does not exist */
export async function loadKubeconfig(
  source: KubeconfigSource,
  context: string | undefined,
  env: NodeJS.ProcessEnv,
): Promise<KubeConfig> {
  const { ContextNotFoundError, loadDefaultKubeConfig, loadKubeConfig } =
    await import('../../../kube/config.js');
  const file =
    source.kind === 'file' ? source.file : source.kind === 'embedded' ? source.paths.kubeconfig : undefined;
  if (file !== undefined && !existsSync(file)) {
    throw new CliError(`kubeconfig file ${file} not found`, {
      hints: ['check the path passed to --kubeconfig'],
    });
  }
  try {
    return file === undefined ? loadDefaultKubeConfig(env, context) : loadKubeConfig({ file, context });
  } catch (error) {
    if (!(error instanceof ContextNotFoundError)) throw new CliError(errorMessage(error), { cause: error });
    const { problem, available } = error;
    throw new CliError(problem, {
      hints: [
        available.length === 0 ? 'it defines no contexts' : `available contexts: ${available.join(', ')}`,
        ...(context === undefined
          ? ['select one with --context NAME or "kubectl config use-context NAME"']
          : []),
      ],
    });
  }
}
