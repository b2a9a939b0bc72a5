/** Creates drift check runs (T13.2). */
import type { Refusal } from '../../../api/core/refusal.js';
import type { SlotView } from '../../../api/terraform/run-pin.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { CreatedRun } from '../../../workflows/terraform/contract/bridge.js';
import { refOf } from '../../core/object-ref.js';
import { listUnfinishedRuns } from '../kinds/workspace-sync.js';
import type { IacServer } from '../server.js';
import type { CachedRun, IacDeps } from '../types.js';
import { createStampedTfRun, SYSTEM_REQUESTER, appendNameSuffix, toSkippedRun } from './create-run.js';
import { toRefusedResult } from './pin.js';

/** Creates a drift check, or records in the workspace's status why it was skipped. */
export async function createDriftRun(
  deps: IacDeps,
  server: IacServer,
  { workspace, at }: { workspace: Workspace; at: string },
): Promise<CreatedRun> {
  const { namespace = '', name, uid = '' } = workspace.metadata;
  const time = Date.parse(at);
  if (Number.isNaN(time))
    return toRefusedResult({ reason: 'BadRequest', message: `${at} is not a valid timestamp` });
  const moment = new Date(time).toISOString();
  const suffix = `-drift-${moment.replaceAll(/\D/g, '').slice(0, 12)}`;
  const runs = deps.runIndex.of(namespace, name);
  const exists = runs.some((run) => run.metadata.name === appendNameSuffix(name, suffix));
  const skipReason = exists
    ? undefined
    : findDriftSkipReason(workspace, {
        slot: await server.slot(uid),
        live: listUnfinishedRuns(deps.runIndex, workspace),
      });
  if (skipReason !== undefined) {
    await recordSkippedCheck(deps, workspace, skipReason);
    return toSkippedRun(skipReason);
  }
  return createStampedTfRun(deps, {
    namespace,
    name: appendNameSuffix(name, suffix),
    spec: { workspaceRef: { name }, type: 'drift_check', description: `drift check for ${moment}` },
    origin: { kind: 'drift', at: moment },
    requester: SYSTEM_REQUESTER,
  });
}

/** Returns the reason to skip a drift check, if any. Pure. */
export function findDriftSkipReason(
  { metadata, spec }: Workspace,
  { slot, live }: { slot: SlotView; live: readonly CachedRun[] },
): Refusal | undefined {
  if (metadata.deletionTimestamp !== undefined)
    return { reason: 'WorkspaceDeleted', message: 'the workspace is being deleted' };
  if (slot.state === undefined) return { reason: 'NeverApplied', message: 'nothing has been applied yet' };
  if (spec.locked === true) return { reason: 'Locked', message: 'the workspace is locked' };
  const [run] = live;
  return run && { reason: 'RunLive', message: `run "${run.metadata.name}" has not finished` };
}

async function recordSkippedCheck(deps: IacDeps, workspace: Workspace, { message }: Refusal): Promise<void> {
  await deps.writer.status(deps.caches.workspaces, refOf(workspace), ({ status }) => {
    const { hasDrift = false, ...drift } = status?.drift ?? {};
    return {
      ...status,
      drift: { ...drift, hasDrift, checkStatus: 'skipped' as const, errorMessage: message },
    };
  });
}
