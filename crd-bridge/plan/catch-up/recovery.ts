/** Finds in the cache what the run in effect of a plan still owes, with its nested runs. */
import type { RunGraph } from '../../../api/plan/runs/graph.js';
import { hasStarted, isOpenRun, listPartLinks } from '../../../api/plan/runs/links.js';
import { followChain, listFamily } from '../../../api/plan/runs/relations.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { findExecutionInEffect } from '../lock/plan-state.js';
import type { CachedExecution } from '../types.js';

export interface Recovery {
  /** The last part of the plan's own chain. */
  root: CachedExecution;
  members: CachedExecution[];
  owing: CachedExecution[];
  /** The continuations and reverts of its members that have not ended. A proposal may never start. */
  open: CachedExecution[];
}

/** Once a failback has acted, the owed steps would work against it. */
export function findRecovery(
  graph: RunGraph<CachedExecution>,
  { metadata: { namespace }, status }: DRPlan,
): Recovery | undefined {
  const link = findExecutionInEffect(status);
  // A restore gives the execution another UID.
  const first = link && graph.find(namespace, { name: link.name });
  if (first === undefined || status?.reversalBegunBy !== undefined) return undefined;
  const root = followChain(graph, first).last;
  const members = listFamily(graph, namespace, [first, root].flatMap(listPartLinks), 'chain');
  return {
    root,
    members,
    owing: members.filter(({ stub }) => stub?.owes !== undefined),
    open: members
      .flatMap(({ metadata }) => graph.followersOf(namespace, metadata.name))
      .filter((run) => isOpenRun(run) && (run.spec.approval === undefined || hasStarted(run))),
  };
}
