import {
  ActivityCancellationType,
  allHandlersFinished,
  ApplicationFailure,
  CancellationScope,
  condition,
  continueAsNew,
  defineSignal,
  proxyLocalActivities,
  setHandler,
  workflowInfo,
} from '@temporalio/workflow';
import { isObject } from '../../api/core/json.js';
import { bridgeActivities } from './bridge-activities.js';
import type { MirrorEnvelope, MirrorOptions } from './contract.js';
import { ENTITY_SIGNALS } from './contract-entity.js';
import type {
  Desired,
  EntityActivities,
  EntityBridgeActivities,
  EntityIdentity,
  EntityInput,
  EntityMessage,
  RecordUpdate,
  Retirement,
} from './contract-entity.js';
import { startMirror } from './mirror.js';
import { isPatched } from './patches.js';

/** The interface that an entity's workflow code uses to receive changes and report status. */
export interface Entity<S, C, U> {
  readonly identity: EntityIdentity;
  /** The latest desired state from the bridge. */
  desired: () => Desired<S>;
  /** The retirement, once the object is being deleted. */
  retiring: () => Retirement | undefined;
  /**
   * Waits for a new desired state, a retirement or a refresh signal.
   *
   * @param ms the timeout, needed because a refresh signal can be lost. Pass undefined to wait without a timer if no
   *   change can be missed.
   * @param also an additional, kind-specific condition that ends the wait
   */
  waitForChange: (ms: number | undefined, also?: () => boolean) => Promise<void>;
  /** Has the effect of a refresh signal. */
  refresh: () => void;
  /** Whether a signal has arrived that no wait has seen yet, including one that is still being verified. */
  hasNews: () => boolean;
  /** Clears pending refresh signals. Call it before reading the cluster. */
  clearRefreshSignals: () => void;
  /** Builds an envelope for a kind-specific bridge activity. `earlier` lists status updates to write first. */
  buildEnvelope: <T>(content: T, earlier?: readonly U[]) => MirrorEnvelope<EntityMessage<T>>;
  /** Schedules a status update. */
  touch: () => void;
  /** Writes metadata and status, and resolves once they are written. */
  record: (update: RecordUpdate<U>) => Promise<void>;
  /** Removes the finalizer. This is the last step of a retirement. */
  release: () => Promise<void>;
  /** Whether the history is long enough to continue as new. */
  isHistoryLong: () => boolean;
  /** Continues as new with the state that the next run needs. Never returns. */
  continueAsNew: (state: C) => Promise<never>;
}

export interface EntitySetup<U> {
  mirror: MirrorOptions;
  /** Returns the changes since the last call, or undefined if there are none. */
  collect: () => U | undefined;
  /** The number of history events after which to continue as new. By default, Temporal's suggestion is used. */
  maxEvents?: number;
}

const SOURCE = 'entity';

/**
 * Initializes an entity's workflow: verifies its input, registers signal handlers and starts the mirror. Call it once,
 * before anything else.
 *
 * @throws ApplicationFailure `NotSealed`, which fails the workflow, if the bridge did not start it
 */
export async function openEntity<S, C, U>(
  input: EntityInput<S, C>,
  setup: EntitySetup<U>,
): Promise<Entity<S, C, U>> {
  const { entity, carried } = input;
  const bridge = bridgeActivities<EntityBridgeActivities>(entity, 'status');
  const inbox = listenForSignals(input);
  const isVerified =
    // Carried state is valid only if it comes from a previous run through continue-as-new.
    (carried === undefined) === (workflowInfo().continuedFromExecutionRunId === undefined) &&
    (await verifySealed(entity, { desired: input.desired })) &&
    (input.retire === undefined || (await verifySealed(entity, { retire: input.retire })));
  if (!isVerified)
    throw ApplicationFailure.nonRetryable(`the input of ${entity.workflowId} has no valid seal`, 'NotSealed');
  let last = carried?.sequence ?? 0;
  // Sequence numbers follow the clock, so that after a reset they are still higher than any already in status.
  const next = (): number => (last = Math.max(last + 1, Date.now()));
  const buildEnvelope = <T>(content: T, updates: readonly U[] = []): MirrorEnvelope<EntityMessage<T>> => {
    const { kind, namespace, name, uid, epoch } = entity;
    const earlier = updates.map((update) => ({ sequence: next(), update }));
    const update = { entity, content, ...(earlier.length > 0 && { earlier }) };
    return { kind, object: { namespace, name, uid }, epoch, speaker: SOURCE, sequence: next(), update };
  };
  // Do nothing until the bridge has recorded the epoch. An unauthorized copy of the workflow fails here, even if it was
  // continued as new from another unauthorized workflow.
  await bridge.record(buildEnvelope({}));
  const mirror = startMirror<U>({
    options: setup.mirror,
    collect: setup.collect,
    send: (content) => bridge.mirror(buildEnvelope(content)),
  });
  return {
    identity: entity,
    desired: inbox.desired,
    retiring: inbox.retiring,
    waitForChange: inbox.waitForChange,
    refresh: inbox.refresh,
    hasNews: inbox.hasNews,
    clearRefreshSignals: inbox.clearRefreshSignals,
    buildEnvelope,
    touch: mirror.touch,
    // Run exclusively: if a mirror update overtook this one, the bridge would drop this one as stale.
    record: (update) => mirror.runExclusive(() => bridge.record(buildEnvelope(update))),
    release: () => mirror.runExclusive(() => bridge.release(buildEnvelope(null))),
    isHistoryLong() {
      const { historyLength, continueAsNewSuggested } = workflowInfo();
      return setup.maxEvents === undefined ? continueAsNewSuggested : historyLength > setup.maxEvents;
    },
    async continueAsNew(state) {
      // Unsent updates and signals that are still being handled would be lost when this run ends.
      await mirror.finish();
      await condition(allHandlersFinished);
      const retire = inbox.retiring();
      return continueAsNew<(next: EntityInput<S, C>) => Promise<unknown>>({
        entity,
        desired: inbox.desired(),
        ...(retire !== undefined && { retire }),
        carried: { sequence: last, state, ...(inbox.hasPendingChange() && { news: true as const }) },
      });
    },
  };
}

/**
 * Registers the signal handlers. Any Temporal client can send any payload, so a payload is accepted only after its seal
 * is verified.
 */
function listenForSignals<S>(input: EntityInput<S>) {
  const { entity } = input;
  let desired = input.desired;
  let retire = input.retire;
  let arrived = input.carried?.news === true ? 1 : 0;
  let seen = 0;
  let verifying = 0;
  let isRefreshPending = false;
  const isRepeat = createRepeatCheck();
  setHandler(defineSignal<[unknown]>(ENTITY_SIGNALS.desired), async (payload) => {
    if (!isObject(payload) || typeof payload.generation !== 'number') return;
    const received = payload as unknown as Desired<S>;
    // Signals can be duplicated or arrive out of order.
    if (received.generation <= desired.generation || isRepeat(payload)) return;
    verifying += 1;
    const isVerified = await verifySealed(entity, { desired: received });
    verifying -= 1;
    if (!isVerified || received.generation <= desired.generation) return;
    desired = received;
    arrived += 1;
  });
  setHandler(defineSignal<[unknown]>(ENTITY_SIGNALS.retire), async (payload) => {
    if (!isObject(payload) || retire !== undefined || isRepeat(payload)) return;
    const received = payload as unknown as Retirement;
    if (!(await verifySealed(entity, { retire: received }))) return;
    retire ??= received;
    arrived += 1;
  });
  const refresh = (): void => {
    isRefreshPending = true;
  };
  setHandler(defineSignal(ENTITY_SIGNALS.look), refresh);
  return {
    refresh,
    hasNews: () => arrived > seen || isRefreshPending || verifying > 0,
    desired: () => desired,
    retiring: () => retire,
    hasPendingChange: () => arrived > seen || isRefreshPending,
    clearRefreshSignals: () => {
      isRefreshPending = false;
    },
    waitForChange: async (ms: number | undefined, also?: () => boolean) => {
      const isNew = (): boolean => arrived > seen || isRefreshPending || also?.() === true;
      if (ms === undefined) await condition(isNew);
      else await condition(isNew, ms);
      seen = arrived;
      isRefreshPending = false;
    },
  };
}

/** Copies of a signal pile up while no worker runs. Verifying each could outlast the workflow task, again and again. */
export function createRepeatCheck(): (payload: unknown) => boolean {
  const seen = new Map<string, number>();
  return (payload) => {
    const text = JSON.stringify(payload);
    // The clock does not advance within a workflow task. A later copy gets another chance.
    const isRepeat = seen.get(text) === Date.now();
    seen.set(text, Date.now());
    return isRepeat && isPatched('entity-verifies-signals-once');
  };
}

async function verifySealed(
  entity: EntityIdentity,
  payload: { desired: Desired } | { retire: Retirement },
): Promise<boolean> {
  const { vouchDesired, vouchRetirement } = proxyLocalActivities<EntityActivities>({
    startToCloseTimeout: '10s',
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    retry: { initialInterval: '200ms', backoffCoefficient: 2, maximumInterval: '10s' },
  });
  // An entity can outlive a cancel, and signal handlers run in the cancelled scope.
  const found = await CancellationScope.nonCancellable(() =>
    'desired' in payload ? vouchDesired({ entity, ...payload }) : vouchRetirement({ entity, ...payload }),
  );
  return found.kind === 'vouched';
}
