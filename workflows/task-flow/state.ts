/**
 * All that an entity knows, as plain data. `agenda.ts` says what to do next, `replies.ts` and `steering.ts` take in what has
 * happened, `view.ts` says what is shown. None of them knows Temporal; `entity.ts` connects them to it.
 */
import type {
  FlowEvent,
  FlowOutline,
  FlowRequest,
  Notice,
  Place,
  Rescue,
  RescueHint,
  Standing,
  StepOutline,
} from './contract.js';

/** Something that has been so since a moment. */
export interface Since extends Notice {
  since: number;
}

/** A sequence of attempts: that of a task, or of one item of a fan-out. */
export interface Strand {
  item?: string;
  /** Position in the sub-flow of an item. */
  step: number;
  phase: 'pending' | 'running' | 'successful' | 'failed';
  deadline?: number;
  /** Since when the deadline stands still. */
  stoppedAt?: number;
  /** Whether an effect may be under way. */
  isOpen?: boolean;
}

/** One run of a flow, start-overs included. */
export interface FlowRun {
  flow: FlowOutline;
  number: number;
  index: number;
  round: number;
  retryCount: number;
  /** When the current task began. */
  since: number;
  plan?: unknown;
  /** The generation that the plan was drawn for. Absent: it is still to be drawn. */
  plannedFor?: number;
  hasAcquired: boolean;
  /** Absent while the items of a fan-out are not known. */
  strands?: Strand[];
  finished: { ms: number; skipped: boolean }[];
  /** The last failure, until its task has succeeded. */
  failure?: Notice & { index: number };
  /** The end of the back-off. */
  retryAt?: number;
  /** Whether the flow is to be asked what a cancel or a deletion means. */
  asksOnCut?: boolean;
}

/** At most one call is under way in each slot. */
export type Slot = 'main' | 'observe' | 'mirror' | 'rescue' | 'settle' | `strand ${number}`;

/** A call that is under way. */
export interface OpenCall {
  request: FlowRequest;
  startedAt: number;
  /** How many wakes there had been when it began. */
  wakes: number;
  /** It is being cancelled, and its answer no longer counts. */
  isCut?: boolean;
}

/** The time between two calls of a slot. A wake ends it, but not before `notBefore`. */
export interface Rest {
  until: number;
  notBefore: number;
  wakes: number;
  /** Calls in a row that have brought no end. */
  count: number;
  why?: Since & { isTrouble: boolean };
}

export interface FlowState {
  /** `<uid>/<first run id>`: what keys begin with. */
  readonly keyPrefix: string;
  isOpen: boolean;
  status: string;
  /** Why the object has its status, where somebody has said so. */
  why?: Notice;
  /** Whether the worker was asked what the status leads to. */
  wasAsked: boolean;
  /** Set while the status leads nowhere. */
  settled?: 'idle' | 'terminal' | 'succeeded' | 'failed';
  generation: number;
  observedGeneration?: number;
  standing: Standing;
  shown?: object;
  /** When the look began that has brought `shown`: a slow look must not replace a later one. */
  shownAt: number;
  spec?: unknown;
  notes?: unknown;
  interrupted?: boolean;
  takenUp?: boolean;
  /** No task begins earlier: an attempt of the workflow before may still live. */
  quietUntil: number;

  run?: FlowRun;
  flowRuns: number;
  hold?: Since & { reason: 'AwaitingRescue' | 'Archived' | 'SelectLoop' | 'StatusUnknown' };
  /** What `select` has chosen in the last minute without coming to rest. */
  chosen: { status: string; at: number }[];
  unsettled: { place: Place; until?: number }[];
  deletionHeeded?: boolean;
  /** `release`: the finalizers are to come off. */
  ending?: 'release' | 'over';
  /** Since when the object has been gone, or has named another workflow. */
  absentSince?: number;

  hints: RescueHint[];
  /** The first hint, once it is judged and until its answer is written. */
  judged?: { rescue: Rescue; refusal?: Notice };

  /** Statuses that the object has yet to show, in order. */
  unwritten: string[];
  /** A digest of the view that was written last. */
  written?: string;
  /** Changes of task before this time are written together. */
  nextWriteAt: number;
  needsRepair?: boolean;
  events: FlowEvent[];
  eventCount: number;
  remindedAt?: number;

  wakes: number;
  /** The number of the last wake that came from the object itself. */
  urgentWake: number;
  calls: Partial<Record<Slot, OpenCall>>;
  rests: Partial<Record<Slot, Rest>>;
}

/** The state of an entity that has not seen its object yet. */
export const initialState = (keyPrefix: string): FlowState => ({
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

/** Whether a slot carries the flow forward, as opposed to reporting on it. */
export const isWork = (slot: string): boolean => slot === 'main' || slot.startsWith('strand');

/** The slot of a strand. */
export const slotOf = (run: FlowRun, strand: Strand): Slot => `strand ${run.strands?.indexOf(strand) ?? 0}`;

/** The strands that have begun and not ended. */
export const runningStrands = (run: FlowRun | undefined): Strand[] =>
  run?.strands?.filter(({ phase }) => phase === 'running') ?? [];

/** The name of the current task. */
export const taskName = (run: FlowRun): string => run.flow.tasks[run.index]?.name ?? '';

/** What a strand is to do now; undefined after its last step. */
export function stepOf(run: FlowRun, strand: Strand): StepOutline | undefined {
  const task = run.flow.tasks[run.index];
  return (task?.sort === 'each' ? task.steps : [task])[strand.step];
}

/** The place of a strand, or of the current task as a whole (F3.3). */
export function placeOf(state: FlowState, run: FlowRun, strand?: Strand): Place {
  const item = strand?.item === undefined ? '' : `/${strand.item}/${strand.step}`;
  return {
    task: (strand && stepOf(run, strand)?.name) ?? taskName(run),
    key: `${state.keyPrefix}/f${run.number}/t${run.index}${item}/${run.round}`,
    round: run.round,
    plan: run.plan,
    item: strand?.item,
  };
}

/** So many Events wait for a bridge that is away; older ones are dropped. */
const MAX_EVENTS = 20;

/** Queues an Event for the next write of the status. */
export function announce(state: FlowState, type: FlowEvent['type'], { reason, message }: Notice): void {
  state.eventCount += 1;
  const event = { type, reason, message, key: `${state.keyPrefix}/${state.eventCount}` };
  state.events = [...state.events, event].slice(-MAX_EVENTS);
}
