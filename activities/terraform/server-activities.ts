/**
 * Activities that only call the server: to acquire and release the workspace slot, which the server controls (T3.3,
 * T3.4), and to watch or revoke operations.
 */
import type { SlotView } from '../../api/terraform/run-pin.js';
import { ServerRefused } from '../../runtime/terraform/server-requests.js';
import type { GrantAnswer, TfMainActivities } from '../../workflows/terraform/contract/activities.js';
import type { IacServer } from './iac-server.js';
import { awaitServerResponse } from './refusals.js';
import { assertOperationOfRun, watchOperation, type OperationPoller } from './watch.js';

/** Another run may take or release the slot between the read and the grant. */
const MAX_GRANT_ATTEMPTS = 5;
const SLOT_CHANGED_REASONS: ReadonlySet<string> = new Set(['OtherTurn', 'Locked', 'NotHolder']);

const NO_POLL: OperationPoller = () => Promise.resolve();
const byId = (hostId: string): string => hostId;

export function createServerActivities(
  server: IacServer,
): Pick<TfMainActivities, 'tfGrant' | 'tfRelease' | 'tfRevoke' | 'tfWatchRecord'> {
  return {
    tfWatchRecord: (task) => watchOperation(server, task, { poll: NO_POLL, nameOf: byId }),
    async tfGrant({ run }) {
      const { isReconcile } = await awaitServerResponse(server.pin(run));
      let slot = await awaitServerResponse(server.slot(run));
      for (let attempt = 1; ; attempt += 1) {
        if (slot.held?.kind === 'run' && slot.held.holder === run)
          return { kind: 'granted', turn: slot.turn };
        const held = findGrantBlocker(slot, isReconcile);
        if (held !== undefined) return held;
        try {
          return { kind: 'granted', turn: (await server.grant(run, slot.turn)).turn };
        } catch (error) {
          const hasChanged = error instanceof ServerRefused && SLOT_CHANGED_REASONS.has(error.reason);
          if (!hasChanged || attempt === MAX_GRANT_ATTEMPTS)
            return await awaitServerResponse(Promise.reject(error as Error));
        }
        slot = await server.slot(run);
      }
    },
    async tfRelease({ run, turn }) {
      const { held } = await awaitServerResponse(server.release(run, turn));
      return { kind: held?.kind === 'recovery' ? 'recovery' : 'free' };
    },
    async tfRevoke({ run, operation, reason }) {
      assertOperationOfRun(run, operation);
      try {
        await server.revoke(operation, reason);
        return { kind: 'revoked' };
      } catch (error) {
        if (!(error instanceof ServerRefused)) throw error;
        if (error.reason === 'Begun') return { kind: 'begun' };
        // The operation was never prepared.
        if (error.reason === 'UnknownOperation') return { kind: 'revoked' };
        throw error;
      }
    },
  };
}

/** Returns the reason why a run must wait, or undefined if the slot is available. */
function findGrantBlocker({ held, locked }: SlotView, isReconcile: boolean): GrantAnswer | undefined {
  if (locked !== undefined) {
    const message = `the workspace has been locked since ${locked.since}: ${locked.reason}`;
    return { kind: 'held', by: 'lock', reason: 'Locked', message };
  }
  switch (held?.kind) {
    case undefined:
      return undefined;
    case 'recovery': {
      if (isReconcile) return undefined;
      const why = held.reason === undefined ? '' : `: ${held.reason}`;
      const message = `the state has been held for the recovery of run ${held.holder} since ${held.since}${why}`;
      return { kind: 'held', by: 'recovery', reason: 'NeedsReconcile', message };
    }
    case 'run': {
      const message = `the state has been held by run ${held.holder} since ${held.since}`;
      return { kind: 'held', by: 'run', reason: 'Queued', message };
    }
    case 'user': {
      const message = `the state has been locked by a user's engine (lock ${held.holder}) since ${held.since}`;
      return { kind: 'held', by: 'user', reason: 'StateLocked', message };
    }
  }
}
