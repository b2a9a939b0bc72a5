/** Opens a cluster other than Drover's, which a flag names by its kubeconfig context. */
import type { KubeConfig } from '@kubernetes/client-node';
import { errorMessage } from '../../../api/core/errors.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { CliError } from './cli-error.js';
import { chooseKubeconfig, loadKubeconfig, NoClusterError } from './cluster.js';
import type { CommandContext } from './context.js';

export interface NamedContext {
  context: string;
  config: KubeConfig;
  kube: KubeClient;
}

const ANSWER_MS = 15_000;

/**
 * The context may be in the kubeconfig of Drover's cluster, or in the one that kubectl uses.
 *
 * @throws CliError if the context does not exist, or its cluster does not answer
 */
export async function openNamedContext(
  command: CommandContext,
  flag: string,
  context: string,
): Promise<NamedContext> {
  const config = await loadContext(command, context);
  const kube = createKubeClient(config);
  try {
    await kube.raw({ method: 'GET', path: '/version', timeoutMs: ANSWER_MS });
  } catch (error) {
    if (!(error instanceof KubeError && error.code === 403))
      throw new CliError(`${flag} is "${context}", but that cluster cannot be used: ${errorMessage(error)}`, {
        hints: ['check its address and your credentials; nothing was changed'],
        cause: error,
      });
  }
  return { context, config, kube };
}

async function loadContext({ options, environment }: CommandContext, context: string): Promise<KubeConfig> {
  const user = { kind: 'user' } as const;
  const selected = await chooseKubeconfig(options, environment).catch((error: unknown) => {
    if (error instanceof NoClusterError) return user;
    throw error;
  });
  return loadKubeconfig(selected, context, environment.env).catch((first: unknown) =>
    loadKubeconfig(user, context, environment.env).catch((second: unknown) => {
      const error = selected.kind === 'embedded' && environment.env['KUBECONFIG'] ? second : first;
      if (!(error instanceof CliError)) throw error;
      throw new CliError(error.message, {
        hints: [...error.hints, 'if the context is in another file, set KUBECONFIG=FILE for this command'],
        cause: error,
      });
    }),
  );
}
