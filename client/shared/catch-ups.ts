/** Follows a run to the catch-ups that the bridge has made of it, so that its own name stays usable (S9.25). */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasUndoBegun } from '../../api/plan/continuation.js';
import { isAutomaticCatchUp, listCatchUpNames } from '../../api/plan/runs/automatic-catch-up.js';
import { isOpenRun } from '../../api/plan/runs/links.js';
import { listOwedSteps } from '../../api/plan/runs/owed-steps.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { CallOptions, KubeClient } from '../../kube/client.js';
import { ignoring, isForbidden } from '../../kube/error.js';
import { EXECUTION_TYPE } from './executions.js';

const POLL_MS = 500;
/** Its steps have their emergency limits. After this time, admission names the run that holds the plan. */
const MAX_WAIT_MS = 300_000;

/**
 * Returns the last automatic catch-up of a run, after its end, or else the run itself.
 *
 * @param onWait called once for each catch-up that has not ended
 */
export async function followCatchUps(
  kube: KubeClient,
  run: DRPlanExecution,
  { call = {}, onWait }: { call?: CallOptions; onWait?: (name: string) => void } = {},
): Promise<DRPlanExecution> {
  const read = (name: string): Promise<DRPlanExecution | undefined> =>
    kube
      .get<DRPlanExecution>({ ...EXECUTION_TYPE, namespace: run.metadata.namespace, name }, call)
      // A role may name the executions that it allows.
      .catch(ignoring(isForbidden));
  if (run.status?.continuedBy === undefined && listOwedSteps(run).length === 0) return run;
  const deadline = Date.now() + MAX_WAIT_MS;
  let last = run;
  for (const name of listCatchUpNames(run)) {
    let next = await read(name);
    if (next === undefined || !isAutomaticCatchUp(next)) continue;
    if (next.spec.continueExecutionRef !== last.metadata.name) continue;
    if (isOpenRun(next)) onWait?.(name);
    while (next !== undefined && isOpenRun(next) && Date.now() < deadline) {
      await sleep(POLL_MS, undefined, { signal: call.signal });
      next = await read(name);
    }
    // One that was refused has not continued the run.
    if (next?.status?.continues !== undefined) last = next;
  }
  return last;
}

/** @param last the result of {@link followCatchUps} */
export const isCaughtUpBy = (run: DRPlanExecution, last: DRPlanExecution): boolean =>
  last !== run &&
  last.status?.phase === 'Succeeded' &&
  last.status.continuedBy === undefined &&
  !hasUndoBegun(last) &&
  listOwedSteps(last).length === 0;
