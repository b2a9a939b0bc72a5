import { Client } from '@temporalio/client';
import type { DataConverter } from '@temporalio/common';
import type { NativeConnection } from '@temporalio/worker';
import { readTemporalIdentity } from '../temporal/temporal-identity.js';
import type { TemporalIdentity } from '../temporal/temporal-identity.js';
import { connectToTemporal } from '../runtime/temporal/connect.js';
import { traceWorkflowStarts } from '../runtime/tracing/temporal.js';
import type { Tracing } from '../runtime/tracing/tracing.js';
import { traceHeaders } from '../workflows/core/contract-trace.js';
import type { Log } from './core/log.js';
import { isInOtherTemporal } from './core/temporal-identity.js';
import { canQuerySearchAttributes, registerSearchAttributes } from './search-attributes.js';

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

const CHECK_INTERVAL_MS = 10_000;

/**
 * Checks the link periodically, and logs when an outage begins and ends. An outage does not make the process unready:
 * that would remove the admission webhook's endpoints, and block every change to the resources.
 */
export function monitorTemporal(
  link: TemporalLink,
  log: Log,
  onCheck?: (isReachable: boolean) => void,
): NodeJS.Timeout {
  let wasReachable = true;
  const report = (isReachable: boolean, error?: unknown): void => {
    onCheck?.(isReachable);
    if (isReachable && !wasReachable) log.info({}, 'Temporal is reachable again');
    if (!isReachable && wasReachable)
      log.warn({ err: error }, 'Temporal is unreachable; runs wait until it is back');
    wasReachable = isReachable;
  };
  return setInterval(() => {
    link.check(CHECK_INTERVAL_MS / 2).then(
      () => report(true),
      (error: unknown) => report(false, error),
    );
  }, CHECK_INTERVAL_MS);
}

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
    searchAttributes: await registerSearchAttributes(connection, namespace, log),
    async check(timeoutMs) {
      const deadline = Date.now() + timeoutMs;
      const found = toIds(await client.withDeadline(deadline, read));
      if (!isInOtherTemporal(link, found)) {
        // The cluster ID changes when a replicated namespace fails over.
        Object.assign(link, found);
        link.searchAttributes ||= await client.withDeadline(deadline, () =>
          canQuerySearchAttributes(connection, namespace),
        );
        return;
      }
      log.warn(
        { before: toIds(link), now: found },
        'a different Temporal now responds at the same address; runs started in the previous one are left unchanged',
      );
      delete link.clusterId;
      Object.assign(link, found, {
        searchAttributes: await registerSearchAttributes(connection, namespace, log),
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
