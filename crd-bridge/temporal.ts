import { Client } from '@temporalio/client';
import type { DataConverter } from '@temporalio/common';
import type { NativeConnection } from '@temporalio/worker';
import { SEARCH_ATTRIBUTES } from '../workflows/plan/contract.js';
import { readTemporalIdentity } from '../client/runs/temporal-identity.js';
import type { TemporalIdentity } from '../client/runs/temporal-identity.js';
import { isRefusedByTemporal } from '../runtime/refused-by-temporal.js';
import { connectToTemporal } from '../runtime/temporal/connect.js';
import { traceWorkflowStarts } from '../runtime/tracing/temporal.js';
import type { Tracing } from '../runtime/tracing/tracing.js';
import { traceHeaders } from '../workflows/core/contract-trace.js';
import type { Log } from './core/log.js';
import { isInOtherTemporal } from './core/temporal-identity.js';

/** A connected Temporal namespace. */
export interface TemporalLink {
  connection: NativeConnection;
  client: Client;
  dataConverter: DataConverter;
  namespace: string;
  /** Updated by each health check. */
  namespaceId: string;
  /** Absent if the server does not report it. */
  clusterId?: string;
  /** Whether every search attribute is registered. */
  searchAttributes: boolean;
  /**
   * Checks that the server responds, and updates the IDs if they have changed: a new server may have been installed
   * behind the same address.
   *
   * @throws Error if the server is unreachable or the namespace does not exist
   */
  check(timeoutMs: number): Promise<void>;
  close(): Promise<void>;
}

const KEYWORD = 2;

/**
 * Connects using the standard `TEMPORAL_*` variables or profile. The client and the worker share one connection.
 *
 * @throws Error with a one-sentence message if the configuration is invalid, the server is unreachable, or the
 *   namespace does not exist
 */
export async function connectTemporal(options: {
  log: Log;
  dataConverter: DataConverter;
  tracing: Tracing;
  /** Runs before anything is written to Temporal, and throws to refuse the server. */
  verify?: (client: Client, address: string) => Promise<void>;
}): Promise<TemporalLink> {
  const { log, dataConverter, tracing } = options;
  const { connection, namespace, address } = await connectToTemporal();
  const read = (): ReturnType<typeof readTemporalIdentity> =>
    readTemporalIdentity(connection.workflowService, namespace);
  const client = new Client({
    connection,
    namespace,
    dataConverter,
    ...(tracing.isOn && { interceptors: { workflow: [traceWorkflowStarts(tracing, traceHeaders)] } }),
  });
  await options.verify?.(client, address).catch(async (error: unknown) => {
    await connection.close();
    throw error;
  });
  const link: TemporalLink = {
    connection,
    client,
    dataConverter,
    namespace,
    ...toIds(await read()),
    searchAttributes: await registerAttributes(connection, namespace, log),
    async check(timeoutMs) {
      const found = toIds(await client.withDeadline(Date.now() + timeoutMs, read));
      if (!isInOtherTemporal(link, found)) return;
      log.warn(
        { before: toIds(link), now: found },
        'a different Temporal now responds at the same address; runs started in the previous one are left unchanged',
      );
      delete link.clusterId;
      Object.assign(link, found, {
        searchAttributes: await registerAttributes(connection, namespace, log),
      });
    },
    close: () => connection.close(),
  };
  return link;
}

const toIds = ({
  namespaceId = '',
  clusterId,
}: TemporalIdentity): { namespaceId: string; clusterId?: string } => ({
  namespaceId,
  ...(clusterId !== undefined && { clusterId }),
});

/** Registers missing search attributes. If that fails, runs start without them and can still be found by ID. */
async function registerAttributes(
  connection: NativeConnection,
  namespace: string,
  log: Log,
): Promise<boolean> {
  try {
    const { customAttributes } = await connection.operatorService.listSearchAttributes({ namespace });
    const missing = SEARCH_ATTRIBUTES.filter((name) => customAttributes[name] === undefined);
    if (missing.length === 0) return true;
    await connection.operatorService.addSearchAttributes({
      namespace,
      searchAttributes: Object.fromEntries(missing.map((name) => [name, KEYWORD])),
    });
    log.info({ missing, namespace }, 'registered search attributes');
    return true;
  } catch (error) {
    const refused = isRefusedByTemporal(error);
    log.warn(
      { err: error, attributes: SEARCH_ATTRIBUTES },
      refused
        ? 'not permitted to register search attributes, so runs start without them; an administrator can register them as Keyword'
        : 'could not register search attributes, so runs start without them until the bridge restarts',
    );
    return false;
  }
}
