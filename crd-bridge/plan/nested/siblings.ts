import { ANNOTATIONS } from '../../../api/core/group.js';
import { readNesting } from '../../../api/plan/order/nesting.js';
import { findParentReference } from '../../../api/plan/related-executions.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';

const firstPartOf = ({ metadata, status }: DRPlanExecution): string | undefined =>
  status?.continues?.parts[0]?.uid ?? metadata.uid;

/** The first parts of the chains in which an execution is nested, innermost first. A user's continuation counts as its chain does. */
export function listOuterRuns<Execution extends DRPlanExecution>(
  execution: Execution,
  find: (uid: string) => Execution | undefined,
): Execution[] {
  const firstOf = (one: Execution): Execution => find(firstPartOf(one) ?? '') ?? one;
  const outer: Execution[] = [];
  for (let inner = firstOf(execution); ;) {
    const parent = find(findParentReference(inner)?.uid ?? '');
    if (parent === undefined || outer.includes(firstOf(parent))) return outer;
    inner = firstOf(parent);
    outer.push(inner);
  }
}

/**
 * The runs of a nested execution's plan by other actions of the same recovery, as for the items of a `forEach`. The outer plan
 * orders them, and a continuation changes the order of their starts (S9.6).
 */
export function findSiblings<Execution extends DRPlanExecution>(
  execution: DRPlanExecution,
  executions: readonly Execution[],
): { uids: Set<string | undefined>; isContinued: boolean } {
  if (findParentReference(execution) === undefined && execution.status?.continues === undefined)
    return { uids: new Set(), isContinued: false };
  const byUid = new Map(executions.map((one) => [one.metadata.uid, one]));
  const locate = (one: DRPlanExecution): { root: DRPlanExecution | undefined; path: string } => {
    const outer = listOuterRuns(one, (uid) => byUid.get(uid));
    const path = [byUid.get(firstPartOf(one)) ?? one, ...outer].map(
      ({ metadata }) => readNesting(metadata.annotations?.[ANNOTATIONS.nestedIn])?.at,
    );
    return { root: outer.at(-1), path: path.join() };
  };
  const { root, path } = locate(execution);
  // Another round of the same action has the same path, and replaces this one.
  const siblings = executions
    .filter(({ spec }) => spec.planRef === execution.spec.planRef && spec.operationType === 'Execute')
    .filter((one) => {
      const other = locate(one);
      return root !== undefined && other.root === root && other.path !== path;
    });
  return {
    uids: new Set(siblings.map(({ metadata }) => metadata.uid)),
    isContinued:
      root?.status?.continuedBy !== undefined ||
      siblings.some(({ status }) => status?.continues !== undefined),
  };
}
