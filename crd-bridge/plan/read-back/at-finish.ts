/** Compares the result of a run with its targets, before the bridge records that result (S14.3, S14.4, S14.10). */
import { findRecovery } from '../../../api/plan/objectives/recovery.js';
import type { ReadBackVerdict } from '../../../api/plan/read-back/types.js';
import { decideEffectsHold, decideUndoHolds } from '../../../api/plan/read-back/verdicts.js';
import { RECOVERY_UNDONE } from '../../../api/plan/reasons/properties.js';
import { isCatchUp } from '../../../api/plan/runs/owed-steps.js';
import { flatMapActions } from '../../../api/plan/status-actions.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { FinishUpdate, RunEnd } from '../../../workflows/plan/contract/updates.js';
import { readExecutions } from '../effects/attempts.js';
import { readLiveExecution } from '../executions.js';
import { applyFinish } from '../status/projection.js';
import { readBack } from './request.js';
import type { ReadBackDeps, ReadBackRequest } from './request.js';
import { describeSubjects, hasWrites, listSilent, listWithNested, withOtherRuns } from './subjects.js';
import { describeUndoneActions, LIMIT_MS, listUndoneActions } from './undone-actions.js';
import { errorMessage } from '../../../api/core/errors.js';
import { skipsAll } from '../../../api/plan/effects/skip-all.js';
import { listWhollyUndone } from '../../../api/plan/read-back/readings.js';
import { LEFT_TO_ATTEMPT } from '../../../api/plan/undo/undo.js';

/** Returns the fields that it adds to the update, or replaces. */
export type FinishReader = (execution: DRPlanExecution, update: FinishUpdate) => Promise<Finding>;

type Finding = Pick<FinishUpdate, 'readBack' | 'undone'> & Partial<RunEnd>;

/** No error of the check keeps a run from ending. */
export const createFinishReader =
  (deps: ReadBackDeps): FinishReader =>
  async (running, update) => {
    try {
      return skipsAll(update.run.target?.skip)
        ? await findUndoneByHand(deps, update)
        : await readAtFinish(deps, running, update);
    } catch (error) {
      const message = `not read back: ${errorMessage(error)}`;
      return { readBack: { status: 'Unknown', reason: 'EffectsNotChecked', message } };
    }
  };

/** Drills avoid the writes of a run that `--skip-all` has ended, but not those that a failback by hand has undone. */
async function findUndoneByHand(
  deps: ReadBackDeps,
  { run, runId, undone = [] }: FinishUpdate,
): Promise<Finding> {
  const execution = run.target && (await readLiveExecution(deps.kube, run.namespace, run.target.name));
  if (execution === undefined || execution.metadata.uid !== run.target?.uid) return {};
  const readings = await readBack(deps, {
    subjects: [{ execution }],
    occasion: `${run.uid} ${runId}`,
    expects: 'written',
    limitMs: LIMIT_MS,
    silent: listSilent(execution),
  });
  return { undone: [...undone, ...listWhollyUndone(readings)] };
}

async function readAtFinish(
  deps: ReadBackDeps,
  running: DRPlanExecution,
  update: FinishUpdate,
): Promise<Finding> {
  const { run, rolledBack, phase } = update;
  if (run.fence !== undefined || run.runMode === 'Preview' || phase === 'Cancelled') return {};
  const status = applyFinish(running.status ?? {}, { ...update, readBack: undefined });
  if (status === undefined) return {};
  const execution = { ...running, status };
  const options = {
    occasion: `${run.uid} ${update.runId}`,
    limitMs: LIMIT_MS,
    silent: listSilent(execution),
  };
  if (run.operation === 'Revert')
    return phase === 'Succeeded' ? { readBack: await readRevert(deps, execution, update, options) } : {};
  if (rolledBack !== undefined)
    return rolledBack.complete || rolledBack.leavesOnlyWork === true
      ? { readBack: await readUndone(deps, [execution], options) }
      : {};
  const hasRecovered =
    phase === 'Succeeded' ||
    findRecovery(status, status.objectives?.rto?.recoveredAfter).kind === 'recovered';
  if (!hasRecovered) return {};
  const { verdict, failure } = await readRecovery(deps, execution, options.occasion);
  return phase === 'Succeeded' && failure !== undefined
    ? { readBack: verdict, phase: 'Failed', reason: RECOVERY_UNDONE, message: failure }
    : { readBack: verdict };
}

type Options = Pick<ReadBackRequest, 'occasion' | 'limitMs' | 'silent'>;

/** `failure` is set if the run must not succeed (S14.10). */
export async function readRecovery(
  deps: ReadBackDeps,
  execution: DRPlanExecution,
  occasion: string,
): Promise<{ verdict?: ReadBackVerdict; failure?: string | undefined }> {
  const own = await listWithNested(deps, execution);
  const facts = describeSubjects(own);
  if (!own.some(hasWrites) && facts.owed.length === 0) return {};
  const subjects = await withOtherRuns(deps, own);
  const silent = listSilent(execution);
  const readings = await readBack(deps, {
    subjects,
    occasion,
    expects: 'written',
    limitMs: LIMIT_MS,
    silent,
  });
  // A catch-up answers only for its own steps.
  const carried = isCatchUp(execution.status)
    ? flatMapActions(execution.status?.stageStatuses ?? [], ({ carriedOver }, at) => (carriedOver ? at : []))
    : [];
  const undone = listUndoneActions(
    deps,
    execution,
    { subjects, readings },
    (one) => one.endsRecovery === true,
  ).filter(({ at }) => !carried.includes(at));
  return {
    verdict: decideEffectsHold({ ...facts, readings }),
    failure:
      undone.length === 0
        ? undefined
        : `the recovery is ${describeUndoneActions(deps, execution.metadata.namespace, undone)}`,
  };
}

async function readRevert(
  deps: ReadBackDeps,
  revert: DRPlanExecution,
  { run, undone = [] }: FinishUpdate,
  options: Options,
): Promise<ReadBackVerdict | undefined> {
  if (run.target === undefined || !hasWrites({ execution: revert })) return undefined;
  const target = await readLiveExecution(deps.kube, run.namespace, run.target.name);
  if (target?.metadata.uid !== run.target.uid) return undefined;
  const left = flatMapActions(revert.status?.stageStatuses ?? [], ({ reason }, at) =>
    reason === LEFT_TO_ATTEMPT ? at : [],
  );
  const own = undone.filter((position) => !left.includes(position));
  // The attempts' undos came later, and their prior values are the ones that count.
  const attempts = await readExecutions(deps, run.namespace, run.target.attempts ?? []);
  return readUndone(deps, [{ ...target, status: { ...target.status, undone: own } }, ...attempts], options);
}

/** The revert of a nested execution reads its own objects. */
const readUndone = async (
  deps: ReadBackDeps,
  executions: readonly DRPlanExecution[],
  options: Options,
): Promise<ReadBackVerdict | undefined> =>
  decideUndoHolds(
    await readBack(deps, {
      ...options,
      subjects: executions.map((execution) => ({ execution })),
      expects: 'prior',
    }),
  );
