/**
 * How executions belong together: as parts of a chain of continuations, nested in each other, or as reverts. A walk ends
 * at a deleted execution, and visits none twice, because edited links can form a cycle.
 */
import { FINALIZERS } from '../../core/group.js';
import type { DRPlanExecution } from '../types.js';
import type { RunFinder, RunGraph } from './graph.js';
import { byNewestStart, isOpenRun, listPartLinks, nestingOf, parentLinkOf, type RunLink } from './links.js';

/** A user may have continued a run several times. `isWhole` is false if the part after `last` has been deleted. */
export function followChain<Run extends DRPlanExecution>(
  runs: RunFinder<Run>,
  first: Run,
): { last: Run; isWhole: boolean } {
  const seen = new Set<string>();
  for (let last = first; ;) {
    seen.add(last.metadata.name);
    const link = last.status?.continuedBy;
    const next = link && !seen.has(link.name) ? runs.find(last.metadata.namespace, link) : undefined;
    if (next === undefined) return { last, isWhole: link === undefined };
    last = next;
  }
}

/** The execution that a revert undoes. */
export const findReverted = <Run>(
  runs: RunFinder<Run>,
  { metadata, spec }: DRPlanExecution,
): Run | undefined =>
  spec.revertExecutionRef ? runs.find(metadata.namespace, { name: spec.revertExecutionRef }) : undefined;

function firstPartOf<Run extends DRPlanExecution>(runs: RunFinder<Run>, run: Run): Run {
  const [first] = run.status?.continues?.parts ?? [];
  return (first && runs.find(run.metadata.namespace, first)) ?? run;
}

export interface NestingLevel<Run> {
  inner: Run;
  link: RunLink;
  /** Undefined if it has been deleted, which makes this level the last. */
  outer: Run | undefined;
}

/**
 * The levels of nesting around an execution, innermost first.
 *
 * @param of a user's continuation of a nested run has no parent, but its `chain` is nested as the first part is
 */
export function listNestingLevels<Run extends DRPlanExecution>(
  runs: RunFinder<Run>,
  run: Run,
  of: 'execution' | 'chain' = 'execution',
): NestingLevel<Run>[] {
  const levels: NestingLevel<Run>[] = [];
  const seen = new Set<string>();
  for (let outer: Run | undefined = run; outer !== undefined;) {
    seen.add(outer.metadata.name);
    const inner: Run = of === 'chain' ? firstPartOf(runs, outer) : outer;
    const link = parentLinkOf(inner);
    if (link === undefined || seen.has(link.name)) break;
    outer = runs.find(run.metadata.namespace, link);
    levels.push({ inner, link, outer });
  }
  return levels;
}

/** The outermost execution that still exists, which may be this one. */
export const findRoot = <Run extends DRPlanExecution>(runs: RunFinder<Run>, run: Run): Run =>
  listNestingLevels(runs, run).findLast(({ outer }) => outer !== undefined)?.outer ?? run;

/** These executions, and those nested in them at any depth. Of a `chain`, also the later parts of each. */
export function listFamily<Run extends DRPlanExecution>(
  graph: RunGraph<Run>,
  namespace: string | undefined,
  roots: readonly RunLink[],
  of: 'execution' | 'chain' = 'execution',
): Run[] {
  const listBelow = (link: RunLink): Run[] => [
    ...graph.nestedIn(namespace, link),
    ...(of === 'chain' ? graph.laterPartsOf(namespace, link) : []),
  ];
  const family = new Set([
    ...roots.flatMap((link) => graph.find(namespace, link) ?? []),
    ...roots.flatMap(listBelow),
  ]);
  for (const { metadata } of family) for (const run of listBelow(metadata)) family.add(run);
  return [...family];
}

/** The last run that a Plan action has started in any part of a chain. The status of an interrupted action may lack it. */
export const findNewestNested = <Run extends DRPlanExecution>(
  graph: RunGraph<Run>,
  parent: DRPlanExecution,
  position: string,
): Run | undefined =>
  listPartLinks(parent)
    .flatMap((part) => graph.nestedIn(parent.metadata.namespace, part))
    .filter((run) => run.spec.operationType === 'Execute' && run.status?.startTime !== undefined)
    .sort(byNewestStart)
    .find((run) => nestingOf(run)?.at === position);

/**
 * The runs of a nested execution's plan by other actions of the same recovery, as for the items of a `forEach`. The outer plan
 * orders them, and a continuation changes the order of their starts (S9.6).
 */
export function findSiblings(
  graph: RunGraph<DRPlanExecution>,
  execution: DRPlanExecution,
): { uids: Set<string | undefined>; isContinued: boolean } {
  const locate = (run: DRPlanExecution): { root: DRPlanExecution | undefined; path: string } => {
    const levels = listNestingLevels(graph, run, 'chain');
    const outermost = levels.findLast(({ outer }) => outer !== undefined)?.outer;
    return {
      root: outermost && firstPartOf(graph, outermost),
      path: levels.map(({ inner }) => nestingOf(inner)?.at).join(),
    };
  };
  const { root, path } = locate(execution);
  if (root === undefined) return { uids: new Set(), isContinued: false };
  const siblings = graph.ofPlan(execution.metadata.namespace, execution.spec.planRef).filter((run) => {
    const other = locate(run);
    // Another round of the same action has the same path, and replaces this one.
    return run.spec.operationType === 'Execute' && other.root === root && other.path !== path;
  });
  return {
    uids: new Set(siblings.map(({ metadata }) => metadata.uid)),
    isContinued:
      root.status?.continuedBy !== undefined ||
      siblings.some(({ status }) => status?.continues !== undefined),
  };
}

/** A terminating execution whose finalizer has been removed needs nothing any more. */
const isPresent = ({ metadata }: DRPlanExecution): boolean =>
  metadata.deletionTimestamp === undefined || metadata.finalizers?.includes(FINALIZERS.execution) === true;

/** Finds the execution that continues this one or is about to. It needs the prior state that this one owns. */
export const findSuccessor = <Run extends DRPlanExecution>(
  graph: RunGraph<Run>,
  { metadata: { namespace, name, uid } }: DRPlanExecution,
): Run | undefined =>
  graph
    .followersOf(namespace, name)
    .filter((run) => run.spec.continueExecutionRef === name && isPresent(run))
    .find((run) => isOpenRun(run) || run.status?.continues?.parts.at(-1)?.uid === uid);

/** Once the successor has finished, the deletion of its predecessor keeps a copy (S5.68). */
export function findOpenSuccessor<Run extends DRPlanExecution>(
  graph: RunGraph<Run>,
  run: DRPlanExecution,
): Run | undefined {
  const successor = findSuccessor(graph, run);
  return successor !== undefined && isOpenRun(successor) ? successor : undefined;
}

export const isOpenRevert = (run: DRPlanExecution): boolean =>
  run.spec.operationType === 'Revert' && isOpenRun(run) && isPresent(run);

/** Lists the unfinished reverts of an execution. They need its saved data, above all the prior state of objects. */
export const listOpenReverts = <Run extends DRPlanExecution>(
  graph: RunGraph<Run>,
  { metadata: { namespace, name }, spec }: DRPlanExecution,
): Run[] =>
  graph.followersOf(namespace, name).filter((run) => isOpenRevert(run) && run.spec.planRef === spec.planRef);
