/**
 * Catches up on the stops that an Executed plan owes, once their target answers again (S9.20). The plan of the outermost
 * run acts for its nested runs. A crash loses nothing, because the executions are the only record of the attempts.
 */
import type { Condition } from '../../../api/core/schema.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { isAutomaticCatchUp } from '../../../api/plan/runs/automatic-catch-up.js';
import { isOpenRun } from '../../../api/plan/runs/links.js';
import { listNestingLevels } from '../../../api/plan/runs/relations.js';
import type { DRPlan, DRPlanStatus } from '../../../api/plan/types.js';
import { enqueueOn, getCachedObject, type Controller } from '../../core/controller.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import type { Services } from '../../core/services.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import { readLiveExecution } from '../executions.js';
import { isStandby } from '../journal/standby.js';
import type { ReadBackDeps, Subject } from '../read-back/request.js';
import { listWithNested } from '../read-back/subjects.js';
import { createEvaluationSlots } from '../readiness/slots.js';
import { reviewOppositeRuns } from '../reversal/opposite-runs.js';
import { StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import { readSnapshot } from '../start/work-source.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { CAUGHT_UP, createCatchUpMetrics, type CatchUpState } from './condition.js';
import { decideForRun, type DueCatchUp } from './decide.js';
import { probeStep, readNewSite, type Evidence } from './evidence.js';
import { buildCatchUp, createCatchUp } from './executions.js';
import { createProber, PROBE_INTERVAL_MS, type Prober } from './prober.js';
import { findRecovery, type Recovery } from './recovery.js';
import { listSteps, type Step } from './steps.js';
import type { HolderDeps } from '../lock/opposite-release.js';

type Deps = ReadBackDeps & HolderDeps & Pick<DrDeps, 'events' | 'journal' | 'writer'>;
type ControllerDeps = Deps & { probe: Prober; takeTurn: () => boolean };

/** A site returns for all its applications at once. Their reads of the new site would time out together, and leave it running. */
const MAX_CATCH_UPS = 16;
const BUSY_POLL_MS = 1000;
const HELD_POLL_MS = 60_000;
/** After this time, the team may have moved back, so a new site that recovers no longer stops the old one. */
const MAX_DOUBT_MS = 60_000;

export function createCatchUpController(
  { gate, metrics }: Pick<Services, 'gate' | 'metrics'>,
  base: Deps,
): Controller {
  let enqueue: (key: string) => void = () => undefined;
  const turns = createEvaluationSlots(MAX_CATCH_UPS, (key) => enqueue(key));
  const probe = createProber((step, interval) => probeStep(base, step, interval));
  const deps = { ...base, probe };
  const { plans, executions, graph } = deps.caches;
  createCatchUpMetrics(metrics.registry, () => plans.list());
  const keysOf = (candidates: readonly DRPlan[]): string[] =>
    candidates
      .filter((plan) => findState(plan) !== undefined || findOwnRecovery(deps, plan)?.owing[0] !== undefined)
      .map(keyOf);
  const findOutermostPlan = (run: CachedExecution): DRPlan | undefined => {
    const { namespace } = run.metadata;
    const continued = graph.find(namespace, { name: run.spec?.continueExecutionRef ?? '' }) ?? run;
    const outermost = listNestingLevels(graph, continued, 'chain').at(-1)?.outer ?? continued;
    return plans.get(namespace, outermost.spec?.planRef);
  };
  return {
    cache: plans,
    name: 'DRPlanCatchUp',
    reconciler: {
      async reconcile(key) {
        const plan = getCachedObject(plans, key);
        let isInLine = false;
        const takeTurn = (): boolean => !(isInLine = !turns.acquire(key));
        try {
          if (plan === undefined) return undefined;
          return gate.closed() === undefined
            ? await reconcilePlan({ ...deps, takeTurn }, plan)
            : PROBE_INTERVAL_MS;
        } finally {
          const isCatchingUp = plan && findOwnRecovery(deps, plan)?.open.some(isAutomaticCatchUp);
          if (!isInLine && isCatchingUp !== true) turns.release(key);
        }
      },
      watches: [
        { connect: (queue) => void (enqueue = (key) => queue.add(key)) },
        enqueueOn(plans, ({ object }) => keysOf([object])),
        enqueueOn(executions, ({ object }) => {
          const plan = isOpenRun(object) ? undefined : findOutermostPlan(object);
          return plan === undefined ? [] : keysOf([plan]);
        }),
      ],
      resyncKeys: () => keysOf(plans.list()),
    },
  };
}

const findState = ({ status }: DRPlan): Condition | undefined => findCondition(status?.conditions, CAUGHT_UP);

function findOwnRecovery(deps: Deps, plan: DRPlan): Recovery | undefined {
  const { graph } = deps.caches;
  const recovery = isStandby(deps) ? undefined : findRecovery(graph, plan);
  return recovery && listNestingLevels(graph, recovery.root, 'chain').length === 0 ? recovery : undefined;
}

/** A catch-up, a revert and another run of one of the plans all change what is owed. */
function isBusy({ caches: { plans } }: Deps, { root, owing, open }: Recovery): boolean {
  const isLocked = ({ metadata, spec }: CachedExecution): boolean =>
    plans.get(metadata.namespace, spec.planRef)?.status?.currentExecution !== undefined;
  return open.length > 0 || isOpenRun(root) || [root, ...owing].some(isLocked);
}

/** @returns the requeue delay in milliseconds */
async function reconcilePlan(deps: ControllerDeps, plan: DRPlan): Promise<number | undefined> {
  const recovery = findOwnRecovery(deps, plan);
  if (recovery !== undefined && isBusy(deps, recovery)) return BUSY_POLL_MS;
  if (recovery?.owing[0] === undefined) {
    await deps.writer.status(
      deps.caches.plans,
      refOf(plan),
      (now) => findState(now) && withoutState(now.status),
    );
    return undefined;
  }
  // A condition from before the last catch-up is about other steps.
  const endedAt = Math.max(
    ...recovery.members.map(({ status }) => Date.parse(status?.completionTime ?? '') || 0),
  );
  const stored = findState(plan);
  const known = Date.parse(stored?.lastTransitionTime ?? '') >= endedAt ? stored : undefined;
  if (known?.reason === 'NewSiteNotProven' && known.status === 'False') return undefined;

  const states = await catchUp(deps, plan, recovery, known);
  const state = states.find(({ status }) => status === 'False') ?? states[0];
  if (state === undefined) return BUSY_POLL_MS;
  await recordState(deps, plan, state, { known, notBefore: endedAt });
  // A plan in line is enqueued when it has its turn.
  if (states.every(({ reason }) => reason === 'CatchUpManual' || reason === 'WaitingForTurn'))
    return undefined;
  return states.every(({ reason }) => reason === 'CatchUpHeld' || reason === 'CatchUpManual')
    ? HELD_POLL_MS
    : PROBE_INTERVAL_MS - (Date.now() % PROBE_INTERVAL_MS);
}

/** @returns nothing if the cache was out of date */
async function catchUp(
  deps: ControllerDeps,
  plan: DRPlan,
  recovery: Recovery,
  known: Condition | undefined,
): Promise<CatchUpState[]> {
  const root = await readLiveExecution(deps.kube, plan.metadata.namespace, recovery.root.metadata.name);
  if (root === undefined || root.status?.continuedBy !== undefined) return [];
  const subjects = await listWithNested(deps, root);
  const steps = await readSteps(deps, subjects);
  if (typeof steps === 'string') return [{ status: 'Unknown', reason: 'CatchUpManual', message: steps }];
  const decisions = (
    await Promise.all(subjects.map(({ execution }) => decideForRun(deps, execution, { root, steps })))
  ).flat();
  const states = decisions.filter((decision) => decision.kind === 'state');
  // Runs of one plan take turns at its lock.
  const due = decisions
    .filter((decision) => decision.kind === 'due')
    .filter((one, index, all) => all.findIndex((other) => planOf(other) === planOf(one)) === index);
  if (due[0] === undefined) return states;
  // The minute of a doubt must not be spent in line.
  if (known?.reason !== 'NewSiteNotProven' && !deps.takeTurn()) {
    const message = `the old site answers again, and ${MAX_CATCH_UPS} other plans catch up first`;
    return [{ status: 'Unknown', reason: 'WaitingForTurn', message }, ...states];
  }

  const doubt = findDoubt(await readNewSite(deps, subjects, steps), due);
  if (doubt !== undefined) return [describeDoubt(doubt, due[0], known)];
  // The reads took time. The start of a nested run's catch-up does not know the outer plan's failback.
  const latest = getCachedObject(deps.caches.plans, keyOf(plan));
  const now = latest && findOwnRecovery(deps, latest);
  if (latest === undefined || now?.root.metadata.uid !== root.metadata.uid || isBusy(deps, now ?? recovery))
    return [];
  const { refusal: opposite } = await reviewOppositeRuns(deps, buildCatchUp(root, '', []), latest, false);
  if (opposite !== undefined) return [{ status: 'False', reason: 'CatchUpHeld', message: opposite.message }];
  for (const { execution } of due) await createCatchUp(deps, execution);
  const message = `execution "${due[0].execution.metadata.name}" does the owed steps whose target answers again`;
  return [{ status: 'Unknown', reason: 'CatchingUp', message }, ...states];
}

const planOf = ({ execution }: DueCatchUp): string => execution.spec.planRef;

/** @returns the cause instead, if a snapshot is lost */
async function readSteps(deps: Deps, subjects: readonly Subject[]): Promise<Step[] | string> {
  const read = async ({ execution }: Subject): Promise<Step[]> => {
    const {
      metadata: { namespace = 'default' },
      status,
    } = execution;
    return listSteps(
      execution,
      await readSnapshot(deps, { name: '', digest: '', ...status?.snapshotRef, namespace }),
    );
  };
  try {
    return (await Promise.all(subjects.map(read))).flat();
  } catch (error) {
    if (error instanceof StartRejectedError) return error.refusal.message;
    throw error;
  }
}

type Doubt = Extract<Evidence, { kind: 'doubt' }>;

function findDoubt(evidence: Evidence, due: readonly DueCatchUp[]): Doubt | undefined {
  if (evidence.kind === 'doubt') return evidence;
  const shared = due.flatMap(({ clusters }) => clusters).find((one) => evidence.clusters.has(one));
  return shared === undefined
    ? undefined
    : {
        kind: 'doubt',
        cause: `it runs in cluster ${shared}, which the owed steps would change`,
        isFinal: true,
      };
}

function describeDoubt(
  { cause, isFinal }: Doubt,
  { execution }: DueCatchUp,
  known: Condition | undefined,
): CatchUpState {
  const since = known?.reason === 'NewSiteNotProven' ? Date.parse(known.lastTransitionTime ?? '') : Infinity;
  const asks = isFinal || Date.now() - since >= MAX_DOUBT_MS;
  // The steps are named, because an undone write refuses `--owed`.
  const { continueExecutionRef: name, repeatActions = [] } = execution.spec;
  const repeats = repeatActions.map((position) => `--repeat ${position}`).join(' ');
  const advice = asks
    ? `if the new site is live, run "drover continue ${name} ${repeats} --reason TEXT"; if you have moved back, end the run with "drover revert --skip-all"`
    : 'Drover reads it again for a minute';
  return {
    status: asks ? 'False' : 'Unknown',
    reason: 'NewSiteNotProven',
    message: `the old site answers again, and is left alone because the new site is not known to be live: ${cause}; ${advice}`,
  };
}

/** The end of a nested run's catch-up does not change this plan, so this also requests a new `EffectsHold`. */
const withoutState = ({ conditions, effectsCheck, ...status }: DRPlanStatus = {}): DRPlanStatus => ({
  ...status,
  conditions: conditions?.filter(({ type }) => type !== CAUGHT_UP),
  ...(effectsCheck && { effectsCheck: { ...effectsCheck, inputs: '' } }),
});

/** The time of the condition is that of its reason, because the limit for a doubt counts from it. */
async function recordState(
  { caches, events, writer }: Deps,
  plan: DRPlan,
  { status, reason, message }: CatchUpState,
  { known, notBefore }: { known: Condition | undefined; notBefore: number },
): Promise<void> {
  const isSame = known?.reason === reason && known.status === status;
  const time =
    (isSame && known.lastTransitionTime) || new Date(Math.max(Date.now(), notBefore)).toISOString();
  const result = await writer.status(caches.plans, refOf(plan), (now) => {
    // Otherwise another replica was faster.
    if (findState(now)?.lastTransitionTime !== findState(plan)?.lastTransitionTime) return undefined;
    const conditions = now.status?.conditions?.filter(({ type }) => isSame || type !== CAUGHT_UP);
    return {
      ...now.status,
      conditions: setCondition(conditions, { type: CAUGHT_UP, status, reason, message }, time),
    };
  });
  if (result.kind !== 'written' || isSame || (status !== 'False' && reason !== 'CatchingUp')) return;
  const type = status === 'False' ? FAILURE_EVENT : 'Normal';
  events.record(result.object, { type, reason, action: 'CatchUp', message, key: time });
}
