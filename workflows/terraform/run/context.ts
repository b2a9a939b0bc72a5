import { type CancellationScope } from '@temporalio/workflow';
import type { OperationKind, OperationId } from '../../../api/terraform/operation/terms.js';
import type { PlanFacts } from '../../../api/terraform/plans/facts.js';
import type { CancelRecord } from '../../core/contract.js';
import { isPatched } from '../../core/patches.js';
import type {
  QueuedRun,
  RunEvent,
  TaskResult,
  TfNotifyInput,
  TfRunInput,
  TfTimes,
  ATTENTION_REASONS,
} from '../contract.js';
import type { PinSummary } from '../contract/bridge.js';
import type { OperationUpdate } from '../contract/activities.js';
import type { RunEnd } from './phases.js';
import type { RunStatus } from './status.js';

/** An operation in progress. */
export interface LiveOperation {
  id: OperationId;
  kind: OperationKind;
  /** When its engine was asked to stop. */
  interruptedAt?: string;
  /** Receives the operation's progress updates. */
  onUpdate: (news: OperationUpdate) => void;
}

/** A completed plan. */
export interface CompletedPlan {
  digest: string;
  facts: PlanFacts;
  /** The workspace's in-doubt addresses that this plan creates. */
  inDoubtCreated: string[];
}

/** The context shared by all steps of a run. */
export interface TfRunContext {
  input: TfRunInput;
  times: TfTimes;
  /** This run's entry in the workspace's queue. */
  self: QueuedRun;
  status: RunStatus;
  /** The scope of work that ends immediately when the run is cancelled. */
  forward: CancellationScope;
  /** Mutated in place. */
  state: TfRunState;
  isCancelled: () => boolean;
  /** Withdraws a cancellation that arrived too late to take effect. */
  withdrawCancel: () => void;
  /** Sends an event to its targets. For `attention_required`, `about` names the problem. */
  notify: (event: RunEvent, detail?: Pick<TfNotifyInput, 'about' | 'reason'>) => void;
  /** Problems that need a user's attention. Reminders are emitted until the problem ends. */
  problems: {
    begin: (reason: (typeof ATTENTION_REASONS)[number], message: string) => void;
    end: (reason: string) => void;
  };
}

/** What a run has learned and decided so far. */
export interface TfRunState {
  /** The workspace has granted the run its turn. */
  isGranted: boolean;
  /** The run has requested a turn. */
  hasRequestedTurn: boolean;
  /** The run has released its turn. */
  isReleased: boolean;
  pin: PinSummary | undefined;
  /** The turn in which the run holds the slot. */
  turn: number | undefined;
  plan: CompletedPlan | undefined;
  operation: LiveOperation | undefined;
  /** Set while the run waits for approval. */
  pendingApproval: { decision: RunEnd | 'approved' | undefined } | undefined;
  /** Results of tasks, by stage and name. */
  tasks: Map<string, TaskResult>;
  /** The names of the overridable mandatory tasks that are blocking the run. */
  overridable: string[];
  cancel: CancelRecord | undefined;
  /** The number of refresh (`look`) signals received. */
  refreshCount: number;
  recheckCount: number;
  /** The targets of its events while it has no pin. */
  announcedTo?: PinSummary['notifications'] | undefined;
}

/** Returns the pin of a run that must already be pinned. */
export function pinOf({ state }: TfRunContext): PinSummary {
  if (state.pin === undefined) throw new Error('not pinned yet');
  return state.pin;
}

export function cancelledEnd({ state }: TfRunContext): RunEnd {
  const { requestedBy, reason, via } = state.cancel ?? {};
  const by = requestedBy === undefined ? '' : ` by ${requestedBy}`;
  const why = reason === undefined ? '' : `: ${reason}`;
  return {
    phase: 'cancelled',
    reason: via === 'Preemption' ? 'Preempted' : 'Cancelled',
    message: `cancelled${by}${why}`,
  };
}

export const failedEnd = ({ reason, message }: { reason: string; message: string }): RunEnd => ({
  phase: 'failed',
  reason,
  message,
});

const OBSOLETE_REASONS: ReadonlySet<string> = new Set(['Superseded', 'BranchChanged', 'PullRequestClosed']);

/** A run that is no longer wanted has not failed. */
export const refusedEnd = ({ reason, message }: { reason: string; message: string }): RunEnd => ({
  phase: OBSOLETE_REASONS.has(reason) && isPatched('rechecks') ? 'cancelled' : 'failed',
  reason,
  message,
});
