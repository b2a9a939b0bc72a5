import { isGrpcServiceError } from '@temporalio/client';
import { NativeConnection, type NativeConnectionOptions, Runtime } from '@temporalio/worker';
import { errorMessage } from '../../api/core/errors.js';
import { proxyCredentials } from '../../api/core/proxy.js';
import { findTemporalProxy } from './address.js';
import { readTemporalConfig } from './config.js';
import type { TemporalConfig } from './config.js';
import { explainNamespaceError } from './namespace.js';
import { openRotatingConnection } from './rotating-connection.js';
import { explainTemporalUnreachable } from './unreachable.js';

/**
 * Connects using the standard TEMPORAL_* variables or profile, and checks that the namespace exists. The client and the
 * worker share the connection. Credentials that come from files are read again while it is open.
 *
 * @throws Error with a one-sentence message that gives the cause and the fix
 */
export async function connectToTemporal(): Promise<TemporalConfig & { connection: NativeConnection }> {
  const config = readTemporalConfig();
  const { address, connectionOptions } = config;
  const connect = (options: NativeConnectionOptions): Promise<NativeConnection> =>
    openConnection({ ...config, connectionOptions: options });
  const hasCredentials = Boolean(connectionOptions.tls) || connectionOptions.apiKey !== undefined;
  const connection = hasCredentials
    ? await openRotatingConnection({
        // A changed address would silently move the component to another Temporal.
        readOptions: () => ({ ...readTemporalConfig().connectionOptions, address }),
        connect,
        log: Runtime.instance().logger,
      })
    : await connect(connectionOptions);
  return { ...config, connection };
}

async function openConnection(config: TemporalConfig): Promise<NativeConnection> {
  const { address, connectionOptions, namespace } = config;
  const proxy = findTemporalProxy(address);
  let connection: NativeConnection;
  try {
    connection = await NativeConnection.connect({
      ...connectionOptions,
      ...(proxy !== undefined && {
        proxy: {
          type: 'http-connect',
          targetHost: `${proxy.hostname}:${proxy.port || 80}`,
          basicAuth: proxyCredentials(proxy),
        },
      }),
    });
  } catch (error) {
    const why =
      proxy === undefined
        ? ((await explainTemporalUnreachable(config)) ?? messageOf(error))
        : `${messageOf(error)}; check that proxy ${proxy.host} (HTTPS_PROXY) allows this port, or add the host to NO_PROXY`;
    throw new Error(`Temporal at ${address} cannot be reached: ${why}`, { cause: error });
  }
  try {
    await connection.workflowService.describeNamespace({ namespace });
  } catch (error) {
    const why = explainNamespaceError(error, { address, namespace });
    if (why === undefined) return connection;
    await connection.close();
    throw new Error(why, { cause: error });
  }
  return connection;
}

function messageOf(error: unknown): string {
  if (isGrpcServiceError(error)) return error.details;
  return errorMessage(error);
}
