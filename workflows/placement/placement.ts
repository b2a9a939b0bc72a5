import {
  ApplicationFailure,
  CancellationScope,
  defineQuery,
  defineSignal,
  defineUpdate,
  setHandler,
  upsertSearchAttributes,
  workflowInfo,
} from '@temporalio/workflow';
import { defineSearchAttributeKey } from '@temporalio/common';
import { isObject } from '../../api/core/json.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';
import { listenForCancel } from '../core/cancel.js';
import type { EntityEnd, EntityInput } from '../core/contract-entity.js';
import { createRepeatCheck, openEntity } from '../core/entity.js';
import type { Entity } from '../core/entity.js';
import { isPatched } from '../core/patches.js';
import {
  hubRefusalOf,
  observeHub,
  runPlacementActivity,
  manualRequestActivities,
  writeOnHub,
} from './activities.js';
import { PLACEMENT_PROGRESS_QUERY, PLACEMENT_SIGNALS } from './contract.js';
import type {
  PlacementAuthority,
  PlacementDesired,
  PlacementProgress,
  PlacementUpdate,
  PlacementResolveRequest,
  PlacementResolveOutcome,
} from './contract.js';
import type { PlacementSite, WriteTask } from './contract/activities.js';
import { EpochOver } from './epoch-over.js';
import {
  createPlacementContext,
  mirrorPlacementStatus,
  queuePlacementEvent,
  reportAndWait,
  reportFailingActivity,
} from './context.js';
import type { PlacementEffects, PlacementContext } from './context-types.js';
import { trackPendingViews } from './pending-views.js';
import { reconcilePlacement } from './reconcile.js';
import { buildPlacementProgress } from './status/progress.js';
import { startPlacementReporter, type PlacementReporter } from './status/reporter.js';
import { initialPlacementState } from './state.js';
import type { PlacementState } from './state.js';
import { upgradePlacementMessages } from './legacy/upgrade-messages.js';
import { validatePlacementManualRequest } from './requests/manual-requests.js';
import { listenForTurns, type PlacementTurns } from './turns.js';
import { hasJustPromoted } from './moves/short-path.js';

/** The state that one workflow run passes to the next. */
export interface PlacementCarried {
  state: PlacementState;
  /** Manual requests that have not been handled yet. */
  words: PlacementResolveRequest[];
  /** The last status sent, as JSON. */
  sent?: string;
}

type PlacementEntity = Entity<PlacementDesired, PlacementCarried, PlacementUpdate>;

const DEFAULT_MAX_EVENTS = 2000;
/** While the bridge is unavailable, continue-as-new waits for unsent status until the history reaches this size. */
const MAX_EVENTS_WITH_UNSENT_STATUS = 20_000;

const resolveUpdate = defineUpdate<PlacementResolveOutcome, [PlacementResolveRequest]>(
  PLACEMENT_SIGNALS.resolve,
);
const resolveSignal = defineSignal<[unknown]>(PLACEMENT_SIGNALS.resolve);
const progressQuery = defineQuery<PlacementProgress | undefined>(PLACEMENT_PROGRESS_QUERY);

/**
 * Manages one DRPlacementControl (P16). Cancellation is ignored, because only the spec controls what happens (P9.1). An
 * idle run has no timer.
 */
export async function drPlacement(
  input: EntityInput<PlacementDesired, PlacementCarried>,
): Promise<EntityEnd> {
  const opened: { placement?: PlacementContext } = {};
  const manualRequests: PlacementResolveRequest[] = [...(input.carried?.state.words ?? [])];
  listenForManualRequests(input, manualRequests, opened);
  const cancel = listenForCancel(CancellationScope.current(), () => {
    if (opened.placement !== undefined) ignoreCancel(opened.placement);
  });
  return CancellationScope.nonCancellable(async () => {
    const entity: PlacementEntity = await openEntity<PlacementDesired, PlacementCarried, PlacementUpdate>(
      input,
      {
        mirror: { debounceMs: 1000, intervalMs: 1000 },
        // The reporter sends every status update separately and in order.
        collect: () => undefined,
      },
    );
    const comparesFields = isPatched('placement-compares-fields');
    const carried = input.carried?.state ?? { state: initialPlacementState(), sent: '' };
    const { state, sent = '' } = comparesFields ? carried : upgradePlacementMessages(carried);
    const placement = createPlacementContext(
      createEffects(entity, manualRequests, () => opened.placement),
      entity.identity,
      state,
    );
    placement.sent = sent;
    placement.comparesFields = comparesFields;
    opened.placement = placement;
    if (cancel.record !== undefined) ignoreCancel(placement);
    while (!(await reconcileOnce(placement)));
    return { kind: 'retired' };
  });
}

/**
 * Runs one reconcile, and returns true once the placement has been deleted. A refused read is reported in status and
 * retried.
 */
async function reconcileOnce(placement: PlacementContext): Promise<boolean> {
  try {
    return await reconcilePlacement(placement);
  } catch (error) {
    if (error instanceof EpochOver) throw ApplicationFailure.nonRetryable(error.message, error.reason);
    const refusal = hubRefusalOf(error);
    if (refusal === undefined) throw error;
    const { plan, stuck } = placement.state;
    const since = stuck?.step === 'Observe' ? Date.parse(stuck.since) : Date.now();
    await reportAndWait(placement, {
      reason: refusal.reason,
      step: 'Observe',
      awaited: 'the hub can be read',
      seen: refusal.message,
      plan,
      since,
      bound: 'answer',
      isFinal: true,
    });
    return false;
  }
}

function listenForManualRequests(
  { entity }: EntityInput<PlacementDesired, PlacementCarried>,
  manualRequests: PlacementResolveRequest[],
  opened: { placement?: PlacementContext },
): void {
  const take = async (request: unknown): Promise<PlacementResolveOutcome> => {
    if (!isResolve(request))
      return { kind: 'refused', message: 'the request must be retry, skip or abandon' };
    const verification = await manualRequestActivities()['placement.vouchResolve']({
      entity,
      resolve: request,
    });
    if (verification.kind === 'refused') return { kind: 'refused', message: verification.message };
    const { placement } = opened;
    const refusal = placement === undefined ? undefined : validatePlacementManualRequest(placement, request);
    // Queue rejected requests too, so that a user who set the annotation gets an Event.
    manualRequests.push(request);
    return refusal === undefined
      ? { kind: 'done', message: 'accepted' }
      : { kind: 'refused', message: refusal };
  };
  const isRepeat = createRepeatCheck();
  setHandler(resolveSignal, async (request) => {
    if (isRepeat(request)) return;
    await CancellationScope.nonCancellable(() => take(request));
  });
  setHandler(resolveUpdate, (request) => CancellationScope.nonCancellable(() => take(request)));
  setHandler(progressQuery, () =>
    opened.placement === undefined ? undefined : buildPlacementProgress(opened.placement),
  );
}

const isResolve = (request: unknown): request is PlacementResolveRequest => {
  if (!isObject(request) || typeof request.seal !== 'string') return false;
  if (request.verb === 'acceptLoss') return typeof request.generation === 'number';
  if (request.verb === 'abandon') return typeof request.what === 'string';
  return (
    (request.verb === 'retry' || request.verb === 'skip') &&
    typeof request.plan === 'number' &&
    typeof request.step === 'string'
  );
};

function ignoreCancel(placement: PlacementContext): void {
  const back =
    placement.state.running === undefined
      ? 'no plan is running'
      : `to go back, set action: Failover and failoverCluster: ${placement.state.running.record.home}`;
  queuePlacementEvent(placement, FAILURE_EVENT, 'CancelIgnored', `cancellation is ignored: ${back}`);
  mirrorPlacementStatus(placement);
}

/** Implements the effects with activities. */
function createEffects(
  entity: PlacementEntity,
  manualRequests: PlacementResolveRequest[],
  getPlacement: () => PlacementContext | undefined,
): PlacementEffects {
  const { identity } = entity;
  const reporter = startPlacementReporter(entity, createSearchAttributeUpdater(entity, getPlacement));
  const flush = (): void => void reporter.flush();
  const turns = listenForTurns(entity);
  const onFailing = (failure: string | undefined): void => {
    turns.setIdle(failure !== undefined);
    const placement = getPlacement();
    if (placement !== undefined) reportFailingActivity(placement, failure);
    flush();
  };
  const views = trackPendingViews(Date.now);
  let isWaiting = false;
  const authority = (): PlacementAuthority => {
    const retire = entity.retiring();
    return { entity: identity, desired: entity.desired(), ...(retire !== undefined && { retire }) };
  };
  const site = (): PlacementSite => {
    const { vrgNamespace, clusters, plan = 0, home } = getPlacement()?.state ?? {};
    return {
      // Until the application is placed, an ApplicationSet may still appear and name a different namespace.
      ...((plan > 0 || home !== undefined) && { vrgNamespace }),
      ...(clusters !== undefined && { clusters }),
    };
  };
  const taskBase = (): { authority: PlacementAuthority; site: PlacementSite } => ({
    authority: authority(),
    site: site(),
  });
  return {
    now: () => Date.now(),
    observe(task, summary) {
      entity.clearRefreshSignals();
      const onSlow = (): void => (reporter.hasNewLine() ? flush() : undefined);
      const pendingViews = views.list(entity.desired().generation);
      const observed = observeHub({ ...taskBase(), ...task, pendingViews }, { summary, onSlow, onFailing });
      // Awaiting it here would resume the caller later, which could reorder the commands of released histories.
      observed.then(views.note).catch(() => undefined);
      return observed;
    },
    write(mutation, token, summary, promotion) {
      views.forget();
      const task: WriteTask = {
        ...taskBase(),
        mutation,
        promotion,
        ...(token !== undefined && { token }),
        ...(getPlacement()?.state.running !== undefined && { mayRecall: true }),
      };
      // If a write is delayed, status must show which step it belongs to.
      return writeOnHub(task, { summary, onSlow: flush, onFailing });
    },
    remove(target, summary) {
      views.forget();
      flush();
      return runPlacementActivity('placement.remove', { ...taskBase(), target }, { summary, onFailing });
    },
    store(summary) {
      flush();
      return runPlacementActivity('placement.store', taskBase(), { summary, onFailing });
    },
    record: reporter.record,
    mirror(update) {
      reporter.note(update);
      if (isWaiting) flush();
    },
    release() {
      turns.setIdle(true);
      return reporter.release();
    },
    async wait(ms) {
      if (!(turns.isOpen() && ms !== undefined && hasJustPromoted(getPlacement()))) flush();
      isWaiting = true;
      await entity.waitForChange(turns.beginWait(ms), () => manualRequests.length > 0);
      turns.endWait();
      isWaiting = false;
    },
    checkpoint: (state, ended) =>
      continueAsNewIfDue(entity, {
        state,
        words: manualRequests,
        reporter,
        turns,
        ended,
        sent: getPlacement()?.sent,
      }),
    desired: entity.desired,
    retiring: entity.retiring,
    takeManualRequests: () => manualRequests.splice(0),
    isPatched,
  };
}

async function continueAsNewIfDue(
  entity: PlacementEntity,
  {
    state,
    words: manualRequests,
    sent,
    reporter,
    turns,
    ended,
  }: PlacementCarried & { reporter: PlacementReporter; turns: PlacementTurns; ended: boolean },
): Promise<void> {
  const { historyLength } = workflowInfo();
  const { maxEvents = DEFAULT_MAX_EVENTS } = entity.desired().spec;
  const isDue = ended || historyLength >= maxEvents || entity.isHistoryLong();
  if (!isDue || manualRequests.length > 0) return;
  if (reporter.isBusy() && !ended && historyLength < MAX_EVENTS_WITH_UNSENT_STATUS) return;
  // A cancellation during the flush adds an Event.
  do await reporter.flush();
  while (reporter.isBusy());
  turns.setIdle(true);
  // Pass the same array, not a copy, so that requests that arrive until the run ends are carried too.
  await entity.continueAsNew({ state, words: manualRequests, sent });
}

/** Upserts search attributes, so that the Temporal Web UI can filter by policy, action and phase. */
function createSearchAttributeUpdater(
  entity: PlacementEntity,
  getPlacement: () => PlacementContext | undefined,
): () => void {
  let shown = '';
  return () => {
    const { policy, searchAttributes, action } = entity.desired().spec;
    const placement = getPlacement();
    if (searchAttributes !== true || placement === undefined) return;
    const values = {
      DrPlan: policy ?? '',
      DrOperation: placement.state.running?.record.action ?? action ?? 'Deploy',
      DrPhase: placement.state.shown.phase ?? '',
    };
    const text = JSON.stringify(values);
    if (text === shown) return;
    shown = text;
    upsertSearchAttributes(
      Object.entries(values)
        .filter(([, value]) => value !== '')
        .map(([name, value]) => ({ key: defineSearchAttributeKey(name, 'KEYWORD'), value })),
    );
  };
}
