import { ANNOTATIONS, LABELS } from '../../../api/core/group.js';
import { withRunInEffect } from '../deleted/recall.js';
import { errorsOf } from '../../../api/core/problem.js';
import type { Problem } from '../../../api/core/problem.js';
import { labelValue } from '../../../api/plan/naming.js';
import type { DRPlan, DRPlanStatus } from '../../../api/plan/types.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import { refOf } from '../../core/object-ref.js';
import { releaseOppositeLocks } from '../lock/opposite-release.js';
import { releaseFinishedHolder, type LockHolderState } from '../lock/rules.js';
import { lockHolderLogFields } from '../log-fields.js';
import { inspectLockHolder } from '../lock/lock-holder.js';
import { EXECUTED_CONDITION, isPlanExecuted } from '../lock/plan-state.js';
import type { DrDeps } from '../types.js';
import { setReadyFromProblems } from './dr-workflow.js';
import type { WorkflowKind } from './dr-workflow.js';
import { createPlanChecks } from './plan-checks.js';
import type { PlanChecks } from './plan-checks.js';
import { listWorkflowRefs } from './plan-references.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import { warningEvent } from '../../../api/core/warning.js';
import { giveWayToOtherPlans } from '../drill/give-way.js';
import { listUnrevertedAttempts, withAttempts } from '../effects/attempts.js';
import { preemptDrill } from '../drill/preempt.js';
import { listLockHolders } from '../lock/drill-lock.js';
import { createPreemptionStopper, type PreemptionStopper } from '../preemption/stop.js';
import { reconcileReversal, warnAboutUnknownFailbacks } from '../reversal/reverse.js';

/** Validates plans and releases stale plan locks. */
export interface PlanKind extends Omit<PlanChecks, 'learnMissing'> {
  /** @returns the requeue delay in milliseconds, or undefined for no requeue */
  reconcile(plan: DRPlan): Promise<number | undefined>;
}

/** Interval between checks of a lock whose holder is still active. */
const LOCK_CHECK_MS = 60_000;
/** Interval between checks of a lock whose execution was deleted, so that only the plan still refers to the run. */
const ORPHANED_LOCK_CHECK_MS = 5_000;

/** Creates the DRPlan reconciler. A plan has a status but no runs. */
export function createPlanKind(deps: DrDeps, workflows: WorkflowKind): PlanKind {
  const { caches, writer } = deps;
  const { check, learnMissing, ...checks } = createPlanChecks(deps, workflows);
  const preemptions = createPreemptionStopper(deps);
  // Saves one request per reconcile. The Event is deduplicated in any case.
  const warned = new Set<string>();

  function warnAboutTriggerAnnotation(plan: DRPlan): void {
    const trigger = plan.metadata.annotations?.[ANNOTATIONS.trigger];
    const key = `${plan.metadata.uid}/${trigger}`;
    if (trigger === undefined || warned.has(key)) return;
    warned.add(key);
    deps.events.record(plan, {
      type: warningEvent('TriggerIgnored'),
      reason: 'TriggerIgnored',
      action: 'Check',
      message: `annotation ${ANNOTATIONS.trigger} is ignored; create a DRPlanExecution to run the plan, and remove the annotation`,
      key: trigger,
    });
  }

  return {
    ...checks,
    check,
    async reconcile(plan) {
      if (plan.metadata.deletionTimestamp !== undefined) return undefined;
      await learnMissing(plan);
      await reconcileReversal(deps, plan);
      const attempts = await listUnrevertedAttempts(deps, plan);
      await writer.status(caches.plans, refOf(plan), (current) => {
        const now = new Date().toISOString();
        return withAttempts(
          buildPlanStatus(withRunInEffect(current, caches.graph), check(current), now),
          attempts,
          now,
        );
      });
      await labelWithWorkflow(deps, plan);
      warnAboutTriggerAnnotation(plan);
      return earliest([
        warnAboutUnknownFailbacks(deps, plan, check(plan)),
        await reconcileLocks(deps, preemptions, plan),
      ]);
    },
  };
}

/**
 * Maintains the `workflow` label on a plan that uses exactly one workflow, so that label selectors can find the plan.
 */
async function labelWithWorkflow(
  { caches, writer }: Pick<DrDeps, 'caches' | 'writer'>,
  plan: DRPlan,
): Promise<void> {
  const single = singleWorkflowLabel(plan);
  if (plan.metadata.labels?.[LABELS.workflow] === single) return;
  await writer.metadata(caches.plans, refOf(plan), ({ metadata }) => {
    const { [LABELS.workflow]: _, ...labels } = metadata.labels ?? {};
    return { labels: single === undefined ? labels : { ...labels, [LABELS.workflow]: single } };
  });
}

/** @returns the requeue delay in milliseconds, or undefined for no requeue */
async function reconcileLocks(
  deps: DrDeps,
  preemptions: PreemptionStopper,
  plan: DRPlan,
): Promise<number | undefined> {
  const latest = (): DRPlan => deps.caches.plans.get(plan.metadata.namespace, plan.metadata.name) ?? plan;
  const delays = [await preemptions.reconcile(latest())];
  for (const holder of listLockHolders(latest().status))
    delays.push(await releaseStaleLock(deps, latest(), holder));
  delays.push(...(await releaseOppositeLocks(deps, latest())).map(recheckDelayOf));
  delays.push(await preemptDrill(deps, latest()), await giveWayToOtherPlans(deps, latest()));
  return earliest(delays);
}

const recheckDelayOf = (state: LockHolderState): number =>
  state.kind === 'live' && state.isGone === true ? ORPHANED_LOCK_CHECK_MS : LOCK_CHECK_MS;

function earliest(delays: readonly (number | undefined)[]): number | undefined {
  const due = delays.filter((ms) => ms !== undefined);
  return due.length === 0 ? undefined : Math.min(...due);
}

/**
 * Releases the plan lock if its holder has finished.
 *
 * @returns the requeue delay in milliseconds, or undefined for no requeue
 */
async function releaseStaleLock(
  deps: DrDeps,
  plan: DRPlan,
  holder: ObjectReference,
): Promise<number | undefined> {
  const state = await inspectLockHolder(deps, plan, holder, { isActing: true });
  if (state.kind === 'live') return recheckDelayOf(state);
  deps.log.warn({ ...lockHolderLogFields(plan, holder), why: state.why }, 'releasing a stale plan lock');
  await deps.writer.status(
    deps.caches.plans,
    refOf(plan),
    ({ status }) => status && releaseFinishedHolder(status, holder, state),
  );
  return undefined;
}

/**
 * Builds the status of a plan from its validation result. The Executed state survives edits and the Invalid phase: the
 * phase returns to Executed once the plan is valid again.
 */
export function buildPlanStatus(plan: DRPlan, problems: readonly Problem[], now: string): DRPlanStatus {
  const { status, metadata } = plan;
  const executed = isPlanExecuted(status);
  const invalid = errorsOf(problems).length > 0;
  let conditions = setReadyFromProblems(status?.conditions, problems, metadata.generation, now);
  if (executed && findCondition(conditions, EXECUTED_CONDITION) === undefined) {
    conditions = setCondition(
      conditions,
      {
        type: EXECUTED_CONDITION,
        status: 'True',
        reason: 'Executed',
        message: `executed by DRPlanExecution "${status?.lastExecutionRef ?? ''}"`,
      },
      status?.lastExecutionTime ?? now,
    );
  }
  return {
    ...status,
    phase: invalid ? 'Invalid' : executed ? 'Executed' : 'Ready',
    conditions,
    ...(metadata.generation !== undefined && { observedGeneration: metadata.generation }),
  };
}

/** Returns the label value for the plan's workflow if the plan uses exactly one (S1.16). */
function singleWorkflowLabel(plan: DRPlan): string | undefined {
  const keys = new Set(listWorkflowRefs(plan).map((ref) => `${ref.namespace}/${ref.name}`));
  const [only] = listWorkflowRefs(plan);
  return keys.size === 1 && only !== undefined ? labelValue(only.name) : undefined;
}
