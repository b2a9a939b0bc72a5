/** Looks through all operations of a host from time to time: whoever watches them may be gone (T7.4, T16.2, T16.6). */
import type { Logger } from 'pino';
import type { OperationRecord } from '../../api/terraform/operation.js';
import { ServerRefused } from '../../components/terraform/shared/server-requests.js';
import type { Host } from './host.js';
import type { IacServer } from './iac-server.js';
import { isOver } from './operation-news.js';

/**
 * Brings home what dead runners have left, and removes the folders of runs that are over: until then an apply may go on in
 * the folder of its plan. What the server does not know stays: it may be the only copy of a state.
 */
export async function sweepHost({
  server,
  host,
  log,
}: {
  server: IacServer;
  host: Host;
  log: Logger;
}): Promise<void> {
  for (const operation of await host.operations()) {
    try {
      const { record, isRunOver } = await server.operation(operation);
      if (!isOver(record)) await host.lookAfter(operation);
      else if (isRunOver === true) await removeFolder(host, operation, record);
    } catch (error) {
      const isUnknown = error instanceof ServerRefused && error.reason === 'UnknownOperation';
      if (!isUnknown) log.warn({ err: error, operation }, 'the folder of an operation is not looked through');
    }
  }
}

async function removeFolder(host: Host, operation: string, record: OperationRecord): Promise<void> {
  const kind = await host.look(operation);
  if (kind !== 'free' && kind !== 'dead') return;
  // Its run went on without it, and it may have a state that nobody has seen (T7.5).
  if (kind === 'dead' && record.state === 'lost' && record.proof.kind === 'released')
    await host.bringHome(operation);
  await host.remove(operation);
}
