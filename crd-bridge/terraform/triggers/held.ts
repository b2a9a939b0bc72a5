/** Fires a held trigger if its execution succeeds without the action for which it was held (T14.6). */
import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { warningEvent } from '../../../api/core/warning.js';
import { isUndoKey } from '../../../api/plan/naming.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { describeFiredTrigger, type CreatedRun } from '../../../workflows/terraform/contract/bridge.js';
import { enqueueOn, getCachedObject, type Controller } from '../../core/controller.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import { readRunOrigin, toSkippedRun } from '../activities/create-run.js';
import { fireTrigger } from '../activities/follow-up.js';
import type { IacAuthorizer } from '../review/authority.js';
import { normalizeRunType } from '../status/run-properties.js';
import type { CachedRun, IacDeps } from '../types.js';
import { pendingScopeOf } from './hold.js';

const POLL = { minMs: 1000, maxMs: 30_000 };

const listHeld = ({ status }: CachedRun): { name: string; target: string }[] =>
  isTerminalRunPhase(status?.phase) ? (status.triggers ?? []).filter((one) => one.status === 'held') : [];

export function createHeldTriggerController(
  deps: IacDeps,
  authority: IacAuthorizer,
  mayAct: () => boolean,
): Controller {
  const { runs } = deps.caches;
  const keysOf = (run: CachedRun): string[] => (listHeld(run).length > 0 ? [keyOf(run)] : []);

  async function reconcile(run: CachedRun): Promise<number | undefined> {
    const execution = pendingScopeOf(run)?.execution ?? '';
    const key = {
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      namespace: run.metadata.namespace,
      name: execution,
    };
    const owner = await deps.kube.get<DRPlanExecution>(key);
    const isOver = owner === undefined || isTerminalExecution(owner.status?.phase);
    // The trigger would do what a rejected approval or a cancellation has prevented, and block a continuation.
    const release = async (name: string, target: string): Promise<CreatedRun> =>
      owner?.status?.phase === 'Succeeded'
        ? fireTrigger(deps, authority, run, name)
        : dropTrigger(deps, run, { name, target, execution, owner });
    let isWaiting = false;
    for (const { name, target } of listHeld(run)) {
      const result =
        findReplacement(deps, run, target) ?? (isOver && mayAct() ? await release(name, target) : undefined);
      if (result === undefined) isWaiting = true;
      else await writeResult(deps, run, name, result);
    }
    const ageMs = deps.now().getTime() - Date.parse(run.status?.completionTime ?? '');
    return isWaiting ? Math.min(Math.max(ageMs / 10 || 0, POLL.minMs), POLL.maxMs) : undefined;
  }

  return {
    name: 'HeldTriggers',
    cache: runs,
    reconciler: {
      async reconcile(key) {
        const run = getCachedObject(runs, key);
        return run === undefined || listHeld(run).length === 0 ? undefined : reconcile(run);
      },
      watches: [enqueueOn(runs, ({ object }) => keysOf(object))],
      resyncKeys: () => runs.list().flatMap(keysOf),
    },
  };
}

/** Few users read the status of a run that has succeeded, so the execution and the outdated workspace get an Event. */
function dropTrigger(
  { caches, events }: IacDeps,
  { metadata, spec }: CachedRun,
  held: { name: string; target: string; execution: string; owner: DRPlanExecution | undefined },
): CreatedRun {
  const message = `execution "${held.execution}" has ended before it applied workspace "${held.target}"; continue it, or run that workspace`;
  for (const object of [held.owner, caches.workspaces.get(metadata.namespace, held.target)]) {
    if (object === undefined) continue;
    events.record(object, {
      type: warningEvent('TriggerDropped'),
      reason: 'TriggerDropped',
      action: 'Run',
      message: `trigger "${held.name}" has not passed on the changes of workspace "${spec.workspaceRef.name}": ${message}`,
      key: `${metadata.uid}/${held.name}`,
    });
  }
  return toSkippedRun({ reason: 'ExecutionStopped', message });
}

/** The trigger is obsolete once an action has run its whole target, or its source is being undone. */
function findReplacement({ runIndex }: IacDeps, source: CachedRun, target: string): CreatedRun | undefined {
  const since = Date.parse(source.status?.completionTime ?? '');
  const findLater = (workspace: string, isUndo: boolean): CachedRun | undefined =>
    runIndex.of(source.metadata.namespace, workspace).find((run) => {
      const origin = readRunOrigin(run);
      return (
        origin?.kind === 'action' &&
        isUndoKey(origin.key) === isUndo &&
        normalizeRunType(run.spec) === 'plan_and_apply' &&
        (isUndo || run.spec.targets === undefined) &&
        Date.parse(run.status?.startTime ?? '') >= since
      );
    });
  const action = findLater(target, false);
  if (action !== undefined)
    return toSkippedRun({ reason: 'RunByAction', message: `run "${action.metadata.name}" takes its place` });
  const undo = findLater(source.spec.workspaceRef.name, true);
  return (
    undo && toSkippedRun({ reason: 'SourceUndone', message: `run "${undo.metadata.name}" undoes this run` })
  );
}

async function writeResult(
  { writer, caches }: IacDeps,
  run: CachedRun,
  name: string,
  result: CreatedRun,
): Promise<void> {
  await writer.status(
    caches.runs,
    refOf(run),
    ({ status }) => ({
      ...status,
      triggers: status?.triggers?.map((one) =>
        one.name === name && one.status === 'held'
          ? { ...one, errorMessage: undefined, ...describeFiredTrigger(result) }
          : one,
      ),
    }),
    // The cache keeps only a stub of a finished run.
    { live: true },
  );
}
