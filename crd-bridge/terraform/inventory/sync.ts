/**
 * Drives the delivery of a workspace's inventories (T31.4). The outbox on the server is the only state, so deliveries
 * resume after the bridge restarts, and after a workflow is terminated or lost.
 */
import { errorMessage } from '../../../api/core/errors.js';
import type { Refusal } from '../../../api/core/refusal.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import {
  INVENTORY_WORKFLOW,
  inventoryWorkflowId,
  type TfInventoryInput,
} from '../../../workflows/terraform/contract/inventory.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import type { WorkspaceSyncer } from '../kinds/workspace-sync.js';
import type { IacServer } from '../server.js';
import type { IacDeps } from '../types.js';
import { withInventoryStatus } from './status.js';
import { resolveInventoryTarget } from './target.js';

/** The server does not report deliveries, so the bridge polls while any are outstanding. */
const DELIVERING_POLL_MS = 1000;
const BLOCKED_POLL_MS = 5000;

/** Extends a syncer with inventories. A workspace that has never used them causes no request. */
export function withInventorySync(deps: IacDeps, syncer: WorkspaceSyncer): WorkspaceSyncer {
  /** The UIDs of workspaces that may have inventories to deliver. */
  const undelivered = new Set<string>();
  return {
    async sync(workspace) {
      // This order matters: a run that the syncer has found finished has already recorded its inventory.
      const delayMs = await syncer.sync(workspace);
      const { metadata, spec, status } = workspace;
      const { uid = '' } = metadata;
      if (deps.server === undefined || (spec.inventory ?? status?.inventory) === undefined) return delayMs;
      undelivered.add(uid);
      const { pending, pollMs } = await syncInventory(deps, deps.server, workspace).catch(
        (error: unknown) => {
          deps.log.warn({ workspace: keyOf(workspace), err: error }, 'cannot sync the inventory; retrying');
          return { pending: undefined, pollMs: BLOCKED_POLL_MS };
        },
      );
      if (pending === 0) undelivered.delete(uid);
      return pollMs === undefined ? delayMs : Math.min(pollMs, delayMs ?? pollMs);
    },
    // The inventory of a destroy run must arrive even if the workspace is deleted right after it.
    isBlocked: (workspace) =>
      syncer.isBlocked(workspace) ||
      (workspace.spec.inventory?.target !== undefined && undelivered.has(workspace.metadata.uid ?? '')),
    forget(uid) {
      undelivered.delete(uid);
      syncer.forget(uid);
    },
  };
}

async function syncInventory(
  deps: IacDeps,
  server: IacServer,
  workspace: Workspace,
): Promise<{ pending: number; pollMs?: number }> {
  const { caches, settings, writer } = deps;
  const { inventory } = workspace.spec;
  const target = resolveInventoryTarget(workspace, {
    targets: caches.targets.list(),
    globalNamespace: settings.globalNamespace,
  });
  const outbox = await server.configureInventory(workspace.metadata.uid ?? '', {
    attributes: inventory?.attributes ?? [],
    ...(!('reason' in target) && { target }),
  });
  const { pending, next } = outbox;
  const blocker = 'reason' in target ? target : next && (await ensureDelivery(deps, workspace, next));
  const now = deps.now().toISOString();
  await writer.status(caches.workspaces, refOf(workspace), ({ status }) =>
    withInventoryStatus({ ...workspace, status }, { outbox, blocker, now }),
  );
  if (inventory?.target === undefined || (next === undefined && blocker === undefined)) return { pending };
  return { pending, pollMs: (blocker ?? next?.failure) === undefined ? DELIVERING_POLL_MS : BLOCKED_POLL_MS };
}

/** How long a first attempt may be outstanding before status points to the workers. It exceeds the default timeout. */
const NO_ATTEMPT_MS = 60_000;

/** Starts the workflow for an inventory unless it is running. @returns why it makes no attempts, if that is so */
async function ensureDelivery(
  { cluster, workflows, now }: IacDeps,
  workspace: Workspace,
  { sequence, failure }: { sequence: number; failure?: string },
): Promise<Refusal | undefined> {
  const { namespace = '', name, uid = '' } = workspace.metadata;
  const object = { namespace, name, uid };
  const stalled = (message: string): Refusal => ({ reason: 'DeliveryStalled', message });
  try {
    for (let n = 1; ; n += 1) {
      const workflowId = inventoryWorkflowId(cluster, object, { sequence, n });
      const found = await workflows.describe(workflowId);
      if (found === undefined) {
        const input: TfInventoryInput = { cluster, workspace: uid, sequence };
        const taskQueue = taskQueues(cluster).worker;
        await workflows.start({ type: INVENTORY_WORKFLOW, workflowId, taskQueue, input, memo: object });
        return undefined;
      }
      if (found.state !== 'Running') continue;
      if (failure !== undefined) return undefined;
      const isLate = now().getTime() - found.startTime.getTime() > NO_ATTEMPT_MS;
      const cause =
        found.stallCause ?? found.failingActivity ?? 'no attempt has ended yet; check the workers';
      return isLate ? stalled(cause) : undefined;
    }
  } catch (error) {
    return stalled(`cannot reach Temporal: ${errorMessage(error)}`);
  }
}
