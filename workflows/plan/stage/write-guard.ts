/** After a wait for a person, holds a stage's next effect until the run's earlier writes are read back (S14.12). */
import { CancellationScope, condition, isCancellation } from '@temporalio/workflow';
import { SHARED_REVISION } from '../../../api/core/release.js';
import { timeLimitOf } from '../../../api/plan/outage.js';
import { DECISION_NEEDED } from '../../../api/plan/reasons/properties.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import { isPassive } from '../../../api/plan/undo/action-effect.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { now } from '../../core/outcome.js';
import type { Cause } from '../../core/outcome.js';
import { actionTaskFields, executeAction } from '../action/action.js';
import type { ActionControls } from '../action/series.js';
import type { AuditTrail } from '../audit-trail.js';
import { bridgeWaitMs, checkWrites } from '../check-writes.js';
import type { StageRunInput } from '../contract.js';
import type { Repeat } from '../contract/bridge.js';

export interface WriteGuard {
  /** The targets may have changed, because the run has waited for a person. */
  expire: () => void;
  /** Whether the writes have not been found to hold since then. */
  isExpired: () => boolean;
  /** Whether an action must await {@link WriteGuard.check}. Recorded histories have no await there. */
  holds: (action: ActionInput) => boolean;
  /** Returns why the action must not start. Concurrent actions share one check. */
  check: (controls: ActionControls) => Promise<Cause | undefined>;
}

export interface WriteGuardSetup {
  input: StageRunInput;
  trail: AuditTrail;
  /** Resolves once status shows all that the stage has done. */
  flush: () => Promise<void>;
}

const CANCELLED: Cause = { reason: 'Cancelled', message: 'cancelled before anything was changed' };

const isCancelled = (): boolean => CancellationScope.current().consideredCancelled;

export function createWriteGuard(setup: WriteGuardSetup): WriteGuard {
  const { run, stage, steering } = setup.input;
  // A nested run without writes of its own still relies on those of the runs around it.
  const isNested =
    run.nesting !== undefined &&
    ['Planned', 'Emergency'].includes(run.runMode) &&
    (run.revision ?? 0) > SHARED_REVISION;
  const isEnabled = (steering?.readsBack === true || isNested) && stage.finally !== true;
  let waits = steering?.hasWaited === true ? 1 : 0;
  let checkedWaits = 0;
  /** It stays, so that no failure policy lets a later action pass. */
  let failure: string | undefined;
  let pending: Promise<void> | undefined;
  const isExpired = (): boolean => isEnabled && checkedWaits < waits;
  const needsCheck = (): boolean => failure === undefined && isExpired() && !isCancelled();

  async function readBack(controls: ActionControls): Promise<void> {
    const covered = waits;
    const found = (await awaitStatus(setup)) ? await checkWrites(run, stage.index) : {};
    failure = found.failure;
    for (const repeat of found.repeats ?? [])
      if (!isCancelled()) failure ??= await repeatAction(setup, repeat, controls);
    if (failure === undefined && !isCancelled()) checkedWaits = covered;
  }

  return {
    expire: () => {
      waits += 1;
    },
    isExpired,
    holds: (action) => isExpired() && action.harmless !== true && !isPassive(action),
    async check(controls) {
      while (needsCheck())
        await (pending ??= readBack(controls).finally(() => {
          pending = undefined;
        }));
      if (isCancelled()) return CANCELLED;
      return failure === undefined ? undefined : { reason: DECISION_NEEDED, message: failure };
    },
  };
}

/** The bridge reads the writes from status. An outdated one would show a write as undone that the stage has replaced. */
async function awaitStatus({ input, flush }: WriteGuardSetup): Promise<boolean> {
  let isCurrent = false;
  CancellationScope.nonCancellable(async () => {
    await flush();
    isCurrent = true;
  }).catch(() => undefined);
  try {
    return await condition(() => isCurrent, bridgeWaitMs(input.run), { summary: 'waiting for the bridge' });
  } catch (error) {
    if (isCancellation(error)) return false;
    throw error;
  }
}

/**
 * The action keeps its status, and its record for the undo (S14.13).
 *
 * @returns why the run must not go on
 */
async function repeatAction(
  { input: { run, bounds }, trail }: WriteGuardSetup,
  { input, task, detail }: Repeat,
  controls: ActionControls,
): Promise<string | undefined> {
  const action = { ...input, ...input.emergency };
  const time = now();
  const outcome = await executeAction({
    input: action,
    task: {
      run,
      direction: 'forward',
      ...actionTaskFields(action),
      ...task,
      resume: { keepsKey: false, repeats: true, mayLackRecord: true },
      limitMs: action.emergency && timeLimitOf(action),
      lean: true,
    },
    controls,
    bounds,
  });
  const at = positionOf(task.at);
  const cause = `action "${action.name}" was no longer in effect (${detail})`;
  trail.record({
    id: `repeat/${at}/${time}`,
    verb: 'repeat',
    at,
    user: 'Drover',
    verified: true,
    time,
    ...(outcome.phase === 'Succeeded'
      ? { result: 'Applied', message: `${cause}, and has run again` }
      : {
          result: 'Refused',
          refusal: outcome.reason,
          message: `${cause}, and its repeat failed: ${outcome.message}`,
        }),
  });
  if (outcome.phase === 'Succeeded' || input.emergency?.tolerateFailure === true || isCancelled())
    return undefined;
  return `not started, because ${cause}, and its repeat failed: ${outcome.message}; check the targets, then run "drover continue ${run.name} --reason TEXT" with --repeat ${at} to write again, or with --skip ${at} to accept that`;
}
