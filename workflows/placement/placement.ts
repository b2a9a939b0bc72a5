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
import { listenForCancel } from '../core/cancel.js';
import type { EntityEnd, EntityInput } from '../core/contract-entity.js';
import { openEntity } from '../core/entity.js';
import type { Entity } from '../core/entity.js';
import { forbiddenBy, observeHub, placementActivity, vouchActivities, writeOnHub } from './activities.js';
import { PLACEMENT_PROGRESS_QUERY, PLACEMENT_SIGNALS } from './contract.js';
import type {
  PlacementAuthority,
  PlacementDesired,
  PlacementProgress,
  PlacementUpdate,
  Resolve,
  ResolveOutcome,
} from './contract.js';
import type { Site, WriteTask } from './contract-activities.js';
import { EpochOver, openLife, show, tell, waitFor } from './life.js';
import type { Effects, Life } from './life.js';
import { look } from './look-after.js';
import { progressOf } from './progress.js';
import { startReporter, type Reporter } from './reporter.js';
import { unknownPlacement } from './state.js';
import type { PlacementState } from './state.js';
import { upgradePlacementMessages } from './upgrade-messages.js';
import { refusalOf } from './words.js';

/** The state that one workflow run passes to the next. */
export interface PlacementCarried {
  state: PlacementState;
  /** Manual requests that have not been handled yet. */
  words: Resolve[];
  /** The last status sent, as JSON. */
  sent?: string;
}

type PlacementEntity = Entity<PlacementDesired, PlacementCarried, PlacementUpdate>;

const DEFAULT_MAX_EVENTS = 2000;
/** While the bridge is unavailable, continue-as-new waits for unsent status until the history reaches this size. */
const MAX_EVENTS_UNSAID = 20_000;

const resolveUpdate = defineUpdate<ResolveOutcome, [Resolve]>(PLACEMENT_SIGNALS.resolve);
const resolveSignal = defineSignal<[unknown]>(PLACEMENT_SIGNALS.resolve);
const progressQuery = defineQuery<PlacementProgress | undefined>(PLACEMENT_PROGRESS_QUERY);

/**
 * Manages one DRPlacementControl (P16). Cancellation is ignored, because only the spec controls what happens (P9.1). An
 * idle run has no timer.
 */
export async function drPlacement(
  input: EntityInput<PlacementDesired, PlacementCarried>,
): Promise<EntityEnd> {
  const opened: { life?: Life } = {};
  const words: Resolve[] = [...(input.carried?.state.words ?? [])];
  listenForWords(input, words, opened);
  const cancel = listenForCancel(CancellationScope.current(), () => {
    if (opened.life !== undefined) ignoreCancel(opened.life);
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
    const { state, sent = '' } = upgradePlacementMessages(
      input.carried?.state ?? { state: unknownPlacement() },
    );
    const life = openLife(
      effectsOf(entity, words, () => opened.life),
      entity.identity,
      state,
    );
    life.sent = sent;
    opened.life = life;
    if (cancel.record !== undefined) ignoreCancel(life);
    while (!(await lookOnce(life)));
    return { kind: 'retired' };
  });
}

/**
 * Runs one reconcile, and returns true once the placement has been deleted. A forbidden read is reported in status and
 * retried.
 */
async function lookOnce(life: Life): Promise<boolean> {
  try {
    return await look(life);
  } catch (error) {
    if (error instanceof EpochOver) throw ApplicationFailure.nonRetryable(error.message, error.reason);
    const seen = forbiddenBy(error);
    if (seen === undefined) throw error;
    const { plan, stuck } = life.state;
    const since = stuck?.step === 'Observe' ? Date.parse(stuck.since) : Date.now();
    await waitFor(life, {
      reason: 'Forbidden',
      step: 'Observe',
      awaited: 'the hub can be read',
      seen,
      plan,
      since,
      bound: 'answer',
      isFinal: true,
    });
    return false;
  }
}

function listenForWords(
  { entity }: EntityInput<PlacementDesired, PlacementCarried>,
  words: Resolve[],
  opened: { life?: Life },
): void {
  const take = async (said: unknown): Promise<ResolveOutcome> => {
    if (!isResolve(said)) return { kind: 'refused', message: 'the request must be retry, skip or abandon' };
    const vouched = await vouchActivities()['placement.vouchResolve']({ entity, resolve: said });
    if (vouched.kind === 'refused') return { kind: 'refused', message: vouched.message };
    const { life } = opened;
    const refusal =
      life === undefined ? undefined : refusalOf(life.state, said, life.effects.retiring() !== undefined);
    // Queue rejected requests too, so that a user who set the annotation gets an Event.
    words.push(said);
    return refusal === undefined
      ? { kind: 'done', message: 'accepted' }
      : { kind: 'refused', message: refusal };
  };
  setHandler(resolveSignal, async (said) => {
    await CancellationScope.nonCancellable(() => take(said));
  });
  setHandler(resolveUpdate, (said) => CancellationScope.nonCancellable(() => take(said)));
  setHandler(progressQuery, () => (opened.life === undefined ? undefined : progressOf(opened.life)));
}

const isResolve = (said: unknown): said is Resolve => {
  if (!isObject(said) || typeof said.seal !== 'string') return false;
  if (said.verb === 'abandon') return typeof said.what === 'string';
  return (
    (said.verb === 'retry' || said.verb === 'skip') &&
    typeof said.plan === 'number' &&
    typeof said.step === 'string'
  );
};

function ignoreCancel(life: Life): void {
  const back =
    life.state.running === undefined
      ? 'no plan is running'
      : `to go back, set action: Failover and failoverCluster: ${life.state.running.record.home}`;
  tell(life, 'Warning', 'CancelIgnored', `cancellation is ignored: ${back}`);
  show(life);
}

/** Implements the effects with activities. */
function effectsOf(entity: PlacementEntity, words: Resolve[], lifeOf: () => Life | undefined): Effects {
  const { identity } = entity;
  const reporter = startReporter(entity, indexing(entity, lifeOf));
  const flush = (): void => void reporter.flush();
  let isWaiting = false;
  const authority = (): PlacementAuthority => {
    const retire = entity.retiring();
    return { entity: identity, desired: entity.desired(), ...(retire !== undefined && { retire }) };
  };
  const site = (): Site => {
    const { vrgNamespace, clusters, plan = 0, home } = lifeOf()?.state ?? {};
    return {
      // Until the application is placed, an ApplicationSet may still appear and name a different namespace.
      ...((plan > 0 || home !== undefined) && { vrgNamespace }),
      ...(clusters !== undefined && { clusters }),
    };
  };
  const who = (): { authority: PlacementAuthority; site: Site } => ({ authority: authority(), site: site() });
  return {
    now: () => Date.now(),
    observe(task, summary) {
      entity.forgetLooks();
      const onSlow = (): void => (reporter.hasNewLine() ? flush() : undefined);
      return observeHub({ ...who(), ...task }, { summary, onSlow });
    },
    write(mutation, token, summary) {
      const task: WriteTask = {
        ...who(),
        mutation,
        ...(token !== undefined && { token }),
        ...(lifeOf()?.state.running !== undefined && { mayRecall: true }),
      };
      // If a write is delayed, status must show which step it belongs to.
      return writeOnHub(task, { summary, onSlow: flush });
    },
    remove(target, summary) {
      flush();
      return placementActivity(identity, 'placement.remove', summary)({ ...who(), target });
    },
    store(summary) {
      flush();
      return placementActivity(identity, 'placement.store', summary)(who());
    },
    record: reporter.record,
    mirror(update) {
      reporter.note(update);
      if (isWaiting) flush();
    },
    release: reporter.release,
    async wait(ms) {
      flush();
      isWaiting = true;
      await entity.news(ms, () => words.length > 0);
      isWaiting = false;
    },
    rest: (state, ended) => carryOn(entity, { state, words, reporter, ended, sent: lifeOf()?.sent }),
    desired: entity.desired,
    retiring: entity.retiring,
    words: () => words.splice(0),
  };
}

async function carryOn(
  entity: PlacementEntity,
  { state, words, sent, reporter, ended }: PlacementCarried & { reporter: Reporter; ended: boolean },
): Promise<void> {
  const { historyLength } = workflowInfo();
  const { maxEvents = DEFAULT_MAX_EVENTS } = entity.desired().spec;
  const isDue = ended || historyLength >= maxEvents || entity.isLong();
  if (!isDue || words.length > 0) return;
  if (reporter.isBusy() && !ended && historyLength < MAX_EVENTS_UNSAID) return;
  // A cancellation during the flush adds an Event.
  do await reporter.flush();
  while (reporter.isBusy());
  // Pass the same array, not a copy, so that requests that arrive until the run ends are carried too.
  await entity.carryOn({ state, words, sent });
}

/** Upserts search attributes, so that the Temporal Web UI can filter by policy, action and phase. */
function indexing(entity: PlacementEntity, lifeOf: () => Life | undefined): () => void {
  let shown = '';
  return () => {
    const { policy, searchAttributes, action } = entity.desired().spec;
    const life = lifeOf();
    if (searchAttributes !== true || life === undefined) return;
    const values = {
      DrPlan: policy ?? '',
      DrOperation: life.state.running?.record.action ?? action ?? 'Deploy',
      DrPhase: life.state.shown.phase ?? '',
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
