/** Finds the successful actions of a run whose writes another client has undone (S14.10, S14.12, S14.14). */
import { formatTruncatedList } from '../../../api/core/text.js';
import { findOwningApplication } from '../../../api/plan/application/moves.js';
import { findOverwrites, type RunWrites } from '../../../api/plan/effects/ends.js';
import type { Reading, Readings, UndoneAction } from '../../../api/plan/read-back/types.js';
import { isOpenRun, listPartLinks } from '../../../api/plan/runs/links.js';
import { hasRecovered, repeatsOwedStops } from '../../../api/plan/runs/owed-steps.js';
import { followChain, listFamily, listNestingLevels } from '../../../api/plan/runs/relations.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { describeRun, readSnapshot } from '../effects/load.js';
import { readLiveExecution } from '../executions.js';
import { readBack, type ReadBackDeps, type Subject } from './request.js';
import {
  findPlanAction,
  hasWrites,
  listEarlierAttempts,
  listSilent,
  listWithNested,
  withOtherRuns,
} from './subjects.js';

/** A run goes on that much later at most, if a target has just become silent. */
export const LIMIT_MS = 4000;
const MAX_NAMED = 3;

/** The runs that were read, and what was found. */
export interface Findings {
  subjects: readonly Subject[];
  readings: Readings;
}

/** Attributes the readings that count to the run's own actions. What a nested run wrote belongs to its Plan action. */
export function listUndoneActions(
  deps: Pick<ReadBackDeps, 'caches'>,
  run: DRPlanExecution,
  { subjects, readings: { listed } }: Findings,
  counts: (reading: Reading) => boolean,
): UndoneAction[] {
  const undone = listed.filter((reading) => reading.result === 'Undone' && counts(reading));
  if (undone.length === 0) return [];
  const { name } = run.metadata;
  const nested = new Map(
    subjects
      .filter(({ isEarlierAttempt }) => isEarlierAttempt !== true)
      .map(({ execution }) => [execution.metadata.name, findPlanAction(deps, run, execution)?.position]),
  );
  const locate = (reading: Reading): string | undefined => {
    // An earlier attempt has made the change, and the run has found it done.
    const own = nested.has(reading.execution)
      ? reading
      : listed.findLast(({ execution, object }) => nested.has(execution) && object === reading.object);
    return own?.execution === name ? own.at : nested.get(own?.execution ?? '');
  };
  const positions = undone.map(locate);
  return listPlacedActions(run.status?.stageStatuses ?? []).flatMap(({ position: at, type, status }) => {
    const found = undone[positions.indexOf(at)];
    if (found === undefined || status.phase !== 'Succeeded') return [];
    const isRepeatable =
      type !== 'Plan' &&
      status.clusterStatuses === undefined &&
      !listed.some((one) => one.execution === name && one.at === at && one.isUnrepeatable === true);
    const mayFence = undone.some((one, index) => positions[index] === at && one.mayFence === true);
    return { execution: name, at, detail: `${found.object}: ${found.detail}`, isRepeatable, mayFence };
  });
}

/** The name of the last part of the outermost run around an execution. */
function findOuterRun(
  { caches: { graph } }: Pick<ReadBackDeps, 'caches'>,
  namespace: string | undefined,
  name: string,
): string | undefined {
  const run = graph.find(namespace, { name });
  const outer = run && listNestingLevels(graph, run, 'chain').at(-1)?.outer;
  return outer && followChain(graph, outer).last.metadata.name;
}

/** Names the actions, and the commands that lead on. They belong to one execution. */
export function describeUndoneActions(
  deps: Pick<ReadBackDeps, 'caches'>,
  namespace: string | undefined,
  actions: readonly UndoneAction[],
): string {
  const name = actions[0]?.execution ?? '';
  const outer = findOuterRun(deps, namespace, name);
  const rest = outer === undefined ? '' : `; then finish the run around it with "drover continue ${outer}"`;
  const found = formatTruncatedList(
    actions.map(({ at, detail }) => `${at} (${detail})`),
    MAX_NAMED,
  );
  const choice = (flag: string): string => actions.map(({ at }) => `${flag} ${at}`).join(' ');
  return `no longer in effect: ${found}; check the targets, then run "drover continue ${name} --reason TEXT" with ${choice('--repeat')} to write again, or with ${choice('--skip')} to accept that${rest}`;
}

/**
 * Reads back what the remaining actions rely on. Unlike at the end of a run, the write of an unrelated run counts as an
 * undo, because a person may have restarted a site with another plan.
 *
 * @param runs a run, and then those around it
 * @returns the actions of each run
 */
export async function readUndoneActions(
  deps: ReadBackDeps,
  runs: readonly [DRPlanExecution, ...DRPlanExecution[]],
  options: { occasion: string; isEmergency: boolean },
): Promise<UndoneAction[][]> {
  const families = await Promise.all(runs.map((run) => listWithNested(deps, run)));
  const own = [...new Map(families.flat().map((one) => [one.execution.metadata.name, one])).values()];
  if (!own.some(hasWrites)) return [];
  const running = await listRunningWrites(deps, runs);
  const subjects = await Promise.all(
    own.map(async ({ execution }): Promise<Subject> => {
      if (running.length === 0) return { execution };
      const written = describeRun(execution, await readSnapshot(deps, execution));
      return { execution, ends: findOverwrites(written, running) };
    }),
  );
  subjects.push(...(await listEarlierAttempts(deps, runs[0])));
  const readings = await readBack(deps, {
    subjects,
    occasion: options.occasion,
    expects: 'written',
    limitMs: LIMIT_MS,
    silent: options.isEmergency ? runs.flatMap((run) => listSilent(run) ?? []) : [],
  });
  return runs.map((run) =>
    listUndoneActions(deps, run, { subjects, readings }, ({ isUndeployed }) => isUndeployed !== true),
  );
}

/** The recovery's own writes that have no record to compare yet, as if they had just been made. */
async function listRunningWrites(deps: ReadBackDeps, runs: readonly DRPlanExecution[]): Promise<RunWrites[]> {
  const open = runs.filter(isOpenRun);
  const nested = listFamily(
    deps.caches.graph,
    runs[0]?.metadata.namespace,
    open.flatMap(listPartLinks),
    'chain',
  )
    .filter(isOpenRun)
    .filter(({ metadata }) => runs.every((run) => run.metadata.uid !== metadata.uid));
  return Promise.all(
    [...open, ...nested].map(async (run) => ({
      run,
      writes: describeRun(run, await readSnapshot(deps, run))
        .writes.filter(({ effect }) => effect === 'Unknown' || (effect === 'Done' && !open.includes(run)))
        .map((write) => ({ ...write, effect: 'Done' as const, at: Number.MAX_SAFE_INTEGER })),
    })),
  );
}

/**
 * A catch-up comes weeks later, and does only what it is asked for. A preempted run is read once it has ended. Every attempt
 * to start the continuation gets the same answer, because they share one workflow.
 */
export async function readUndoneBeforeContinuation(
  deps: ReadBackDeps,
  { metadata, spec }: DRPlanExecution,
  predecessor: DRPlanExecution,
): Promise<UndoneAction[]> {
  if (hasRecovered(predecessor) || isOpenRun(predecessor)) return [];
  const options = { occasion: `continue ${metadata.uid}`, isEmergency: spec.runMode === 'Emergency' };
  const undone = (await readUndoneActions(deps, [predecessor], options)).flat();
  const stops = options.isEmergency ? listStopsOfMove(deps, predecessor) : [];
  return [...undone, ...stops.filter(({ at }) => !undone.some((one) => one.at === at))];
}

/** A site that is lost now may have run again since its stop. So a move stops it once more, or owes that (O13.7). */
function listStopsOfMove(
  { caches }: ReadBackDeps,
  { metadata, spec, status }: DRPlanExecution,
): UndoneAction[] {
  const plan = caches.plans.get(metadata.namespace, spec.planRef);
  if (plan === undefined || findOwningApplication(plan) === undefined) return [];
  const detail = 'the old site may have run again';
  return listPlacedActions(status?.stageStatuses ?? [])
    .filter(
      (one) => one.path.startsWith('stop/') && one.type === 'Workloads' && one.status.phase === 'Succeeded',
    )
    .map(({ position: at }) => ({
      execution: metadata.name,
      at,
      detail,
      isRepeatable: true,
      mayFence: true,
    }));
}

/**
 * Reads the whole recovery before `--owed` (S9.26). A later run that has written the same fields may have moved back, so its
 * writes end nothing here.
 *
 * @returns the writes that are undone, as a phrase
 */
export async function readUndoneRecovery(
  deps: ReadBackDeps,
  { metadata: { namespace, uid }, spec }: DRPlanExecution,
  predecessor: DRPlanExecution,
): Promise<string | undefined> {
  if (!repeatsOwedStops(spec) || !hasRecovered(predecessor)) return undefined;
  const outer = findOuterRun(deps, namespace, predecessor.metadata.name);
  const root = outer === undefined ? undefined : await readLiveExecution(deps.kube, namespace, outer);
  const all = await withOtherRuns(deps, await listWithNested(deps, root ?? predecessor));
  const { listed } = await readBack(deps, {
    subjects: all.map((subject) => ({ ...subject, ends: [] })),
    occasion: `owed ${uid}`,
    expects: 'written',
    limitMs: LIMIT_MS,
  });
  const undone = listed.flatMap(({ result, object, detail }) =>
    result === 'Undone' ? `${object}: ${detail}` : [],
  );
  return undone.length === 0 ? undefined : formatTruncatedList(undone, MAX_NAMED);
}
