/** A DR plan's own actions and undo steps come before the triggers into their workspaces (T14.6). */
import { isUndoKey } from '../../../api/plan/naming.js';
import type { PendingScope, RevertScope } from '../../../api/terraform/annotations.js';
import { isSuccessfulRunPhase } from '../../../api/terraform/run-ends.js';
import {
  TARGET_UNDONE,
  TRIGGER_HELD,
  type CreatedRun,
} from '../../../workflows/terraform/contract/bridge.js';
import { readRunOrigin, toSkippedRun } from '../activities/create-run.js';
import { getLiveTfRun } from '../start/find-workspace.js';
import { normalizeRunType } from '../status/run-properties.js';
import type { CachedRun, IacDeps } from '../types.js';

export function revertScopeOf(run: CachedRun): RevertScope | undefined {
  const origin = readRunOrigin(run);
  if (origin?.kind === 'trigger') return origin.revert;
  return origin?.kind === 'action' && isUndoKey(origin.key)
    ? { execution: origin.execution, workspaces: origin.ownWorkspaces ?? [] }
    : undefined;
}

/** A reconcile run finishes the work of an action, and so has its scope. */
export function pendingScopeOf(run: CachedRun): PendingScope | undefined {
  const origin = readRunOrigin(run);
  if (origin?.kind === 'reconcile') return origin.pending;
  return origin?.kind === 'action' && !isUndoKey(origin.key)
    ? { execution: origin.root ?? origin.execution, workspaces: origin.ownWorkspaces ?? [] }
    : undefined;
}

export async function holdTrigger(
  deps: IacDeps,
  run: CachedRun,
  name: string,
): Promise<CreatedRun | undefined> {
  const { namespace } = run.metadata;
  const target = deps.caches.triggers.get(namespace, name)?.spec.target.name ?? '';
  const [pending, revert] = [pendingScopeOf(run), revertScopeOf(run)];
  if (revert !== undefined) {
    if (!revert.workspaces.includes(target) || (await isUndoneByPlainRun(deps, namespace, target, revert)))
      return undefined;
    const message = `execution "${revert.execution}" also undoes workspace "${target}"`;
    return toSkippedRun({ reason: TARGET_UNDONE, message });
  }
  if (pending?.workspaces.includes(target) !== true) return undefined;
  const message = `a later action of execution "${pending.execution}" applies workspace "${target}"`;
  return toSkippedRun({ reason: TRIGGER_HELD, message });
}

/**
 * A revert undoes a workspace before the one whose outputs it reads. If that undo was an ordinary run, a trigger only
 * repeats it with the right outputs.
 */
async function isUndoneByPlainRun(
  deps: IacDeps,
  namespace: string | undefined,
  workspace: string,
  { execution }: RevertScope,
): Promise<boolean> {
  const undos = deps.runIndex
    .of(namespace, workspace)
    .filter((one) => readRunOrigin(one)?.kind === 'action' && revertScopeOf(one)?.execution === execution);
  const live = await Promise.all(undos.map((one) => getLiveTfRun(deps, one)));
  return (
    live.length > 0 &&
    live.every(
      (one) =>
        one !== undefined &&
        isSuccessfulRunPhase(one.status?.phase) &&
        normalizeRunType(one.spec) === 'plan_and_apply' &&
        one.spec.isDestroy !== true &&
        (one.spec.variables ?? one.spec.targets) === undefined,
    )
  );
}
