import { isObject } from '../api/core/json.js';
import { KubeConfig } from './client-node.js';
import {
  findDefaultKubeconfigFiles,
  type KubeconfigDocument,
  readKubeconfigFiles,
} from './kubeconfig-files.js';

/** Thrown if a kubeconfig does not have the requested context, or has no current one. */
export class ContextNotFoundError extends Error {
  override readonly name = 'ContextNotFoundError';
  /** The problem, without the list of available contexts. */
  readonly problem: string;
  readonly available: readonly string[];

  constructor(problem: string, available: readonly string[]) {
    super(`${problem}; available contexts: ${available.join(', ') || 'none'}`);
    this.problem = problem;
    this.available = available;
  }
}

/**
 * Loads the credentials for one cluster from the given kubeconfig file, or else from the pod's service account.
 * KUBECONFIG is deliberately ignored, so that a component acts only on the cluster that it was configured for.
 *
 * @throws Error that describes what is missing.
 */
export function loadKubeConfig({ file, context }: { file?: string; context?: string }): KubeConfig {
  if (file !== undefined) return selectContext(readKubeconfigFiles([file]), `kubeconfig "${file}"`, context);
  if (process.env.KUBERNETES_SERVICE_HOST === undefined) {
    throw new Error(
      'no cluster configured: not running in a pod, and DROVER_KUBECONFIG is not set; set it to a kubeconfig file',
    );
  }
  const config = new KubeConfig();
  config.loadFromCluster();
  return config;
}

/**
 * Loads the credentials that kubectl would use: KUBECONFIG or ~/.kube/config, or else the pod's service account.
 *
 * @throws Error that describes what is missing.
 */
export function loadDefaultKubeConfig(env: NodeJS.ProcessEnv, context?: string): KubeConfig {
  const files = findDefaultKubeconfigFiles(env);
  if (files.length === 0 && context === undefined && env['KUBERNETES_SERVICE_HOST'])
    return loadKubeConfig({});
  const source = env['KUBECONFIG'] ? `KUBECONFIG (${env['KUBECONFIG']})` : '~/.kube/config';
  return selectContext(readKubeconfigFiles(files), source, context);
}

/** Loads one context. Like kubectl, this ignores problems in the entries of other contexts. */
function selectContext(document: KubeconfigDocument, source: string, requested?: string): KubeConfig {
  const name = requested ?? document['current-context'];
  const selected = document.contexts.find((entry) => entry.name === name);
  if (selected === undefined) {
    throw new ContextNotFoundError(
      `${source} has no ${name === '' ? 'current context' : `context "${name}"`}`,
      document.contexts.map((entry) => entry.name),
    );
  }
  const { cluster: clusterName = '', user: userName } = selected.context as Record<
    string,
    string | undefined
  >;
  const cluster = document.clusters.find((entry) => entry.name === clusterName);
  if (!cluster?.cluster['server'])
    throw new Error(`context "${name}" in ${source} uses cluster "${clusterName}", which has no server`);
  const users = document.users.filter((entry) => entry.name === userName);
  const config = new KubeConfig();
  config.loadFromString(
    JSON.stringify({
      'current-context': name,
      contexts: [selected],
      clusters: [cluster],
      users: users.map((entry) => ({ ...entry, user: translateUser(entry.user, cluster.cluster) })),
    }),
  );
  return config;
}

/** The library drops `tokenFile` and cluster extensions, so both move to fields that it keeps. */
function translateUser(user: Record<string, unknown>, cluster: Record<string, unknown>): object {
  const { 'token-file': libraryTokenFile, tokenFile = libraryTokenFile, exec, ...rest } = user;
  const extensions: unknown[] = Array.isArray(cluster['extensions']) ? cluster['extensions'] : [];
  const execExtension = extensions
    .filter(isObject)
    .find(({ name }) => name === 'client.authentication.k8s.io/exec');
  return {
    ...rest,
    ...(Boolean(tokenFile) && { 'auth-provider': { name: 'tokenFile', config: { tokenFile } } }),
    ...(isObject(exec) && { exec: { ...exec, clusterConfig: execExtension?.['extension'] } }),
  };
}
