/** What all parts of a placement's reconcile loop share: its side effects, its in-memory context and its waits. */
import type { WaitRecord } from '../../api/core/wait.js';
import type { Desired, Retirement } from '../core/contract-entity.js';
import type { PatchId } from '../core/patches.js';
import type { PlacementObservation } from './contract/observation.js';
import type {
  PlacementDesired,
  PlacementEvent,
  PlacementUpdate,
  PlacementResolveRequest,
  WriteToken,
} from './contract.js';
import type {
  PlacementMutation,
  ObserveTask,
  Promotion,
  RemoveResult,
  RemoveTask,
  StoreAnswer,
  WriteResult,
} from './contract/activities.js';
import type { PlacementState } from './state.js';
import type { PlacementStep } from './moves/steps.js';
import type { StuckReason } from './terms.js';

/** The side effects of a placement. */
export interface PlacementEffects {
  /** The current time in milliseconds. */
  now: () => number;
  observe: (task: Omit<ObserveTask, 'authority' | 'site'>, summary: string) => Promise<PlacementObservation>;
  write: (
    mutation: PlacementMutation,
    token: WriteToken | undefined,
    summary: string,
    promotion?: Promotion,
  ) => Promise<WriteResult>;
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
  checkpoint: (state: PlacementState, ended: boolean) => Promise<void>;
  desired: () => Desired<PlacementDesired>;
  retiring: () => Retirement | undefined;
  /** Returns the manual requests received since the last call. */
  takeManualRequests: () => PlacementResolveRequest[];
  /** False only while a history that predates this change of behavior is replayed. */
  isPatched: (id: PatchId) => boolean;
}

/** The in-memory context of one placement. It is mutated in place. */
export interface PlacementContext {
  readonly effects: PlacementEffects;
  readonly name: { namespace: string; name: string; uid: string };
  state: PlacementState;
  /** The latest observation. */
  obs?: PlacementObservation;
  /** The pace of the views that the latest observation read. */
  pace?: ObserveTask['pace'];
  /** The latest result from each cluster, with the time at which it was read. */
  answers: PlacementObservation['clusters'];
  /** The response of the S3 stores for the current wait. */
  store?: StoreAnswer;
  /** The current wait. `message` identifies it when status is compared, and users see `explanation`. */
  waiting?: { reason: string; step: string; message: string; explanation: string; record?: WaitRecord };
  request?: {
    generation: number;
    action: string;
    target: string;
    until: string;
    reason: StuckReason;
    cluster: string;
    since: number;
    told?: string;
    claims?: string[];
    isFinal?: boolean;
    /** How the user can end the wait. */
    advice?: string;
  };
  /** Why the deletion has not begun (P12.6). */
  heldDeletion?: PlacementWait | undefined;
  /** The plan position for which the latest observation was made. */
  observedPosition?: string;
  /** The latest generation that was evaluated against the latest observation. */
  evaluatedGeneration: number;
  /** Whether anything was written since the latest observation. */
  hasWritten?: boolean;
  /** When observed drift may be repaired or confirmed by a fresh read, in milliseconds (P3.8). */
  repairAt?: number;
  /** Descriptions of the drift that is waiting for repair. */
  unrepairedDrift?: string[];
  /** Why the last update of the VolSync lists failed. */
  volSyncFailure?: { reason: StuckReason; message: string };
  /** Describes the activity that keeps failing. It replaces Stuck until the activity ends (P11.5). */
  failing?: string;
  /** Since when adoption has waited for a cluster to list its restored claims, in milliseconds. */
  unlistedSince?: number;
  /** The next reconcile must run adoption. */
  mustAdopt: boolean;
  events: PlacementEvent[];
  ended: NonNullable<PlacementUpdate['ended']>;
  /** The last update sent, as JSON without its Events and ended steps. */
  sent: string;
  /** Whether `sent` omits the messages. False only in the workflow runs of releases up to 0.2.0. */
  comparesFields: boolean;
  /** Messages of carried state that this workflow run has built itself. */
  texts: { refusal?: string; pause?: string; peer?: string };
  sentTexts: string;
  /** Whether the primary cluster was unresponsive as of that update. */
  wasPrimaryDown: boolean;
}

export interface PlacementWait {
  reason: StuckReason;
  cluster?: string | undefined;
  awaited: string;
  seen: string;
  bound: PlacementStep['bound'] | 'delete';
  /** When the wait began, in milliseconds. */
  since: number;
  step: string;
  plan: number;
  endless?: boolean;
  /** The claims that a skip gives up. */
  claims?: string[];
  /** The wait counts as stuck immediately. */
  isFinal?: boolean;
  /** Replaces the usual advice for the reason. */
  advice?: string;
}

export type IdleProblem = Pick<
  PlacementWait,
  'reason' | 'cluster' | 'awaited' | 'seen' | 'bound' | 'isFinal'
>;
