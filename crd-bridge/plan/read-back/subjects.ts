/** Finds the executions whose writes make up one recovery. */
import { isFencedDrill } from '../drill/result.js';
import { hasUnreadableEffect, writesObjects } from '../../../api/plan/read-back/writing-actions.js';
import type { HoldFacts } from '../../../api/plan/read-back/verdicts.js';
import { MAX_NESTING, type Nesting } from '../../../api/plan/order/nesting.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { isOpenRun, listPartLinks, nestingOf } from '../../../api/plan/runs/links.js';
import { formatOwedCommand, listOwedSteps } from '../../../api/plan/runs/owed-steps.js';
import { followChain, listFamily } from '../../../api/plan/runs/relations.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { hasEffects } from '../../../api/plan/undo/effects.js';
import { readLiveExecution } from '../executions.js';
import type { DrDeps } from '../types.js';
import type { ReadBackRequest, Subject } from './request.js';
import { listEndedWrites } from '../effects/query.js';
import { listRepeatedRuns, listUnrevertedFamily } from '../effects/attempts.js';
import { isRevertedOrReversed } from '../../../api/plan/runs/reversal.js';

type SubjectDeps = Pick<DrDeps, 'caches' | 'kube' | 'snapshots'>;

async function readAll({ kube }: SubjectDeps, runs: readonly DRPlanExecution[]): Promise<DRPlanExecution[]> {
  const found = await Promise.all(
    runs.map(({ metadata }) => readLiveExecution(kube, metadata.namespace, metadata.name)),
  );
  return found
    .filter((run) => run !== undefined)
    .filter((run) => !isOpenRun(run) && !isFencedDrill(run.status));
}

/** The execution, and those nested in it that are still in effect. */
export async function listWithNested(deps: SubjectDeps, execution: DRPlanExecution): Promise<Subject[]> {
  const parts = listPartLinks(execution);
  const nested = listFamily(deps.caches.graph, execution.metadata.namespace, parts, 'chain').filter(
    ({ metadata, spec }) =>
      spec.operationType === 'Execute' && parts.every(({ name }) => name !== metadata.name),
  );
  const inEffect = (await readAll(deps, nested)).filter(
    (run) => (hasEffects(run.status) && !isRevertedOrReversed(run)) || listOwedSteps(run).length > 0,
  );
  return [execution, ...inEffect].map((one) => ({ execution: one }));
}

/** The Plan action of a run that contains another run, at any depth. */
export function findPlanAction(
  { caches: { graph } }: Pick<DrDeps, 'caches'>,
  outer: DRPlanExecution,
  run: DRPlanExecution,
): PlacedAction | undefined {
  const { namespace } = outer.metadata;
  let current: DRPlanExecution | undefined = run;
  for (let depth = 0; current !== undefined && depth <= MAX_NESTING; depth += 1) {
    // A user's continuation of a nested run is not annotated.
    const nesting: Nesting | undefined = listPartLinks(current)
      .flatMap((part) => graph.find(namespace, part) ?? [])
      .flatMap((part) => nestingOf(part) ?? [])[0];
    if (nesting === undefined) return undefined;
    if (listPartLinks(outer).some(({ name }) => name === nesting.parent.name))
      return listPlacedActions(outer.status?.stageStatuses ?? []).find(
        ({ position }) => position === nesting.at,
      );
    current = graph.find(namespace, { name: nesting.parent.name });
  }
  return undefined;
}

/** A run that repeats an attempt finds that attempt's values, so only the attempt has recorded a change. */
export async function listEarlierAttempts(deps: SubjectDeps, execution: DRPlanExecution): Promise<Subject[]> {
  const attempts = listRepeatedRuns(deps, execution).flatMap((run) => listUnrevertedFamily(deps.caches, run));
  return (await readAll(deps, attempts)).map((attempt) => ({ execution: attempt, isEarlierAttempt: true }));
}

/** Adds what decides whether the writes of a recovery should still hold. The first subject is the outermost. */
export async function withOtherRuns(deps: SubjectDeps, all: readonly Subject[]): Promise<Subject[]> {
  const [outer] = all;
  // With a skip, a user has accepted the state of a nested run's targets.
  const own = all.filter(
    ({ execution }) =>
      outer && findPlanAction(deps, outer.execution, execution)?.status.reason !== 'SkippedByUser',
  );
  const names = new Set(own.map(({ execution }) => execution.metadata.name));
  const subjects: Subject[] = [];
  for (const { execution } of own) {
    const ends = await listEndedWrites(deps, execution);
    // The worker orders the recovery's own writes, because only it sees their values.
    subjects.push({ execution, ends: ends.filter(({ by = '' }) => !names.has(by)) });
  }
  return [...subjects, ...(own[0] === undefined ? [] : await listEarlierAttempts(deps, own[0].execution))];
}

export const hasWrites = ({ execution }: Subject): boolean =>
  listActionStatuses(execution.status?.stageStatuses).some(writesObjects);

export const listSilent = ({ status }: DRPlanExecution): ReadBackRequest['silent'] =>
  listActionStatuses(status?.stageStatuses).flatMap(({ unreachable }) =>
    unreachable === undefined ? [] : { kind: unreachable.kind, name: unreachable.name },
  );

export const describeSubjects = (subjects: readonly Subject[]): Omit<HoldFacts, 'readings'> => ({
  unreadable: subjects
    .flatMap(({ execution }) => listActionStatuses(execution.status?.stageStatuses))
    .filter(hasUnreadableEffect).length,
  owed: subjects.flatMap(({ execution }) =>
    listOwedSteps(execution).map((step) => ({ ...step, command: formatOwedCommand(execution.metadata) })),
  ),
});

/** The last part of each run that a Plan action has started, if a revert would undo it. */
export async function readNestedRuns(
  { caches: { graph }, kube }: Pick<DrDeps, 'caches' | 'kube'>,
  parent: DRPlanExecution,
  position: string,
): Promise<DRPlanExecution[]> {
  const { namespace } = parent.metadata;
  const names = listPartLinks(parent)
    .flatMap((part) => graph.nestedIn(namespace, part))
    .filter((run) => run.spec.operationType === 'Execute' && nestingOf(run)?.at === position)
    .map((run) => followChain(graph, run).last.metadata.name);
  const runs = await Promise.all([...new Set(names)].map((name) => readLiveExecution(kube, namespace, name)));
  return runs
    .filter((run) => run !== undefined)
    .filter((run) => !isOpenRun(run) && run.status?.revertedBy === undefined);
}
