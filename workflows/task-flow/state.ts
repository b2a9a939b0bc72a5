/**
 * The workflow's entire state, as plain data. `scheduling.ts` decides what to do next, `replies.ts` and `steering.ts`
 * apply what has happened, and `view.ts` computes the status. None of them depends on Temporal; `entity.ts` connects
 * them to it. The state is carried across continue-as-new, so its property names must not change.
 */
import type {
  FlowEvent,
  FlowOutline,
  FlowRequest,
  FlowNotice,
  FlowPosition,
  Rescue,
  RescueHint,
  ObjectStanding,
  StepOutline,
} from './contract.js';

/** A notice and the time when it first applied. */
export interface TimedNotice extends FlowNotice {
  since: number;
}

/** A sequence of attempts for one task, or for one item of a fan-out. */
export interface Strand {
  item?: string;
  /** Position in the sub-flow of an item. */
  step: number;
  phase: 'pending' | 'running' | 'successful' | 'failed';
  deadline?: number;
  /** When the deadline clock stopped. */
  stoppedAt?: number;
  /** Whether a side effect may be in progress. */
  isOpen?: boolean;
}

/** One run of a flow, including restarts from the first task. */
export interface FlowRun {
  flow: FlowOutline;
  number: number;
  /** The generation when the flow started. */
  generation?: number;
  index: number;
  round: number;
  retryCount: number;
  /** When the current task started. */
  since: number;
  plan?: unknown;
  /** The generation that the plan was computed for. Absent until the plan is computed. */
  plannedFor?: number;
  hasAcquired: boolean;
  /** Absent until the items of a fan-out are known. */
  strands?: Strand[];
  finished: { ms: number; skipped: boolean }[];
  /** The last failure, until its task has succeeded. */
  failure?: FlowNotice & { index: number };
  /** When the backoff ends. */
  retryAt?: number;
  /** Whether `onCut` must be called to decide how to handle a cancellation or deletion. */
  asksOnCut?: boolean;
}

/** Each slot has at most one call in progress. */
export type CallSlot = 'main' | 'observe' | 'mirror' | 'rescue' | 'settle' | `strand ${number}`;

/** A call in progress. */
export interface OpenCall {
  request: FlowRequest;
  startedAt: number;
  /** The value of `FlowState.wakes` when the call started. */
  wakes: number;
  /** The call is being cancelled, and its reply is ignored. */
  isCut?: boolean;
}

/** The delay between two calls in a slot. A change signal ends it early, but not before `notBefore`. */
export interface SlotDelay {
  until: number;
  notBefore: number;
  wakes: number;
  /** Number of consecutive calls without a final result. */
  count: number;
  /** The reason for the delay. `isTrouble` marks a problem that users should know about, not an ordinary wait. */
  why?: TimedNotice & { isTrouble: boolean };
}

export interface FlowState {
  /** `<uid>/<first run id>`: the prefix of idempotency keys and Event keys. */
  readonly keyPrefix: string;
  isOpen: boolean;
  status: string;
  /** Why the object has its status, if a reason was given. */
  why?: FlowNotice;
  /** Whether the worker has been asked what follows from the current status. */
  wasAsked: boolean;
  /** Set while the status has no next step. */
  settled?: 'idle' | 'terminal' | 'succeeded' | 'failed';
  generation: number;
  observedGeneration?: number;
  /** The generation of the spec that led to the status. Absent if the workflow found the status on the object. */
  statusGeneration?: number;
  standing: ObjectStanding;
  shown?: object;
  /**
   * Start time of the call that returned `shown`, the author's status fields. A slow read must not overwrite a later
   * one.
   */
  shownAt: number;
  spec?: unknown;
  notes?: unknown;
  interrupted?: boolean;
  takenUp?: boolean;
  /** No task starts before this time, because an attempt from the previous workflow may still be running. */
  quietUntil: number;

  run?: FlowRun;
  flowRuns: number;
  hold?: TimedNotice & { reason: 'AwaitingRescue' | 'Archived' | 'SelectLoop' | 'StatusUnknown' };
  /** The statuses that `select` chose in the last minute without the object becoming idle. */
  chosen: { status: string; at: number }[];
  unsettled: { place: FlowPosition; until?: number }[];
  /** Whether the workflow has started to handle the object's deletion. */
  deletionHeeded?: boolean;
  /** `release`: the finalizers are about to be removed. */
  ending?: 'release' | 'over';
  /** When the object was first found to be missing or to name another workflow. */
  absentSince?: number;

  hints: RescueHint[];
  /** The validated rescue of the first hint, and its rejection if any. Kept until the result is written. */
  judged?: { rescue: Rescue; refusal?: FlowNotice };

  /** Statuses that have not been written to the object yet, in order. */
  unwritten: string[];
  /** A digest of the last view that was written. */
  written?: string;
  /** Task changes before this time are batched into one write. */
  nextWriteAt: number;
  needsRepair?: boolean;
  events: FlowEvent[];
  eventCount: number;
  remindedAt?: number;

  /** Number of change notifications so far. Each one can end a delay early. */
  wakes: number;
  /** The value of `wakes` at the last change to the object itself. */
  urgentWake: number;
  calls: Partial<Record<CallSlot, OpenCall>>;
  rests: Partial<Record<CallSlot, SlotDelay>>;
}

/** The state of a workflow that has not read its object yet. */
export const initialFlowState = (keyPrefix: string): FlowState => ({
  keyPrefix,
  isOpen: false,
  status: '',
  wasAsked: false,
  generation: 0,
  standing: {},
  quietUntil: 0,
  flowRuns: 0,
  chosen: [],
  unsettled: [],
  hints: [],
  unwritten: [],
  nextWriteAt: 0,
  events: [],
  eventCount: 0,
  wakes: 0,
  urgentWake: 0,
  shownAt: 0,
  calls: {},
  rests: {},
});

/** Whether a slot advances the flow, as opposed to reporting on it. */
export const isWorkSlot = (slot: string): boolean => slot === 'main' || slot.startsWith('strand');

export const slotOf = (run: FlowRun, strand: Strand): CallSlot =>
  `strand ${run.strands?.indexOf(strand) ?? 0}`;

export const runningStrands = (run: FlowRun | undefined): Strand[] =>
  run?.strands?.filter(({ phase }) => phase === 'running') ?? [];

export const currentTaskName = (run: FlowRun): string => run.flow.tasks[run.index]?.name ?? '';

/** The current step of a strand, or undefined after its last step. */
export function currentStepOf(run: FlowRun, strand: Strand): StepOutline | undefined {
  const task = run.flow.tasks[run.index];
  return (task?.sort === 'each' ? task.steps : [task])[strand.step];
}

/** The position of a strand, or of the current task as a whole (F3.3). */
export function flowPositionOf(state: FlowState, run: FlowRun, strand?: Strand): FlowPosition {
  const item = strand?.item === undefined ? '' : `/${strand.item}/${strand.step}`;
  return {
    task: (strand && currentStepOf(run, strand)?.name) ?? currentTaskName(run),
    key: `${state.keyPrefix}/f${run.number}/t${run.index}${item}/${run.round}`,
    round: run.round,
    plan: run.plan,
    item: strand?.item,
  };
}

/** Maximum number of Events that are queued while the bridge is unavailable. Older ones are dropped. */
const MAX_EVENTS = 20;

/** Queues an Event for the next status write. */
export function queueFlowEvent(
  state: FlowState,
  type: FlowEvent['type'],
  { reason, message }: FlowNotice,
): void {
  state.eventCount += 1;
  const event = { type, reason, message, key: `${state.keyPrefix}/${state.eventCount}` };
  state.events = [...state.events, event].slice(-MAX_EVENTS);
}
