/** Reads back the writes of a run that is still going, when that run asks for it (S14.10, S14.12, S14.13). */
import { isTerminalItem } from '../../../api/core/phase.js';
import { MAX_NESTING } from '../../../api/plan/order/nesting.js';
import type { UndoneAction } from '../../../api/plan/read-back/types.js';
import { isOpenRun, parentLinkOf } from '../../../api/plan/runs/links.js';
import { isCatchUp } from '../../../api/plan/runs/owed-steps.js';
import { withPassedValues } from '../../../api/plan/snapshot/passed-values.js';
import { buildForwardViews } from '../../../api/plan/snapshot/views.js';
import { parsePosition } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { BridgeActivities, Repeat } from '../../../workflows/plan/contract/bridge.js';
import { sealedOverride, sealedRepeat } from '../../../workflows/plan/seals/sealed.js';
import { readLiveExecution } from '../executions.js';
import type { CallerVerifier } from '../start/caller-verifier.js';
import { readSnapshot } from '../start/work-source.js';
import { compileWork } from '../start/work.js';
import { mergeStages } from '../status/merge-stages.js';
import { expandStages } from '../status/size-guard.js';
import type { DrDeps } from '../types.js';
import { readRecovery } from './at-finish.js';
import type { ReadBackDeps } from './request.js';
import { describeUndoneActions, readUndoneActions } from './undone-actions.js';

type Deps = ReadBackDeps & Pick<DrDeps, 'runs'> & { verifier: CallerVerifier };

const QUERY_TIMEOUT_MS = 3000;

export function createWriteCheckActivity(deps: Deps): Pick<BridgeActivities, 'checkWrites'> {
  return {
    async checkWrites({ run, stage }) {
      await deps.verifier.run(run, stage);
      const execution = await readCurrentExecution(deps, run);
      if (execution === undefined || isCatchUp(execution.status)) return {};
      const occasion = `open ${stage} ${deps.kube.now()}`;
      if (stage === undefined) return { failure: (await readRecovery(deps, execution, occasion)).failure };
      const isEmergency = run.runMode === 'Emergency';
      const outer = await readOuterRuns(deps, execution);
      const undone = await readUndoneActions(deps, [execution, ...outer], { occasion, isEmergency });
      if (undone.flat().length === 0) return {};
      const repeats = isEmergency ? await buildRepeats(deps, { run, stage, execution }, undone[0] ?? []) : [];
      const isRepeated = ({ execution: name, at }: UndoneAction): boolean =>
        name === run.name && repeats.some(({ task }) => positionOf(task.at) === at);
      // To go on without a fence would run both sites. To ask about any other write would leave an outage with none.
      const needsUser = (action: UndoneAction): boolean =>
        !isEmergency || (action.mayFence && !isRepeated(action));
      const actions = undone.find((some) => some.some(needsUser));
      if (actions === undefined) return { repeats };
      return {
        failure: `not started, because an earlier write is ${describeUndoneActions(deps, run.namespace, actions)}`,
      };
    },
  };
}

/** Status may not show yet how the earlier stages have ended, which the run itself knows. */
async function readCurrentExecution(deps: Deps, run: RunIdentity): Promise<DRPlanExecution | undefined> {
  const [execution, progress] = await Promise.all([
    readLiveExecution(deps.kube, run.namespace, run.name),
    deps.runs.progress(run.workflowId ?? '', { timeoutMs: QUERY_TIMEOUT_MS }),
  ]);
  if (execution?.metadata.uid !== run.uid) return undefined;
  const known = execution.status?.stageStatuses ?? [];
  const stages = (progress?.stages ?? []).flatMap((status, index) =>
    isTerminalItem(status.phase) ? { index, status } : [],
  );
  const merged = mergeStages(known, { from: 'run', sequence: 0, stages }, new Date().toISOString());
  return { ...execution, status: { ...execution.status, stageStatuses: merged ?? known } };
}

/** Innermost first. A catch-up comes weeks later, and answers only for its own steps. */
async function readOuterRuns({ kube }: Deps, execution: DRPlanExecution): Promise<DRPlanExecution[]> {
  const outer: DRPlanExecution[] = [];
  while (outer.length < MAX_NESTING) {
    const link = parentLinkOf(outer.at(-1) ?? execution);
    const parent = link && (await readLiveExecution(kube, execution.metadata.namespace, link.name));
    if (parent === undefined || parent.metadata.uid !== link?.uid || !isOpenRun(parent)) break;
    if (parent.spec.operationType !== 'Execute' || isCatchUp(parent.status)) break;
    outer.push(parent);
  }
  return outer;
}

/** Leaves out the actions that the run cannot repeat safely. */
async function buildRepeats(
  deps: Deps,
  { run, stage: caller, execution }: { run: RunIdentity; stage: number; execution: DRPlanExecution },
  actions: readonly UndoneAction[],
): Promise<Repeat[]> {
  const { sealer } = deps;
  const { stages } = compileWork(await readSnapshot(deps, run.snapshot), undefined).input;
  const statuses = expandStages(execution);
  const repeats = actions.flatMap(({ at: position, detail, isRepeatable }) => {
    const at = { stage: -1, workflow: -1, action: -1, ...parsePosition(position) };
    const stage = stages[at.stage];
    const written = stage && withPassedValues(stage, statuses).workflows[at.workflow]?.actions[at.action];
    const { actionStatuses = [], paramOverrides } =
      statuses[at.stage]?.workflowExecutions?.[at.workflow] ?? {};
    const status = actionStatuses[at.action];
    // The undo deletes a created object by the UID in status, which a repeat does not update.
    if (
      !isRepeatable ||
      written === undefined ||
      status === undefined ||
      (status.outputs?.created ?? []).length > 0
    )
      return [];
    const { body: _, ...input } = written;
    const task: Repeat['task'] = {
      at,
      round: (status.round ?? 0) + 1,
      overrides: paramOverrides?.slice(0, status.overrides ?? 0).map(({ params }) => ({
        params,
        seal: sealer.seal('override', sealedOverride(run.uid, at, { params })),
      })),
      ...buildForwardViews(input, actionStatuses, at.action),
      repeatedBy: { stage: caller, seal: sealer.seal('body', sealedRepeat(run.uid, at, caller)) },
    };
    return { repeat: { input, task, detail }, endedAt: Date.parse(status.completionTime ?? '') };
  });
  return repeats.sort((a, b) => a.endedAt - b.endedAt).map(({ repeat }) => repeat);
}
