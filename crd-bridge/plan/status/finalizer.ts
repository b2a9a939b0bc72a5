/**
 * Manages the finalizer of executions. It is present while the run may be active and while a revert or a continuation needs the
 * execution's saved data. It is removed from finished executions, so that deletions do not hang after the bridge is
 * uninstalled (S5.39).
 */
import { ANNOTATIONS, FINALIZERS, LABELS } from '../../../api/core/group.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { labelValue } from '../../../api/plan/naming.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { findSuccessor, listOpenReverts } from '../../../api/plan/runs/relations.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import type { Sweep } from '../../core/controller.js';
import type { MetadataFields } from '../../core/status/writer.js';
import { refOf } from '../../core/object-ref.js';
import { checkTargetNotTerminating } from '../start/revert-target.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { executionLogFields } from '../log-fields.js';

type Deps = Pick<DrDeps, 'writer' | 'caches'>;

/**
 * Removes the finalizer from a finished execution, and sets the UID stamp that identifies later copies of it. Makes one
 * write, or none if both are already correct. Skips an execution that a revert still needs: a new revert may not be in
 * this replica's cache yet, but it has recorded its UID on the object.
 *
 * @param execution the execution as last read or written
 * @param options.after the UID of the finished revert, if that is why the execution is released
 * @param options.isForeign its metadata is evidence of its origin, so only the finalizer is removed
 */
export async function releaseFinishedExecution(
  { writer, caches }: Deps,
  execution: CachedExecution,
  { isForeign = false, after }: { isForeign?: boolean; after?: string } = {},
): Promise<void> {
  await writer.metadata(
    caches.executions,
    refOf(execution),
    (current) => {
      if (!isTerminalExecution(current.status?.phase)) return undefined;
      // The reconcile of a deletion removes it, after it has copied a run that is in effect (S5.68).
      if (current.metadata.deletionTimestamp !== undefined) return undefined;
      const heldFor = current.metadata.annotations?.[ANNOTATIONS.heldFor];
      if (heldFor !== undefined && heldFor !== after) return undefined;
      return isNeededByFollower(caches, current) ? undefined : buildReleasedMetadata(current, isForeign);
    },
    { known: execution },
  );
}

const isNeededByFollower = ({ graph }: Deps['caches'], execution: CachedExecution): boolean =>
  listOpenReverts(graph, execution).length > 0 || findSuccessor(graph, execution) !== undefined;

function buildReleasedMetadata(
  { metadata, spec }: CachedExecution,
  isForeign: boolean,
): MetadataFields | undefined {
  const finalizers = metadata.finalizers ?? [];
  const remaining = finalizers.filter((name) => !isOwnFinalizer(name));
  if (isForeign) return remaining.length === finalizers.length ? undefined : { finalizers: remaining };
  const { [ANNOTATIONS.heldFor]: _, ...annotations } = metadata.annotations ?? {};
  return {
    labels: { ...metadata.labels, [LABELS.plan]: labelValue(spec.planRef) },
    // A copy keeps the stamp of its original, because the original's effects carry that UID (S5.60).
    annotations: {
      ...annotations,
      [ANNOTATIONS.stamp]: annotations[ANNOTATIONS.stamp] ?? metadata.uid ?? '',
    },
    ...(remaining.length !== finalizers.length && { finalizers: remaining }),
  };
}

const isOwnFinalizer = (name: string): boolean =>
  name === FINALIZERS.execution || name === FINALIZERS.legacyExecution;

/**
 * Adds the finalizer back to the target of a revert before the revert acquires the plan lock, so that the target's
 * saved data is not deleted while it is needed. This always writes: the target's own completion may be about to remove
 * the finalizer, and one of the two writes then gets a conflict and is recomputed.
 *
 * @returns a rejection if the target cannot be held
 */
export async function holdRevertTarget(
  { writer, caches }: Deps,
  revert: DRPlanExecution,
  target: CachedExecution,
): Promise<Refusal | undefined> {
  let refusal: Refusal | undefined;
  const result = await writer.metadata(
    caches.executions,
    refOf(target),
    (current) => {
      refusal = checkTargetNotTerminating(current);
      const { finalizers = [], annotations } = current.metadata;
      if (refusal !== undefined) return undefined;
      return {
        // A preempted predecessor is held before its own end could set the stamp.
        annotations: {
          [ANNOTATIONS.stamp]: current.metadata.uid ?? '',
          ...annotations,
          [ANNOTATIONS.heldFor]: revert.metadata.uid ?? '',
        },
        ...(!finalizers.includes(FINALIZERS.execution) && {
          finalizers: [...finalizers, FINALIZERS.execution],
        }),
      };
    },
    { known: target },
  );
  return result.kind === 'gone'
    ? {
        reason: 'TargetNotFound',
        message: `execution "${target.metadata.name}" has been deleted together with its saved undo data`,
      }
    : refusal;
}

/** An execution that ended within this time is released by the replica that recorded its end. */
const FRESH_MS = 5_000;

/**
 * A future timestamp comes from a skewed clock. It does not count as fresh, because it would stay so for as long as
 * that clock is ahead.
 */
function isFresh(completionTime: string | undefined): boolean {
  const age = Date.now() - Date.parse(completionTime ?? '');
  return age >= 0 && age < FRESH_MS;
}

/**
 * Creates the sweep that removes leftover finalizers from finished executions. They remain if a bridge stopped between
 * two writes, or if an earlier release left them.
 *
 * @param options.paceMs minimum time between writes
 */
export function createFinalizerSweep(
  deps: Deps & Pick<DrDeps, 'log'>,
  options: { intervalMs: number; paceMs: number; mayAct: () => boolean },
): Sweep {
  const { caches, log } = deps;

  const hasLeftoverFinalizer = ({ metadata, status }: CachedExecution): boolean =>
    metadata.finalizers?.includes(FINALIZERS.execution) === true &&
    metadata.deletionTimestamp === undefined &&
    isTerminalExecution(status?.phase) &&
    !isFresh(status?.completionTime);

  // A revert may have just started and not be in this cache yet, so a finalizer that is held for a revert only counts
  // as left over once two sweeps have seen it.
  let staleHolds = new Set<string>();

  async function sweep(signal: AbortSignal): Promise<void> {
    const seen = staleHolds;
    staleHolds = new Set();
    for (const execution of caches.executions.list().filter(hasLeftoverFinalizer)) {
      if (signal.aborted) return;
      const { uid = '', annotations } = execution.metadata;
      if (isNeededByFollower(caches, execution)) continue;
      const after = annotations?.[ANNOTATIONS.heldFor];
      if (after !== undefined && !seen.has(uid)) {
        staleHolds.add(uid);
        continue;
      }
      try {
        await releaseFinishedExecution(deps, execution, { ...(after !== undefined && { after }) });
      } catch (error) {
        log.warn(
          { ...executionLogFields(execution), err: error },
          'could not remove the finalizer of a finished execution',
        );
      }
      await sleepUnlessAborted(options.paceMs, signal);
    }
  }

  return {
    async run(signal) {
      while (!signal.aborted) {
        if (options.mayAct()) await sweep(signal);
        await sleepUnlessAborted(options.intervalMs, signal);
      }
    },
  };
}
