/** Creates drift check runs (T13.2). */
import type { Refusal } from '../../../api/core/refusal.js';
import type { SlotView } from '../../../api/terraform/run-pin.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { CreatedRun } from '../../../workflows/terraform/contract-bridge.js';
import { refOf } from '../../core/object-ref.js';
import { liveRuns } from '../kinds/workspace-look.js';
import type { IacServer } from '../server.js';
import { isEnd } from '../../../api/terraform/run-ends.js';
import { typeOf } from '../status/terms.js';
import type { CachedRun, IacDeps } from '../types.js';
import { createRun, DROVER, nameWith, skipped } from './create-run.js';
import { refused } from './pin.js';

/** Creates a drift check, or records in the workspace's status why it was skipped. */
export async function createDriftRun(
  deps: IacDeps,
  server: IacServer,
  { workspace, at }: { workspace: Workspace; at: string },
): Promise<CreatedRun> {
  const { namespace = '', name, uid = '' } = workspace.metadata;
  const time = Date.parse(at);
  if (Number.isNaN(time)) return refused({ reason: 'BadRequest', message: `${at} is not a valid timestamp` });
  const moment = new Date(time).toISOString();
  const suffix = `-drift-${moment.replaceAll(/\D/g, '').slice(0, 12)}`;
  const runs = deps.runIndex.of(namespace, name);
  const isThere = runs.some((run) => run.metadata.name === nameWith(name, suffix));
  const why = isThere
    ? undefined
    : whyNot(workspace, { slot: await server.slot(uid), runs, live: liveRuns(deps.runIndex, workspace) });
  if (why !== undefined) {
    await show(deps, workspace, why);
    return skipped(why);
  }
  return createRun(deps, {
    namespace,
    name: nameWith(name, suffix),
    spec: { workspaceRef: { name }, type: 'drift_check', description: `drift check for ${moment}` },
    origin: { kind: 'drift', at: moment },
    requester: DROVER,
  });
}

/** Returns the reason to skip a drift check, if any. Pure. */
export function whyNot(
  { metadata, spec, status }: Workspace,
  { slot, runs, live }: { slot: SlotView; runs: readonly CachedRun[]; live: readonly CachedRun[] },
): Refusal | undefined {
  if (metadata.deletionTimestamp !== undefined)
    return { reason: 'WorkspaceDeleted', message: 'the workspace is being deleted' };
  if (slot.state === undefined) return { reason: 'NeverApplied', message: 'nothing has been applied yet' };
  if (spec.locked === true) return { reason: 'Locked', message: 'the workspace is locked' };
  const [run] = live;
  if (run !== undefined) return { reason: 'RunLive', message: `run "${run.metadata.name}" has not finished` };
  const { hasDrift, lastCheckAt = '' } = status?.drift ?? {};
  const isOlder = !runs.some(
    (each) =>
      typeOf(each.spec) !== 'drift_check' &&
      isEnd(each.status?.phase) &&
      (each.status?.completionTime ?? '') > lastCheckAt,
  );
  return hasDrift === true && isOlder
    ? { reason: 'KnownDrift', message: 'drift was already detected, and no run has finished since' }
    : undefined;
}

async function show(deps: IacDeps, workspace: Workspace, { message }: Refusal): Promise<void> {
  await deps.writer.status(deps.caches.workspaces, refOf(workspace), ({ status }) => {
    const { hasDrift = false, ...drift } = status?.drift ?? {};
    return {
      ...status,
      drift: { ...drift, hasDrift, checkStatus: 'skipped' as const, errorMessage: message },
    };
  });
}
