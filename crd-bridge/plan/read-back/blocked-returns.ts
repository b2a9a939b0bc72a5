/** Finds the Failovers whose applications cannot return, so that no undo sends their clients ahead of them (S14.8). */
import { formatRisk, type Risk } from '../../../api/plan/consent.js';
import type { WritingAction } from '../../../api/plan/read-back/types.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import {
  listAwaitedSteps,
  mayRedirectClients,
  type AwaitedStep,
} from '../../../api/plan/undo/awaited-failovers.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { passChoicesOn } from '../../../api/plan/undo/revert-choices.js';
import type { BridgeActivities } from '../../../workflows/plan/contract/bridge.js';
import { readLiveExecution } from '../executions.js';
import type { CallerVerifier } from '../start/caller-verifier.js';
import { isWorthReverting } from '../start/revert-target.js';
import { readSnapshot } from '../start/work-source.js';
import { compileWork } from '../start/work.js';
import { probeTargets, type ReadBackDeps } from './request.js';
import { readNestedRuns } from './subjects.js';

const LIMIT_MS = 10_000;

/** One whose applications can return has no refusal, so that a user who has accepted its risk gets no error. */
export type ReturnRisk = Risk & { execution: string; at: string };

type Choices = Pick<DRPlanExecutionSpec, 'skipActions' | 'undoUnknown'>;

const mayHaveFailover = ({ spec, status }: DRPlanExecution): boolean =>
  spec.runMode !== 'Drill' &&
  listActionStatuses(status?.stageStatuses).some(({ type }) => type === 'Failover' || type === 'Plan');

/**
 * @param runs a run and its earlier attempts, in the order of their reverts
 * @throws StartRejectedError if a revert cannot be compiled
 */
export async function listBlockedReturns(
  deps: ReadBackDeps,
  runs: readonly DRPlanExecution[],
  { skipActions, undoUnknown }: Choices,
  occasion: string,
  isPreceded = false,
): Promise<ReturnRisk[]> {
  const [run, ...attempts] = runs;
  if (run === undefined || !runs.some(mayHaveFailover)) return [];
  const { snapshotRef } = run.status ?? {};
  if (snapshotRef === undefined || (!isWorthReverting(run) && attempts.length === 0)) return [];
  const snapshot = await readSnapshot(deps, {
    ...snapshotRef,
    namespace: run.metadata.namespace ?? 'default',
  });
  const request = { skipActions, undoUnknown };
  const { undo } = compileWork(snapshot, run, request, { attempts }).input;
  const precedesAttempts = isPreceded || undo.some(({ steps }) => steps.some(mayRedirectClients));
  const passed = { ...passChoicesOn(request, run, attempts), undoUnknown };
  const found = await Promise.all([
    probeSteps(deps, run, listAwaitedSteps(undo, isPreceded), occasion),
    listBlockedReturns(deps, attempts, passed, occasion, precedesAttempts),
  ]);
  return found.flat();
}

async function probeSteps(
  deps: ReadBackDeps,
  run: DRPlanExecution,
  steps: readonly AwaitedStep[],
  occasion: string,
): Promise<ReturnRisk[]> {
  const execution = run.metadata.name;
  const placed = listPlacedActions(run.status?.stageStatuses ?? []);
  const probes: (WritingAction & { path: string })[] = [];
  const risks: ReturnRisk[] = [];
  for (const { at, priorRef, isPreceded } of steps) {
    const { name = at, path = at } = placed.find(({ position }) => position === at) ?? {};
    if (priorRef !== undefined) probes.push({ execution, at, name, path, priorRef, isProbe: true });
    else
      for (const nested of await readNestedRuns(deps, run, at))
        risks.push(...(await listBlockedReturns(deps, [nested], {}, occasion, isPreceded)));
  }
  if (probes.length === 0) return risks;
  const request = { subjects: [{ execution: run }], occasion: `return ${occasion}`, limitMs: LIMIT_MS };
  const { listed } = await probeTargets(deps, request, probes);
  for (const { at, name, path } of probes) {
    const obstacle = listed.find((one) => one.at === at);
    risks.push({
      execution,
      at,
      entry: formatRisk('TargetGivenUp', `${run.spec.planRef}/${path}`),
      refusal:
        obstacle &&
        `the applications of Failover "${name}" cannot return yet (${obstacle.detail ?? ''}), so undoing the steps after it could send clients to a site where they do not run`,
    });
  }
  return risks;
}

export function createReturnActivity(
  deps: ReadBackDeps & { verifier: CallerVerifier },
): Pick<BridgeActivities, 'findBlockedReturn'> {
  return {
    async findBlockedReturn({ run, steps }) {
      await deps.verifier.run(run);
      const execution = await readLiveExecution(deps.kube, run.namespace, run.name);
      if (execution?.metadata.uid !== run.uid) return {};
      const risks = await probeSteps(deps, execution, steps, `rollback ${deps.kube.now()}`);
      return { cause: risks.find(({ refusal }) => refusal !== undefined)?.refusal };
    },
  };
}
