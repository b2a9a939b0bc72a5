/**
 * How a placement is looked after, from look to look: adopt, judge the newest request, mend what drifted, go on with the plan,
 * wait. It knows nothing of Temporal: what it does goes through {@link Effects}, so that tests run it on two clusters in memory.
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

/** What a placement does to the world. */
export interface Effects {
  /** Milliseconds. */
  now: () => number;
  observe: (task: Omit<ObserveTask, 'authority' | 'site'>, summary: string) => Promise<Observation>;
  write: (mutation: Mutation, token: Token | undefined, summary: string) => Promise<WriteResult>;
  remove: (target: RemoveTask['target'], summary: string) => Promise<RemoveResult>;
  store: (summary: string) => Promise<StoreAnswer>;
  /** Awaited. */
  record: (annotations: Record<string, string | null>, status: PlacementUpdate) => Promise<void>;
  /** Written in order, not awaited. */
  mirror: (update: PlacementUpdate) => void;
  /** Takes the finalizer off. */
  release: () => Promise<void>;
  /** Until something is new, or a time has passed; `undefined` waits without a timer. */
  wait: (ms: number | undefined) => Promise<void>;
  /** May continue as new, with this state. `ended`: a plan is over. */
  rest: (state: PlacementState, ended: boolean) => Promise<void>;
  desired: () => Desired<PlacementDesired>;
  retiring: () => Retirement | undefined;
  /** What persons have said since the last call. */
  words: () => Resolve[];
}

/** A placement that is looked after. Changed in place. */
export interface Life {
  readonly effects: Effects;
  readonly name: { namespace: string; name: string; uid: string };
  state: PlacementState;
  /** The newest observation. */
  obs?: Observation;
  /** Of the views that it has read. */
  pace?: ObserveTask['pace'];
  /** The newest answer of each cluster, with the time at which it was read. */
  answers: Observation['clusters'];
  /** What the stores said for the wait under way. */
  store?: StoreAnswer;
  /** What waits, for `progress` and status. */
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
  /** The plan's position that the newest observation was made for. */
  lookedFor?: string;
  /** The newest generation that was judged with the newest observation. */
  judged: number;
  /** Whether something was written since the newest observation. */
  hasWritten?: boolean;
  /** Milliseconds: when drift that was seen may be mended, or looked at fresh (P3.8). */
  mendAt?: number;
  /** What is wrong until then. */
  unmended?: string[];
  /** Everything is to be taken over anew. */
  mustAdopt: boolean;
  events: PlacementEvent[];
  ended: NonNullable<PlacementUpdate['ended']>;
  /** The update that was sent last, without what is said once. */
  sent: string;
}

/** This workflow cannot go on: it ends, and the bridge begins another epoch (P13.2). */
export class EpochOver extends Error {
  override readonly name = 'EpochOver';
  readonly reason: 'NotSealed' | 'HubPutBack' | 'OriginalControllerRan' | 'ObjectGone';

  constructor(reason: EpochOver['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

export const timesFor = ({ effects }: Life): PlacementTimes => timesOf(effects.desired().spec.times);

/** Says something to people once. */
export function tell(life: Life, type: PlacementEvent['type'], reason: string, message: string): void {
  life.events.push({ type, reason, message });
}

/** What is under way, for condition Progressing (P10.4). */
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
      request === undefined ? '' : `; ${request.action} to ${request.target} waits: ${request.until}`;
    const refusal = refused === undefined ? '' : `${REFUSED_MEANWHILE}${refused.message}`;
    const reason = waiting?.reason === 'WaitingForOldHome' ? waiting.reason : name;
    return {
      status: 'True',
      reason,
      message: `${waiting?.message ?? summaryOf(name, running)}${asked}${refusal}`,
    };
  }
  // Past its last step, and not yet over: a reverted test still shows the phase of the test.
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
    return { status: 'True', reason: 'Initiating', message: 'the newest spec comes next' };
  return { status: 'False', reason: 'Idle', message: '' };
}

/** Status as it is now, with what is said once. */
function takeUpdate(life: Life): { update: PlacementUpdate; isNew: boolean } {
  const lasting = updateOf(life.state, progressingOf(life));
  const text = JSON.stringify(lasting);
  const isNew = text !== life.sent || life.events.length > 0 || life.ended.length > 0;
  life.sent = text;
  return { update: { ...lasting, events: life.events.splice(0), ended: life.ended.splice(0) }, isNew };
}

/** Shows what there is now, if it is new (P10.1). */
export function show(life: Life): void {
  const { update, isNew } = takeUpdate(life);
  if (isNew) life.effects.mirror(update);
}

/** Writes annotations, and status with them; awaited. */
export async function record(life: Life, annotations: Record<string, string | null>): Promise<void> {
  await life.effects.record(annotations, takeUpdate(life).update);
}

/** The next token. Each attempt at a write has its own: an answer that was lost is known by it (P3.2). */
export function nextToken({ state }: Life): Token {
  state.writes += 1;
  return formatToken({ fence: state.fence, plan: state.plan, write: state.writes });
}

const TOKENED: ReadonlySet<Mutation['kind']> = new Set(['vrg', 'decision', 'adopt']);

/** What came of a write, for whoever asked for it. */
export type Written =
  /** `decision`: what the hub has answered to a write of decisions. */
  | { kind: 'done'; decision?: Observation['hub']['decision'] | undefined }
  | { kind: 'adopt' }
  | { kind: 'failed'; reason: StuckReason; message: string };

/** Writes, and remembers what stands there now. */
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

/** Takes over what an observation says. */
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

/** Whether somebody writes under a higher fence than ours (P13.4). */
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

/** Whether the object has an older generation than one that was judged. */
export const isRewound = ({ observed }: PlacementState, { hub }: Observation): boolean =>
  (hub.drpc?.generation ?? observed) < observed;

/** Whether the hub shows less than we have written: it was put back (P3.8). */
export const isPutBack = ({ state }: Life, obs: Observation): boolean =>
  isRewound(state, obs) ||
  (obs.hub.decision.token !== undefined &&
    state.decision !== undefined &&
    compareTokens(obs.hub.decision.token, state.decision.token) < 0) ||
  Object.entries(state.written).some(([cluster, { token }]) => {
    const work = obs.hub.clusters[cluster]?.work;
    return work?.token !== undefined && work.malformed !== true && compareTokens(work.token, token) < 0;
  });

/** What a wait is about. */
export interface Waiting {
  reason: StuckReason;
  cluster?: string | undefined;
  awaited: string;
  seen: string;
  bound: Step['bound'] | 'delete';
  /** Milliseconds: since when. */
  since: number;
  step: string;
  plan: number;
  endless?: boolean;
  /** It is stuck at once. */
  isFinal?: boolean;
}

/** Shows a wait, and that it is stuck once it is over its bound; then waits for something new (P10.4, P11). */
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

/** Takes over into state what is waited for. */
export function noteWait(life: Life, waiting: Waiting, age: number): void {
  const { state, name, effects } = life;
  const times = timesFor(life);
  const { reason, cluster = '', awaited, seen, step, plan } = waiting;
  const message = `${step}: waits until ${awaited}; last seen: ${seen}`;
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
    message: `${message} (as of ${at}). To go on: ${advice}`,
    since,
    told: isDue ? now : told,
    plan,
    step,
  };
  if (isDue) tell(life, 'Warning', 'DRPCStuck', state.stuck.message);
}

/** Events and status of a placement that begins to be looked after. */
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

/** Nothing is waited for any more. */
export function clearWait(life: Life): void {
  delete life.waiting;
  delete life.store;
  delete life.state.stuck;
}
