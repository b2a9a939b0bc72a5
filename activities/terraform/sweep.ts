/** Periodically checks all operations on a host, because their watchers may no longer exist (T7.4, T16.2, T16.6). */
import type { Logger } from 'pino';
import type { OperationRecord } from '../../api/terraform/operation/operation.js';
import { operationId, parseOperationId } from '../../api/terraform/operation/terms.js';
import { ServerRefused } from '../../runtime/terraform/server-requests.js';
import type { EngineHost } from './host.js';
import type { IacServer } from './iac-server.js';
import { isOperationFinished } from './operation-update.js';

/**
 * Recovers the data of crashed runners, and removes the directories of finished runs. Until a run finishes, its apply
 * may reuse the directory of its plan. Directories that the server does not know are kept, because they may hold the
 * only copy of a state.
 */
export async function sweepHost({
  server,
  host,
  log,
}: {
  server: IacServer;
  host: EngineHost;
  log: Logger;
}): Promise<void> {
  // Sorting puts an apply before its plans, whose directories wait for it.
  for (const operation of (await host.operations()).toSorted()) {
    try {
      const { record, isRunOver } = await server.operation(operation);
      if (!isOperationFinished(record)) await host.supervise(operation);
      else if (isRunOver === true) await removeFolder(host, operation, record);
    } catch (error) {
      const isUnknown = error instanceof ServerRefused && error.reason === 'UnknownOperation';
      if (!isUnknown) log.warn({ err: error, operation }, 'cannot sweep the directory of an operation');
      else if (parseOperationId(operation)?.kind === 'apply')
        log.warn(
          { operation },
          'the server does not know this apply; check the directories of the apply and its plan for a state, then delete both',
        );
    }
  }
}

async function removeFolder(host: EngineHost, operation: string, record: OperationRecord): Promise<void> {
  const kind = await host.runnerStatus(operation);
  if (kind !== 'free' && kind !== 'dead') return;
  // The run continued without this operation, whose directory may hold a state that was never uploaded (T7.5).
  const isReleased = record.state === 'lost' && record.proof.kind === 'released';
  if (kind === 'dead' && isReleased && (await host.has(operation))) await host.recover(operation);
  const id = parseOperationId(operation);
  if (id?.kind === 'apply') await host.saveLateState(operation, record);
  if (id?.kind === 'plan' && (await hasApplyFolder(host, id.run))) return;
  await host.remove(operation);
}

/** An apply that reuses the directory of its plan writes its state there. */
async function hasApplyFolder(host: EngineHost, run: string): Promise<boolean> {
  return (await host.operations()).includes(operationId(run, { kind: 'apply' }));
}
