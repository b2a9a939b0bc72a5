/**
 * The boundaries of a run: the requests at which a crash leaves work half done. The harness recognizes them in the
 * traffic between processes, so the product needs no hooks.
 */

/** Each boundary and the request that crosses it. */
export const BOUNDARIES = {
  stamp: 'bridge → API server: finalizer, label and stamp of an execution',
  snapshot: 'bridge → API server: the snapshot of the plan and workflows',
  lock: "bridge → API server: the plan's lock",
  start: 'bridge → Temporal: start of the run',
  'start-recorded': 'bridge → API server: the started run is recorded in status',
  'workflow-task': 'worker → Temporal: a completed workflow task',
  'activity-start': 'Temporal → worker: an activity task that Temporal counts as started',
  capture: 'worker → API server: the state before an effect',
  'effect-http': 'worker → endpoint: an HTTP action or notification',
  'effect-job': 'worker → API server: a Job',
  'effect-object': 'worker → API server: an object that is created, changed or deleted',
  'activity-completion': 'worker → Temporal: the outcome of an activity',
  'status-write': 'bridge → API server: progress is written to status',
  'mirror-step': 'bridge → Temporal: a completed mirror step',
  'plan-end': 'bridge → API server: the plan is unlocked and its history entry is closed',
  'run-end': 'bridge → API server: the terminal status',
  cancel: 'bridge → Temporal: the cancellation of a run',
  finalizer: 'bridge → API server: the finalizer of a deleted execution is removed',
} as const;

export type Boundary = keyof typeof BOUNDARIES;
export const boundaryNames = Object.keys(BOUNDARIES) as Boundary[];

/** `before` the receiver gets the request, or `after` it has processed it but before the sender gets the response. */
export type BoundarySide = 'before' | 'after';

/** The processes that faults target. */
export const TARGET_PROCESSES = ['bridge', 'worker', 'temporal', 'apiserver', 'etcd'] as const;
export type TargetProcess = (typeof TARGET_PROCESSES)[number];

/** A request that is crossing a boundary. It is held until the interceptor decides what happens to it. */
export interface BoundaryEvent {
  boundary: Boundary;
  side: BoundarySide;
  /** The ID of its scenario, such as `j12`. */
  scenario: string;
  /** The process that sends or receives it, such as `worker-1`. */
  source: string;
  /** A description for the log. */
  description: string;
}

/** What happens to a request: it passes, its connection is cut or half closed, or it gets an error response. */
export type InterceptDecision =
  | { kind: 'pass' }
  | { kind: 'cut' }
  /** The responding side stops sending, but does not reset the connection. */
  | { kind: 'half-close' }
  | { kind: 'answer'; status: number };

export type BoundaryInterceptor = (event: BoundaryEvent) => Promise<InterceptDecision>;

export const PASS: InterceptDecision = { kind: 'pass' };

/** Extracts the scenario ID from a name, path or workflow ID. Every name in a scenario begins with its ID. */
export const findScenarioId = (text: string): string | undefined =>
  /(?<![a-z0-9])j\d+(?![a-z0-9])/.exec(text)?.[0];
