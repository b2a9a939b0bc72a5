import { workflowInfo } from '@temporalio/workflow';
import { resolveDependencies, isGraph } from '../../../api/core/graph.js';
import { formatElapsed, withoutFinally } from '../../../api/plan/progress.js';
import { countExtraClusterActions, countActions, MAX_ACTIONS } from '../../../api/plan/snapshot/parts.js';
import type { StageInput } from '../../../api/plan/snapshot/run.js';
import { buildStageViews } from '../../../api/plan/snapshot/views.js';
import type { StageStatus } from '../../../api/plan/types.js';
import { runWhenReady } from '../../core/concurrency.js';
import { now } from '../../core/outcome.js';
import { stageWorkflowId, WORKFLOW_TYPES } from '../contract.js';
import type { RunInput } from '../contract.js';
import { checkDependencies } from '../action/outcome.js';
import type { RunConclusion, RunContext } from './run-context.js';
import { concludeRun } from './run-conclusion.js';
import { withPassedValues } from '../../../api/plan/snapshot/passed-values.js';
import { isClosedGate, WITHOUT_APPROVAL } from '../action/missing-approval.js';

/** Runs the ordinary stages in list order, or as a graph if any has a dependency, until each has ended or been skipped. */
export function runStages(context: RunContext): Promise<void> {
  const { input, stages, forward } = context;
  const graph = isGraph(input.stages);
  const needs = graph
    ? resolveDependencies(input.stages)
    : input.stages.map((_, index) => (index === 0 ? [] : [index - 1]));
  return runWhenReady({
    items: stages,
    gate: context.steering.gate,
    limit: graph ? input.maxConcurrentStages : 1,
    createDecider: () => (index) => {
      if (input.stages[index]?.finally === true) return 'wait';
      if (forward.consideredCancelled) {
        return { reason: 'Cancelled', message: 'the run was cancelled before the stage' };
      }
      if (stopsPlan(input, stages))
        return { reason: 'PlanStopped', message: 'the plan stopped at a failed stage' };
      const blocked = checkDependencies(needs[index] ?? [], stages, { graph, what: 'stage' });
      return blocked ?? (!graph && stages.some(hasFailedAtApproval) ? WITHOUT_APPROVAL : 'start');
    },
    start: (index) => runStage(context, index),
    skip: context.skip,
  });
}

const hasFailedAtApproval = ({ phase, workflowExecutions = [] }: StageStatus): boolean =>
  phase === 'Failed' && workflowExecutions.some(isClosedGate);

export async function runStage(context: RunContext, index: number): Promise<void> {
  const { input, stages } = context;
  const stage = input.stages[index];
  const status = stages[index];
  if (stage === undefined || status === undefined) throw new Error(`no stage ${index}`);
  const startTime = now();
  Object.assign(status, { phase: 'Running', startTime });
  const scope = stage.finally === true ? context.closing : context.forward;
  const outcome = await scope.run(() =>
    context.runChild({
      type: WORKFLOW_TYPES.stage,
      workflowId: stageWorkflowId(workflowInfo().workflowId, index),
      index,
      input: {
        run: input.run,
        stage: withPassedValues(stage, stages),
        ...buildStageViews(stage, stages),
        pauseOnFailure: input.onFailure === 'Pause' && stage.finally !== true,
        ...(hasClusters(stage) && {
          clustersLeft: MAX_ACTIONS - countActions(input.stages) - countExtraClusterActions(stages),
        }),
        ...context.steering.inputFor(index),
        vouchers: input.vouchers?.[index],
        mirror: context.mirrorOptions(),
        bounds: input.bounds,
      },
    }),
  );
  context.steering.stageEnded(index, 'interrupted' in outcome ? undefined : outcome);
  if ('interrupted' in outcome) {
    const completionTime = now();
    const ended: StageStatus = {
      ...status,
      phase: 'Failed',
      reason: context.isCancelled() ? 'Cancelled' : 'StageTerminated',
      message: outcome.interrupted,
      completionTime,
      duration: formatElapsed(startTime, completionTime),
    };
    context.settle(index, ended, 'interrupted', outcome.settled);
    return;
  }
  const ended = outcome.status;
  if (outcome.vouchers !== undefined) context.vouchers.set(index, outcome.vouchers);
  context.settle(
    index,
    ended.phase === 'Skipped' ? ended : { ...ended, order: stage.carried?.order ?? context.nextOrder() },
    outcome.told === true ? 'told' : undefined,
  );
}

const hasClusters = ({ workflows }: StageInput): boolean =>
  workflows.some(({ actions }) => actions.some(({ perCluster }) => perCluster !== undefined));

/** Whether a stage has failed with a failure policy that stops the plan. */
export function stopsPlan(input: RunInput, stages: readonly StageStatus[]): boolean {
  return stages.some(
    (stage, index) => stage.phase === 'Failed' && input.stages[index]?.failurePolicy !== 'Continue',
  );
}

/** Determines a run's terminal phase after {@link runStages}. */
export const concludeStages = ({ input, stages, isCancelled }: RunContext): RunConclusion =>
  concludeRun(
    withoutFinally(stages),
    isCancelled(),
    (index) => input.stages[index]?.failurePolicy !== 'Continue',
  );
