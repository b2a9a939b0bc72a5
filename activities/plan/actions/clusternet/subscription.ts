import { isObject } from '../../../../api/core/json.js';
import type { Warning } from '../../../../api/core/warning.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { keyOf } from '../../../../kube/client.js';
import { isRetryable, KubeError } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { EffectBounds, ObjectEffect } from '../objects/object-effect.js';
import { DRIFT_AFTER_MS } from './child-check.js';
import { renderSubscriptionSpec } from '../../../../api/plan/actions/clusternet-body.js';
import { APPS, bindingOf, listManagedClusters, checkClusternetKind } from './clusternet.js';
import type { ManagedCluster } from './clusternet.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { isMarkedBy } from '../../objects/marks.js';
import { FINALIZER_WAIT_MS } from '../objects/object-action.js';
import type { ObjectHandlerOptions } from '../objects/object-action.js';
import type { PerformedTasks } from '../objects/object-perform.js';
import { undoObjectTasks } from '../objects/object-undo-all.js';
import { deleteObject } from '../../objects/object-delete.js';
import { executeObjectTask, fieldValidationFor } from '../objects/object-write.js';
import type { ObjectTask } from '../../objects/object-task.js';
import {
  createObjectHandler,
  invalidSpecRefusal,
  joinNotes,
  singleReferenceOutputs,
} from '../objects/object-handler.js';
import type { ObjectHandler, ObjectPlan, RenderedPlan } from '../objects/object-handler.js';
import type { UndoEffect } from '../objects/undo-conflict.js';
import { getObjectIfServed } from '../../objects/objects.js';
import { renderObjectOperation } from '../objects/operations.js';
import type { SubscriptionBeforeWrite } from './subscription-ready.js';
import { bindingsOf, findUnconfirmedStops } from './subscription-stops.js';
import type { SubscriptionRemoval, UnconfirmedStops } from './subscription-stops.js';
import {
  selectSubscriberClusters,
  listSelectedClusters,
  checkWorkloadsStranded,
} from './subscription-targets.js';
import { awaitSubscription, subscriptionKey } from './subscription-wait.js';
import type { SubscriptionWaitOutcome } from './subscription-wait.js';

/** How long to check readiness when settling an attempt that was lost during its wait. */
const SETTLE_CHECK_MS = 5000;

export interface SubscriptionHandlerOptions extends ObjectHandlerOptions {
  /** See `ChildCheckTimeouts`. Defaults to 15 s. */
  driftAfterMs: number;
}

/**
 * Handles Subscription actions, which decide what runs on which clusters (SubscriptionAction in bcs-drplan-controller;
 * S3.30, S3.37). Replace deletes the Subscription, waits until it is gone, and then creates the new one, because
 * Clusternet deletes asynchronously and the name is taken until it finishes. Replace also restarts a deployment that
 * Clusternet has given up on.
 */
export function createSubscriptionHandler(options: Partial<SubscriptionHandlerOptions> = {}): ObjectHandler {
  const bounds = { finalizerWaitMs: options.finalizerWaitMs ?? FINALIZER_WAIT_MS };
  const driftAfterMs = options.driftAfterMs ?? DRIFT_AFTER_MS;
  const handler = createObjectHandler<Plan>(
    {
      render: (attempt, purpose) => render(attempt, { checkTargets: purpose === 'act' }),
      outputsOf: () => singleReferenceOutputs('subscriptionRef'),
      obstacle: ({ stranded }) => Promise.resolve(stranded === undefined ? undefined : notReady(stranded)),
      perform: (task, tracked) =>
        task.operation === 'Replace'
          ? replace(task, tracked, bounds)
          : executeObjectTask(task, tracked, bounds),
      conclude: (plan, performed, attempt) => conclude(plan, performed, attempt, driftAfterMs),
    },
    bounds,
  );
  return {
    ...handler,
    async undo(attempt) {
      const reference = attempt.task.forward?.outputs?.subscriptionRef;
      const plan = await render(attempt, { checkTargets: false });
      const key =
        reference !== undefined
          ? subscriptionKey(reference.name, reference.namespace ?? '')
          : plan.ok
            ? keyOf(plan.task.object)
            : undefined;
      const readSubscription = () =>
        key === undefined ? undefined : getObjectIfServed(attempt.kube, key, attempt.signal);
      const before = await readSubscription();
      const result = await undoObjectTasks(attempt, {
        bounds,
        forwardTasks: () => Promise.resolve(plan.ok ? plan.tasks : []),
        beforeRestore: (object) => rejectStrandingRestore(object, before, attempt),
      });
      if (result.kind !== 'succeeded') return result;
      return concludeUndo(
        attempt,
        { before, now: await readSubscription(), message: result.message },
        driftAfterMs,
      );
    },
    async settle(attempt) {
      const settled = await handler.settle(attempt);
      const reference = settled.kind === 'succeeded' ? settled.outputs?.subscriptionRef : undefined;
      const { waitReady } = attempt.action;
      if (settled.kind !== 'succeeded' || reference?.uid === undefined || waitReady !== true) return settled;
      const { name, namespace = '', uid } = reference;
      const outcome = await awaitSubscription(
        attempt,
        { name, namespace, uid },
        settled.outputs?.created === undefined ? { generation: undefined, specHash: undefined } : undefined,
        { timeoutMs: SETTLE_CHECK_MS, driftAfterMs },
      );
      if (outcome.kind === 'ready') return settled;
      return {
        kind: 'failed',
        reason: 'NotReady',
        message: `the Subscription was written, but is not ready: ${outcome.message}`,
        effect: 'Done',
        ...(settled.outputs !== undefined && { outputs: settled.outputs }),
      };
    },
  };
}

async function conclude(
  plan: Plan,
  performed: PerformedTasks,
  attempt: Attempt,
  driftAfterMs: number,
): Promise<AttemptResult> {
  const { task } = plan;
  // The previous bindings show whether an apply or patch drops a cluster.
  const former = performed.state?.documents[0]?.object ?? plan.former;
  const isDelete = task.operation === 'Delete';
  const { name, namespace = '' } = task.object.metadata;
  const uid = performed.effects[0]?.reference.uid ?? '';
  const outcome =
    attempt.action.waitReady === true && !isDelete
      ? await awaitSubscription(attempt, { name, namespace, uid }, stateBeforeWrite(former, uid), {
          driftAfterMs,
        })
      : undefined;
  const removal = computeRemoval(task, plan.matched, former);
  const stops =
    removal === undefined
      ? undefined
      : await checkStops(attempt, removal, isDelete || outcome?.kind === 'ready');
  const outputs = { ...performed.outputs, ...(stops !== undefined && { stopUnconfirmed: stops.clusters }) };
  return toAttemptResult(outcome, outputs, [stops?.message, plan.warning, performed.notes, outcome?.message]);
}

/** Waits for a restored Subscription as the action would, and checks that the removed workloads have stopped. */
async function concludeUndo(
  attempt: Attempt,
  undone: { before: KubeObject | undefined; now: KubeObject | undefined; message: string | undefined },
  driftAfterMs: number,
): Promise<AttemptResult> {
  const { before, now } = undone;
  const isRestored = now !== undefined && now.metadata.deletionTimestamp === undefined;
  const { name = '', namespace = '', uid = '' } = now?.metadata ?? {};
  const outcome =
    isRestored && attempt.action.waitReady === true
      ? await awaitSubscription(attempt, { name, namespace, uid }, stateBeforeWrite(before, uid), {
          driftAfterMs,
        })
      : undefined;
  const clusters = isRestored ? await listManagedClusters(attempt.kube, attempt.signal) : [];
  const kept = isRestored ? listSelectedClusters(now, clusters).map(bindingOf) : [];
  const bindings = bindingsOf(before).filter((binding) => !kept.includes(binding));
  const stops = await checkStops(
    attempt,
    { bindings, kept, former: before },
    !isRestored || outcome?.kind === 'ready',
  );
  const outputs = stops === undefined ? undefined : { stopUnconfirmed: stops.clusters };
  return toAttemptResult(outcome, outputs, [stops?.message, undone.message, outcome?.message]);
}

/** Like a forward write, restoring subscribers must not stop running workloads without starting them elsewhere. */
async function rejectStrandingRestore(
  object: KubeObject,
  before: KubeObject | undefined,
  { kube, signal }: Attempt,
): Promise<UndoEffect | undefined> {
  const clusters = await listManagedClusters(kube, signal);
  const chosen = listSelectedClusters(object, clusters);
  if (chosen.length === 0) return undefined;
  const stranded = checkWorkloadsStranded(chosen, bindingsOf(before), clusters);
  return stranded === undefined ? undefined : { kind: 'retry', reason: 'NoReadyCluster', message: stranded };
}

/** Finds unconfirmed stops. An aborted attempt skips the check. */
async function checkStops(
  attempt: Attempt,
  removal: SubscriptionRemoval,
  inspect: boolean,
): Promise<UnconfirmedStops | undefined> {
  if (removal.former === undefined || attempt.signal.aborted) return undefined;
  return findUnconfirmedStops(attempt, removal, inspect);
}

/** Builds the attempt result from the outcome of the wait, if there was one. */
function toAttemptResult(
  outcome: SubscriptionWaitOutcome | undefined,
  outputs: ActionOutputs | undefined,
  notes: readonly (string | undefined)[],
): AttemptResult {
  const message = joinNotes(notes);
  const common = { ...(outputs !== undefined && { outputs }), message: message ?? '' };
  switch (outcome?.kind) {
    case undefined:
    case 'ready':
      return {
        kind: 'succeeded',
        ...(outputs !== undefined && { outputs }),
        ...(message !== undefined && { message }),
      };
    case 'failed':
      return { ...common, kind: 'failed', reason: outcome.reason, effect: 'Done' };
    case 'retry':
      return { ...common, kind: 'retry', reason: outcome.reason, round: 'Unclear', effect: 'Done' };
    case 'interrupted':
      return { ...common, kind: 'interrupted', effect: 'Done' };
  }
}

/**
 * Determines which clusters the action removes the Subscription from. Returns undefined if the set of clusters is
 * unchanged.
 */
function computeRemoval(
  task: ObjectTask,
  matched: ManagedCluster[] | undefined,
  former: KubeObject | undefined,
): SubscriptionRemoval | undefined {
  if (task.operation !== 'Delete' && matched === undefined) return undefined;
  const kept = task.operation === 'Delete' ? [] : (matched ?? []).map(bindingOf);
  return { bindings: bindingsOf(former).filter((binding) => !kept.includes(binding)), kept, former };
}

/** The result when only unreachable clusters are selected. It is retryable because they may recover. */
const notReady = (message: string): AttemptResult => ({
  kind: 'retry',
  reason: 'NoReadyCluster',
  message,
  round: 'Refused',
  effect: 'None',
});

/** The state before a write. Undefined if the Subscription has been recreated since. */
function stateBeforeWrite(former: KubeObject | undefined, uid: string): SubscriptionBeforeWrite | undefined {
  if (former === undefined || former.metadata.uid !== uid) return undefined;
  const { metadata, status } = former;
  return { generation: metadata.generation, specHash: isObject(status) ? status.specHash : undefined };
}

interface Plan extends ObjectPlan {
  task: ObjectTask;
  /** The object before the write. Absent for Create. */
  former?: KubeObject;
  /** The clusters that the new subscribers select. Undefined if the action does not write subscribers. */
  matched?: ManagedCluster[];
  /** Set, with an explanation, if the write would stop all workloads without starting them elsewhere. */
  stranded?: string;
  warning?: Warning;
}

async function render(
  { action, scope, kube, task, signal }: Attempt,
  options: { checkTargets: boolean },
): Promise<RenderedPlan<Plan>> {
  const block = action.subscription;
  if (block === undefined) {
    return invalidSpecRefusal(
      `action "${action.name}" has no "subscription" block; specify the Subscription to change`,
    );
  }
  const named = renderObjectOperation('Subscription', block.operation, scope);
  if (!named.ok) return named;
  const { operation } = named;
  const body = renderSubscriptionSpec(block, scope);
  if (!body.ok) return body;
  const { spec } = body;
  const missing = await checkClusternetKind(kube, 'Subscription');
  if (missing !== undefined) return { ok: false, ...missing };
  const namespace = renderString(block.namespace ?? '', scope) || task.run.namespace;
  const object: KubeObject = {
    apiVersion: APPS,
    kind: 'Subscription',
    metadata: { name: renderString(block.name, scope), namespace },
    spec,
  };
  const isWhole = operation === 'Create' || operation === 'Replace';
  if (operation !== 'Delete') {
    if ((isWhole && spec.feeds === undefined) || spec.feeds === null || isEmptyList(spec.feeds)) {
      return invalidSpecRefusal(
        'feeds is empty; specify at least one feed. To stop the workloads, use operation Delete: with no feeds, newer Clusternet versions remove them but older ones leave them running',
      );
    }
  }
  const written: ObjectTask = { operation, object };
  const plan: Plan = { ok: true, tasks: [written], task: written };
  if (!options.checkTargets) return plan;
  const former = operation === 'Create' ? undefined : await getObjectIfServed(kube, keyOf(object), signal);
  if (former !== undefined) plan.former = former;
  const writesSubscribers = operation !== 'Delete' && (isWhole || Object.hasOwn(spec, 'subscribers'));
  if (!writesSubscribers) return plan;
  const clusters = await listManagedClusters(kube, signal);
  const targets = selectSubscriberClusters(spec.subscribers, clusters);
  if (!targets.ok) return targets;
  const stranded = checkWorkloadsStranded(targets.matched, bindingsOf(former), clusters);
  return {
    ...plan,
    matched: targets.matched,
    ...(stranded !== undefined && { stranded }),
    ...(targets.warning !== undefined && { warning: targets.warning }),
  };
}

/** Deletes the existing Subscription, waits until it is gone, and creates the new one. */
async function replace(task: ObjectTask, attempt: Attempt, bounds: EffectBounds): Promise<ObjectEffect> {
  const { kube, signal } = attempt;
  const key = keyOf(task.object);
  const current = await getObjectIfServed(kube, key, signal);
  const former = task.prior?.object ?? undefined;
  const isFormer =
    current !== undefined &&
    (former === undefined
      ? task.prior === undefined && !isMarkedBy(current, attempt.key)
      : current.metadata.uid === former.metadata.uid);
  let deleted = former !== undefined && current === undefined;
  if (isFormer) {
    // Dry-run first. If a bad spec were rejected only after the delete, nothing would be left deployed.
    await kube.patch(key, task.object, {
      kind: 'apply',
      force: true,
      dryRun: true,
      fieldManager: attempt.manager,
      fieldValidation: fieldValidationFor(task, attempt.task.direction),
      signal,
    });
    const result = await deleteObject(
      kube,
      { key, uid: current.metadata.uid },
      {
        signal,
        deadline: attempt.deadline,
        finalizerWaitMs: bounds.finalizerWaitMs,
        beforeEffect: () => attempt.beforeEffect(),
      },
    );
    if (result.kind === 'terminating') {
      return {
        kind: result.final ? 'failed' : 'retry',
        reason: 'StillTerminating',
        message: result.message,
        effect: 'Done',
      };
    }
    deleted = true;
  }
  try {
    const effect = await executeObjectTask({ ...task, operation: 'Create' }, attempt, bounds);
    if (effect.kind !== 'done') return deleted ? { ...effect, effect: 'Done' } : effect;
    return { ...effect, created: task.prior === undefined ? !deleted : task.prior.object === null };
  } catch (error) {
    if (!deleted || signal.aborted || !(error instanceof KubeError)) throw error;
    return {
      kind: isRetryable(error) ? 'retry' : 'failed',
      reason: error.reason,
      message: `${describeKey(key)} was deleted, but could not be created again: ${error.message}`,
      effect: 'Done',
    };
  }
}

const isEmptyList = (value: unknown): boolean => Array.isArray(value) && value.length === 0;
