import type { Client } from '@temporalio/client';
import { errorMessage } from '../../../api/core/errors.js';
import { CliError } from './cli-error.js';
import type { ClusterConnection } from './cluster.js';
import type { CommandContext } from './context.js';
import { clientDataConverter } from './encryption.js';
import type { Runs } from '../../../temporal/runs.js';

/** A command's connection to Temporal. */
export interface TemporalAccess {
  client: Client;
  runs: Runs;
  address: string;
  close(): Promise<void>;
}

/** The Temporal server and namespace of a run. */
export interface TemporalTarget {
  address: string;
  namespace: string;
  /** Whether TLS, API key and headers come from the standard TEMPORAL_* configuration. */
  fromEnvironment: boolean;
}

const CONNECT_TIMEOUT_MS = 3000;
const DEFAULT_NAMESPACE = 'default';

/**
 * Resolves the Temporal server from `--temporal`, then the data directory, then the standard TEMPORAL_* variables.
 * Returns undefined if none is set.
 *
 * @param recorded the Temporal namespace recorded in an object's status
 */
export function resolveTemporalTarget(
  context: Pick<CommandContext, 'options' | 'environment'>,
  cluster: ClusterConnection,
  recorded: string | undefined,
): TemporalTarget | undefined {
  const { env } = context.environment;
  if (context.options.temporal !== undefined) {
    return {
      address: context.options.temporal,
      namespace: recorded ?? env['TEMPORAL_NAMESPACE'] ?? DEFAULT_NAMESPACE,
      fromEnvironment: true,
    };
  }
  if (cluster.local !== undefined) {
    const { temporal, temporalNamespace } = cluster.local.endpoints;
    return { address: temporal, namespace: recorded ?? temporalNamespace, fromEnvironment: false };
  }
  const address = env['TEMPORAL_ADDRESS'];
  if (!address) return undefined;
  return {
    address,
    namespace: recorded ?? env['TEMPORAL_NAMESPACE'] ?? DEFAULT_NAMESPACE,
    fromEnvironment: true,
  };
}

/**
 * Connects to Temporal.
 *
 * @param of.recordedNamespace the namespace recorded in an object's status; defaults to the configured namespace
 * @param of.whose the object's description, for error messages
 * @throws CliError if the address is unknown or the server is unreachable.
 */
export async function openClusterTemporal(
  context: Pick<CommandContext, 'options' | 'environment' | 'terminal'>,
  cluster: ClusterConnection,
  of: { recordedNamespace: string | undefined; whose: string },
): Promise<TemporalAccess> {
  const target = resolveTemporalTarget(context, cluster, of.recordedNamespace);
  if (target === undefined) {
    throw new CliError(`the Temporal address for ${of.whose} is unknown`, {
      hints: ['pass --temporal HOST:PORT, or set TEMPORAL_ADDRESS (and TEMPORAL_NAMESPACE)'],
    });
  }
  // Imported lazily because most commands need only Kubernetes.
  const [
    { Client, Connection },
    { readTemporalConfig },
    { explainTemporalUnreachable },
    { explainNamespaceError },
    { createRuns },
    { configureGrpcProxy },
  ] = await Promise.all([
    import('@temporalio/client'),
    import('../../../runtime/temporal/config.js'),
    import('../../../runtime/temporal/unreachable.js'),
    import('../../../runtime/temporal/namespace.js'),
    import('../../../temporal/runs.js'),
    import('../../../runtime/temporal/address.js'),
  ]);
  const dataConverter = await clientDataConverter(context, () => Promise.resolve(cluster.kube));
  const { address, namespace } = target;
  const standard = target.fromEnvironment ? readTemporalConfig().connectionOptions : {};
  const connection = Connection.lazy({
    ...standard,
    address,
    connectTimeout: CONNECT_TIMEOUT_MS,
    channelArgs: configureGrpcProxy(address),
  });
  const withDeadline = <T>(work: () => Promise<T>): Promise<T> =>
    connection.withDeadline(Date.now() + CONNECT_TIMEOUT_MS, work);
  try {
    await withDeadline(() => connection.ensureConnected());
  } catch (error) {
    await connection.close();
    const why =
      (await explainTemporalUnreachable({ address, connectionOptions: standard }, CONNECT_TIMEOUT_MS)) ??
      errorMessage(error);
    throw new CliError(`cannot reach Temporal at ${address}: ${why}`, {
      hints: ['check the address and that the server is running ("drover status", "drover doctor")'],
      cause: error,
    });
  }
  try {
    await withDeadline(() => connection.workflowService.describeNamespace({ namespace }));
  } catch (error) {
    const problem = explainNamespaceError(error, { address, namespace });
    if (problem !== undefined) {
      await connection.close();
      throw new CliError(problem, { cause: error });
    }
  }
  const client = new Client({ connection, namespace, dataConverter });
  return { client, runs: createRuns(client), address, close: () => connection.close() };
}
