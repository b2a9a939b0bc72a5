/**
 * The context of a placement's reconcile loop, and the operations that all its parts share. The loop adopts, evaluates
 * the latest request, repairs drift, runs the plan and waits. It does not depend on Temporal: all side effects go
 * through {@link Effects}, so tests can run it against two in-memory clusters.
 */
import type { Desired, Retirement } from '../core/contract-entity.js';
import type {
  PlacementCondition,
  PlacementDesired,
  PlacementEvent,
  PlacementTimes,
  PlacementUpdate,
  Resolve,
  Token,
} from './contract.js';
import type {
  Mutation,
  Observation,
  ObserveTask,
  RemoveResult,
  RemoveTask,
  StoreAnswer,
  WriteResult,
} from './contract-activities.js';
import { answerOf, found, isSecondaryProven } from './facts.js';
import { REFUSED_MEANWHILE } from '../../api/placement/control.js';
import { workName } from '../../api/placement/names.js';
import { compareTokens, formatToken, parseToken } from '../../api/placement/token.js';
import { knownDecision, stepNameOf, summaryOf } from './plan.js';
import type { PlacementState } from './state.js';
import { updateOf } from './status.js';
import type { StuckReason } from './terms.js';
import { adviceOf, boundMs, patientPollAfter, pollAfter, timesOf, wayOutOfPause } from './waits.js';
import type { Step } from './steps.js';

/** The side effects of a placement. */
export interface Effects {
  /** The current time in milliseconds. */
  now: () => number;
  observe: (task: Omit<ObserveTask, 'authority' | 'site'>, summary: string) => Promise<Observation>;
  write: (mutation: Mutation, token: Token | undefined, summary: string) => Promise<WriteResult>;
  remove: (target: RemoveTask['target'], summary: string) => Promise<RemoveResult>;
  store: (summary: string) => Promise<StoreAnswer>;
  /** Writes annotations and status, and resolves once they are stored. */
  record: (annotations: Record<string, string | null>, status: PlacementUpdate) => Promise<void>;
  /** Queues a status update. Updates are written in order. */
  mirror: (update: PlacementUpdate) => void;
  /** Removes the finalizer. */
  release: () => Promise<void>;
  /** Waits for a change or until the time has passed. `undefined` waits without a timer. */
  wait: (ms: number | undefined) => Promise<void>;
  /** A point at which the workflow may continue as new with this state. `ended` means that a plan has just ended. */
  rest: (state: PlacementState, ended: boolean) => Promise<void>;
  desired: () => Desired<PlacementDesired>;
  retiring: () => Retirement | undefined;
  /** Returns the manual requests received since the last call. */
  words: () => Resolve[];
}

/** The in-memory context of one placement. It is mutated in place. */
export interface Life {
  readonly effects: Effects;
  readonly name: { namespace: string; name: string; uid: string };
  state: PlacementState;
  /** The latest observation. */
  obs?: Observation;
  /** The pace of the views that the latest observation read. */
  pace?: ObserveTask['pace'];
  /** The latest result from each cluster, with the time at which it was read. */
  answers: Observation['clusters'];
  /** The response of the S3 stores for the current wait. */
  store?: StoreAnswer;
  /** The current wait, for `progress` and status. */
  waiting?: { reason: string; step: string; message: string };
  request?: {
    generation: number;
    action: string;
    target: string;
    until: string;
    reason: StuckReason;
    cluster: string;
    since: number;
    told?: string;
  };
  /** The plan position for which the latest observation was made. */
  lookedFor?: string;
  /** The latest generation that was evaluated against the latest observation. */
  judged: number;
  /** Whether anything was written since the latest observation. */
  hasWritten?: boolean;
  /** When observed drift may be repaired or confirmed by a fresh read, in milliseconds (P3.8). */
  mendAt?: number;
  /** Descriptions of the drift that is waiting for repair. */
  unmended?: string[];
  /** The next reconcile must run adoption. */
  mustAdopt: boolean;
  events: PlacementEvent[];
  ended: NonNullable<PlacementUpdate['ended']>;
  /** The last update sent, as JSON without its Events and ended steps. */
  sent: string;
}

/** Ends this workflow because it cannot continue. The bridge then starts a new epoch (P13.2). */
export class EpochOver extends Error {
  override readonly name = 'EpochOver';
  readonly reason: 'NotSealed' | 'HubPutBack' | 'OriginalControllerRan' | 'ObjectGone';

  constructor(reason: EpochOver['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

export const timesFor = ({ effects }: Life): PlacementTimes => timesOf(effects.desired().spec.times);

/** Queues an Event for the next status update. */
export function tell(life: Life, type: PlacementEvent['type'], reason: string, message: string): void {
  life.events.push({ type, reason, message });
}

/** Builds the Progressing condition (P10.4). */
function progressingOf({
  state,
  waiting,
  request,
  effects,
  name: object,
}: Life): Omit<PlacementCondition, 'observedGeneration'> {
  const { running, paused, refused } = state;
  const name = running === undefined ? undefined : stepNameOf(running);
  if (running !== undefined && name !== undefined) {
    const asked =
      request === undefined ? '' : `; ${request.action} to ${request.target} is waiting: ${request.until}`;
    const refusal = refused === undefined ? '' : `${REFUSED_MEANWHILE}${refused.message}`;
    const reason = waiting?.reason === 'WaitingForOldHome' ? waiting.reason : name;
    return {
      status: 'True',
      reason,
      message: `${waiting?.message ?? summaryOf(name, running)}${asked}${refusal}`,
    };
  }
  // The plan is past its last step but has not ended, and a reverted test still shows the test's phase.
  if (running !== undefined)
    return {
      status: 'True',
      reason: running.steps.at(-1)?.step ?? 'Initiating',
      message: running.steps.at(-1)?.summary ?? '',
    };
  if (paused !== undefined)
    return {
      status: 'False',
      reason: 'Paused',
      message: `${paused.message}. ${wayOutOfPause({ ...object, plan: state.plan })}`,
    };
  if (waiting !== undefined) return { status: 'True', reason: waiting.step, message: waiting.message };
  if (effects.retiring() !== undefined) return { status: 'True', reason: 'Deleting', message: '' };
  if (refused === undefined && state.observed > state.handled)
    return { status: 'True', reason: 'Initiating', message: 'about to process the latest spec' };
  return { status: 'False', reason: 'Idle', message: '' };
}

/** Builds the current status update, and drains the queued Events and ended steps into it. */
function takeUpdate(life: Life): { update: PlacementUpdate; isNew: boolean } {
  const lasting = updateOf(life.state, progressingOf(life));
  const text = JSON.stringify(lasting);
  const isNew = text !== life.sent || life.events.length > 0 || life.ended.length > 0;
  life.sent = text;
  return { update: { ...lasting, events: life.events.splice(0), ended: life.ended.splice(0) }, isNew };
}

/** Mirrors the current status if it has changed (P10.1). */
export function show(life: Life): void {
  const { update, isNew } = takeUpdate(life);
  if (isNew) life.effects.mirror(update);
}

/** Writes annotations together with the status, and waits until they are stored. */
export async function record(life: Life, annotations: Record<string, string | null>): Promise<void> {
  await life.effects.record(annotations, takeUpdate(life).update);
}

/**
 * Returns the next token. Each write attempt has its own, so that a write whose response was lost can be recognized
 * (P3.2).
 */
export function nextToken({ state }: Life): Token {
  state.writes += 1;
  return formatToken({ fence: state.fence, plan: state.plan, write: state.writes });
}

const TOKENED: ReadonlySet<Mutation['kind']> = new Set(['vrg', 'decision', 'adopt']);

export type Written =
  /** For a write of decisions, `decision` is the hub's response. */
  | { kind: 'done'; decision?: Observation['hub']['decision'] | undefined }
  | { kind: 'adopt' }
  | { kind: 'failed'; reason: StuckReason; message: string };

/** Performs a write and, if it succeeds, records the written value in the state. */
export async function write(life: Life, mutation: Mutation, summary: string): Promise<Written> {
  const token = TOKENED.has(mutation.kind) ? nextToken(life) : undefined;
  life.hasWritten = true;
  delete life.lookedFor;
  const result = await life.effects.write(mutation, token, summary);
  switch (result.kind) {
    case 'Written':
    case 'Unchanged':
      remember(life, mutation, token ?? '');
      return result.kind === 'Written' ? { kind: 'done', decision: result.decision } : { kind: 'done' };
    case 'Superseded':
    case 'OtherOwner':
      return { kind: 'adopt' };
    case 'Conflict':
    case 'Deleting':
    case 'Missing':
      return { kind: 'failed', reason: 'WorkConflict', message: result.message };
    case 'Forbidden':
    case 'Invalid':
      return { kind: 'failed', reason: 'Forbidden', message: result.message };
    case 'LeaseHeld':
      return { kind: 'failed', reason: 'Superseded', message: result.message };
    case 'NotSealed':
      throw new EpochOver('NotSealed', result.message);
  }
}

function remember({ state }: Life, mutation: Mutation, token: Token): void {
  if (mutation.kind === 'vrg') {
    state.written[mutation.cluster] = { ...mutation.want, token };
  } else if (mutation.kind === 'decision') {
    const { current, retained } = mutation;
    state.decision = { current, retained, token };
    for (const cluster of [current, ...retained]) if (cluster !== null) state.placed[cluster] = true;
  }
}

/** Updates the context and state from an observation. */
export function learn(life: Life, obs: Observation): void {
  const { state } = life;
  life.obs = obs;
  life.hasWritten = false;
  if (obs.hub.drpc?.isStatusStale === true) life.sent = '';
  state.vrgNamespace = obs.hub.vrgNamespace;
  if (state.clusters === undefined && obs.hub.policy !== undefined) state.clusters = obs.hub.policy.clusters;
  const decision = knownDecision({ state, obs });
  for (const cluster of Object.keys(obs.clusters)) {
    life.answers[cluster] = { ...answerOf(obs, cluster), at: obs.at };
    const vrg = found(obs, cluster)?.vrg;
    if (vrg?.replicationState === 'primary') state.replicationIds[cluster] = vrg.failoverIds;
    const isNamed = decision.current === cluster || decision.retained.includes(cluster);
    if (!isNamed && isSecondaryProven(answerOf(obs, cluster))) state.placed[cluster] = false;
  }
}

/** Whether another controller has written with a higher fence than ours (P13.4). */
export function isOverwritten({ state }: Life, obs: Observation): boolean {
  const isHigher = (token: Token | undefined): boolean => (parseToken(token)?.fence ?? 0) > state.fence;
  return (
    isHigher(obs.hub.decision.token) ||
    Object.values(obs.clusters).some(
      (answer) => answer.kind === 'Found' && answer.fresh && isHigher(answer.vrg.token),
    ) ||
    Object.values(obs.hub.clusters).some(({ work }) => isHigher(work?.token))
  );
}

/** Whether the object's generation is lower than one that was already evaluated. */
export const isRewound = ({ observed }: PlacementState, { hub }: Observation): boolean =>
  (hub.drpc?.generation ?? observed) < observed;

/** Whether the hub was rolled back, so that it shows an older state than the workflow has written (P3.8). */
export const isPutBack = ({ state }: Life, obs: Observation): boolean =>
  isRewound(state, obs) ||
  (obs.hub.decision.token !== undefined &&
    state.decision !== undefined &&
    compareTokens(obs.hub.decision.token, state.decision.token) < 0) ||
  Object.entries(state.written).some(([cluster, { token }]) => {
    const work = obs.hub.clusters[cluster]?.work;
    return work?.token !== undefined && work.malformed !== true && compareTokens(work.token, token) < 0;
  });

export interface Waiting {
  reason: StuckReason;
  cluster?: string | undefined;
  awaited: string;
  seen: string;
  bound: Step['bound'] | 'delete';
  /** When the wait began, in milliseconds. */
  since: number;
  step: string;
  plan: number;
  endless?: boolean;
  /** The wait counts as stuck immediately. */
  isFinal?: boolean;
}

/**
 * Reports a wait in status, as Stuck once it exceeds its time limit, and then waits for a change or the next poll
 * (P10.4, P11).
 */
export async function waitFor(life: Life, waiting: Waiting): Promise<void> {
  const { effects, state } = life;
  const times = timesFor(life);
  const age = effects.now() - waiting.since;
  noteWait(life, waiting, age);
  show(life);
  await effects.rest(state, false);
  const isPatient = waiting.endless === true && life.request === undefined && state.running?.isBack !== true;
  await effects.wait(isPatient ? patientPollAfter(age, times) : pollAfter(age, times));
}

/** Records the current wait, and sets or clears Stuck. */
export function noteWait(life: Life, waiting: Waiting, age: number): void {
  const { state, name, effects } = life;
  const times = timesFor(life);
  const { reason, cluster = '', awaited, seen, step, plan } = waiting;
  const message = `${step}: waiting until ${awaited}; last seen: ${seen}`;
  const waitReason =
    waiting.endless === true && reason === 'ClusterUnreachable' ? 'WaitingForOldHome' : reason;
  life.waiting = { reason: waitReason, step, message };
  const bound = boundMs(waiting.bound, times);
  const isOver =
    waiting.isFinal === true || (bound !== undefined && age >= bound && waiting.endless !== true);
  if (!isOver) {
    delete state.stuck;
    return;
  }
  const work = workName(name.name, state.vrgNamespace ?? name.namespace);
  const advice = adviceOf(reason, { ...name, cluster, work, step, plan });
  const since =
    state.stuck?.step === step && state.stuck.plan === plan
      ? state.stuck.since
      : new Date(waiting.since).toISOString();
  const told = state.stuck?.reason === reason ? state.stuck.told : undefined;
  const now = effects.now();
  const isDue = told === undefined || now - told >= times.remind;
  const at = new Date(isDue ? now : told).toISOString();
  state.stuck = {
    reason,
    message: `${message} (as of ${at}). To fix: ${advice}`,
    since,
    told: isDue ? now : told,
    plan,
    step,
  };
  if (isDue) tell(life, 'Warning', 'DRPCStuck', state.stuck.message);
}

export const openLife = (effects: Effects, name: Life['name'], state: PlacementState): Life => ({
  effects,
  name,
  state,
  events: [],
  ended: [],
  sent: '',
  judged: 0,
  answers: {},
  mustAdopt: state.fence === 0,
});

export function clearWait(life: Life): void {
  delete life.waiting;
  delete life.store;
  delete life.state.stuck;
}
