import { isGrpcServiceError } from '@temporalio/client';
import { NativeConnection } from '@temporalio/worker';
import { errorMessage } from '../../api/core/errors.js';
import { readTemporalConfig } from './config.js';
import type { TemporalConfig } from './config.js';
import { explainNamespaceError } from './namespace.js';
import { explainTemporalUnreachable } from './unreachable.js';

/**
 * Connects using the standard TEMPORAL_* variables or profile, and checks that the namespace exists. The client and the
 * worker share the connection.
 *
 * @throws Error with a one-sentence message that gives the cause and the fix
 */
export async function connectToTemporal(): Promise<TemporalConfig & { connection: NativeConnection }> {
  const config = readTemporalConfig();
  const { address, connectionOptions, namespace } = config;
  let connection: NativeConnection;
  try {
    connection = await NativeConnection.connect(connectionOptions);
  } catch (error) {
    const why = (await explainTemporalUnreachable(config)) ?? messageOf(error);
    throw new Error(`Temporal at ${address} cannot be reached: ${why}`, { cause: error });
  }
  try {
    await connection.workflowService.describeNamespace({ namespace });
  } catch (error) {
    const why = explainNamespaceError(error, { address, namespace });
    if (why === undefined) return { ...config, connection };
    await connection.close();
    throw new Error(why, { cause: error });
  }
  return { ...config, connection };
}

function messageOf(error: unknown): string {
  if (isGrpcServiceError(error)) return error.details;
  return errorMessage(error);
}
