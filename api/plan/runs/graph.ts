/** An index of executions by their links, so that a question about one does not read all. `relations.ts` has the questions. */
import type { DRPlanExecution } from '../types.js';
import { originalNameOf } from './copy-name.js';
import { isOpenRun, nestingOf, parentLinkOf, type RunLink } from './links.js';
import { isRevertedOrReversed } from './reversal.js';

/** Follows a link. One with a UID does not lead to another execution that has taken its name. */
export interface RunFinder<Run> {
  find(namespace: string | undefined, link: RunLink): Run | undefined;
}

/** Also follows links backwards. The execution that they refer to may have been deleted. */
export interface RunGraph<Run> extends RunFinder<Run> {
  ofPlan(namespace: string | undefined, plan: string): Run[];
  /** Subsets of `ofPlan` for the questions that every run asks, so that their cost does not grow with the history. */
  openOfPlan(namespace: string | undefined, plan: string): Run[];
  unrevertedOfPlan(namespace: string | undefined, plan: string): Run[];
  /** The runs of other plans that are nested in this plan, at any depth. */
  withinPlan(namespace: string | undefined, plan: string): Run[];
  nestedIn(namespace: string | undefined, parent: RunLink): Run[];
  laterPartsOf(namespace: string | undefined, part: RunLink): Run[];
  /** The executions that ask to revert or continue the one of this name, including refused ones. */
  followersOf(namespace: string | undefined, name: string): Run[];
  /** The copies of the deleted executions that had this name. */
  copiesOf(namespace: string | undefined, name: string): Run[];
}

export interface WritableRunGraph<Run> extends RunGraph<Run> {
  /** Replaces the execution of the same name. */
  set(run: Run): void;
  delete(run: Run): void;
}

const keyOf = (namespace: string | undefined, name: string | undefined): string => `${namespace}/${name}`;

const matchUid = <Run extends DRPlanExecution>(run: Run | undefined, { uid }: RunLink): Run | undefined =>
  uid === undefined || run?.metadata.uid === uid ? run : undefined;

/** @param identity `name` for copies from several sites, each of which has its own UIDs */
export function createRunGraph<Run extends DRPlanExecution>(
  runs: Iterable<Run> = [],
  identity: keyof RunLink = 'uid',
): WritableRunGraph<Run> {
  const named = new Map<string, Run>();
  // The API server also stores an execution without a spec.
  const indexes = {
    plan: createIndex<Run>(({ spec }) => [spec?.planRef]),
    open: createIndex<Run>((run) => (isOpenRun(run) ? [run.spec?.planRef] : [])),
    unreverted: createIndex<Run>((run) =>
      run.spec?.operationType === 'Execute' && !isRevertedOrReversed(run) ? [run.spec.planRef] : [],
    ),
    outerPlan: createIndex<Run>((run) => nestingOf(run)?.plans ?? []),
    parent: createIndex<Run>((run) => [parentLinkOf(run)?.[identity]]),
    part: createIndex<Run>(({ status }) => status?.continues?.parts.map((part) => part[identity]) ?? []),
    copy: createIndex<Run>(({ metadata: { name } }) =>
      originalNameOf(name) === name ? [] : [originalNameOf(name)],
    ),
    earlier: createIndex<Run>(({ spec }) => [spec?.revertExecutionRef, spec?.continueExecutionRef]),
  };
  const graph: WritableRunGraph<Run> = {
    find: (namespace, link) =>
      matchUid(named.get(keyOf(namespace, link.name)), identity === 'uid' ? link : { name: link.name }),
    ofPlan: indexes.plan.list,
    openOfPlan: indexes.open.list,
    unrevertedOfPlan: indexes.unreverted.list,
    withinPlan: indexes.outerPlan.list,
    nestedIn: (namespace, link) => indexes.parent.list(namespace, link[identity]),
    laterPartsOf: (namespace, link) => indexes.part.list(namespace, link[identity]),
    followersOf: indexes.earlier.list,
    copiesOf: indexes.copy.list,
    set(run) {
      graph.delete(run);
      named.set(keyOf(run.metadata.namespace, run.metadata.name), run);
      for (const index of Object.values(indexes)) index.add(run);
    },
    delete({ metadata: { namespace, name } }) {
      const known = named.get(keyOf(namespace, name));
      named.delete(keyOf(namespace, name));
      if (known !== undefined) for (const index of Object.values(indexes)) index.remove(known);
    },
  };
  for (const run of runs) graph.set(run);
  return graph;
}

interface Index<Run> {
  list: (namespace: string | undefined, value: string | undefined) => Run[];
  add(run: Run): void;
  remove(run: Run): void;
}

function createIndex<Run extends DRPlanExecution>(
  valuesOf: (run: Run) => (string | undefined)[],
): Index<Run> {
  const groups = new Map<string, Set<Run>>();
  const keysOf = (run: Run): string[] =>
    valuesOf(run).flatMap((value) => (value ? keyOf(run.metadata.namespace, value) : []));
  return {
    list: (namespace, value) => [...(groups.get(keyOf(namespace, value)) ?? [])],
    add(run) {
      for (const key of keysOf(run)) groups.set(key, (groups.get(key) ?? new Set<Run>()).add(run));
    },
    remove(run) {
      for (const key of keysOf(run)) {
        groups.get(key)?.delete(run);
        if (groups.get(key)?.size === 0) groups.delete(key);
      }
    },
  };
}

/**
 * Answers a pure question from live reads, for decisions that a stale or trimmed cache must not make. It asks again
 * after each execution that the question needed, until none is missing.
 *
 * @param read reads from the namespace that the question is about
 */
export async function askLive<Run extends DRPlanExecution, Answer>(
  read: (name: string) => Promise<Run | undefined>,
  question: (runs: RunFinder<Run>) => Answer,
): Promise<Answer> {
  const known = new Map<string, Run | undefined>();
  for (;;) {
    let missing: string | undefined;
    const answer = question({
      find(_namespace, link) {
        if (!known.has(link.name)) missing ??= link.name;
        return matchUid(known.get(link.name), link);
      },
    });
    if (missing === undefined) return answer;
    known.set(missing, await read(missing));
  }
}
