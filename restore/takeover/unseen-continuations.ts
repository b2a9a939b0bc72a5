/** A journal with gaps can lack a continuation, a retry or a revert that has run. What it took up is then in doubt (S10.6). */
import { earlierExecutionOf, hasStarted } from '../../api/plan/runs/links.js';
import type { RunFinder, RunGraph } from '../../api/plan/runs/graph.js';
import { findNewestNested, followChain } from '../../api/plan/runs/relations.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { listPlacedActions } from '../../api/plan/undo/placed-actions.js';
import { applyUnseenContinuation, applyUnseenRevert } from './recovery/interrupted-run.js';

/**
 * Marks, in place, the executions that an interrupted one may have taken up without a record.
 *
 * @param graph with the links of the continuations that have started
 * @param interrupted their status has the doubt about a continuation already
 */
export function markUnseenContinuations(
  graph: RunGraph<DRPlanExecution>,
  interrupted: ReadonlySet<DRPlanExecution>,
  run: DRPlanExecution,
  now: string,
): void {
  const { metadata, spec } = run;
  if (spec.runMode === 'Preview') return;
  const started: RunFinder<DRPlanExecution> = {
    find: (namespace, link) => [graph.find(namespace, link)].find((one) => one && hasStarted(one)),
  };
  const listNested = (parent: DRPlanExecution): DRPlanExecution[] =>
    listPlacedActions(parent.status?.stageStatuses ?? [])
      .filter(({ status }) => status.phase !== 'Succeeded')
      .flatMap(({ position }) => findNewestNested(graph, parent, position) ?? [])
      .map((one) => followChain(started, one).last);
  const earlier = findStartedPart(
    (name) => graph.find(metadata.namespace, { name }),
    earlierExecutionOf(spec),
  );
  // A run that has started has recorded that in the earlier one.
  if (spec.operationType === 'Revert') {
    if (earlier?.status !== undefined && !hasStarted(run))
      earlier.status = applyUnseenRevert(earlier.status, run, now);
    return;
  }
  const before = earlier === undefined ? [] : [earlier];
  // Only the last part of a chain can be continued.
  const takenUp = new Set(
    hasStarted(run)
      ? [...before, run].flatMap(listNested)
      : before.filter((one) => followChain(started, one).last === one),
  );
  for (const one of takenUp) for (const nested of listNested(one)) takenUp.add(nested);
  for (const one of takenUp)
    if (one.status !== undefined && one.status.phase !== 'Succeeded' && !interrupted.has(one))
      one.status = applyUnseenContinuation(one.status, metadata.name);
}

/** What a continuation without a start may have done is recorded in its predecessor. */
function findStartedPart(
  find: (name: string) => DRPlanExecution | undefined,
  name: string | undefined,
): DRPlanExecution | undefined {
  // Users choose these references, so they can form a cycle.
  const names = new Set(name === undefined ? [] : [name]);
  for (const next of names) {
    const found = find(next);
    if (found === undefined || hasStarted(found)) return found;
    if (found.spec.continueExecutionRef !== undefined) names.add(found.spec.continueExecutionRef);
  }
  return undefined;
}
