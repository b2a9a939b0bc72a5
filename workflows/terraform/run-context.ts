import type { CancellationScope } from '@temporalio/workflow';
import type { OperationKind, OperationId } from '../../api/terraform/operation-terms.js';
import type { PlanFacts } from '../../api/terraform/plan-facts.js';
import type { CancelRecord } from '../core/contract.js';
import type { QueuedRun, RunEvent, TaskResult, TfRunInput, TfTimes, TROUBLES } from './contract.js';
import type { PinSummary } from './contract-bridge.js';
import type { OperationNews } from './contract-activities.js';
import type { RunEnd } from './phases.js';
import type { RunStatus } from './run-status.js';

/** An operation that goes on. */
export interface LiveOperation {
  id: OperationId;
  kind: OperationKind;
  /** Since when its engine is asked to stop. */
  interruptedAt?: string;
  /** Takes what it tells. */
  news: (news: OperationNews) => void;
}

/** A plan that was made. */
export interface MadePlan {
  digest: string;
  facts: PlanFacts;
  /** What it creates of that which is in doubt in the workspace. */
  inDoubtCreated: string[];
}

/** What the parts of a run share. */
export interface RunContext {
  input: TfRunInput;
  times: TfTimes;
  /** As the workspace knows it. */
  self: QueuedRun;
  status: RunStatus;
  /** Cancelled with the run: what ends at once then. */
  forward: CancellationScope;
  /** What the run has found and decided so far. Changed in place. */
  state: RunState;
  /** Whether the run is being cancelled. */
  isCancelled: () => boolean;
  /** A cancel that came too late to be carried out is none. */
  takeBackCancel: () => void;
  /** Tells the targets of an event; of `attention_required` also what it is about. */
  notify: (event: RunEvent, about?: string) => void;
  /** Something goes wrong that a person has to look at; reminded of until it ends. */
  trouble: {
    begin: (reason: (typeof TROUBLES)[number], message: string) => void;
    end: (reason: string) => void;
  };
}

/** What a run has found and decided so far. */
export interface RunState {
  /** Its workspace has said that it is its turn. */
  isGranted: boolean;
  /** It has asked for a turn. */
  hasAsked: boolean;
  /** It has given its turn back. */
  isReleased: boolean;
  pin: PinSummary | undefined;
  /** In which it has the slot. */
  turn: number | undefined;
  plan: MadePlan | undefined;
  operation: LiveOperation | undefined;
  /** While it waits for an approval. */
  asking: { decision: RunEnd | 'approved' | undefined } | undefined;
  /** Results of tasks, by stage and name. */
  tasks: Map<string, TaskResult>;
  /** Names of mandatory ones that hold the run up, and may be overridden. */
  overridable: string[];
  cancel: CancelRecord | undefined;
  /** How often it was told to look. */
  looks: number;
}

/** What a run that must be pinned has pinned. */
export function pinOf({ state }: RunContext): PinSummary {
  if (state.pin === undefined) throw new Error('not pinned yet');
  return state.pin;
}

/** How a run ends that was cancelled. */
export function cancelledEnd({ state }: RunContext): RunEnd {
  const { requestedBy, reason } = state.cancel ?? {};
  const by = requestedBy === undefined ? '' : ` by ${requestedBy}`;
  const why = reason === undefined ? '' : `: ${reason}`;
  return { phase: 'cancelled', reason: 'Cancelled', message: `cancelled${by}${why}` };
}

/** How a run ends that has failed. */
export const failedEnd = ({ reason, message }: { reason: string; message: string }): RunEnd => ({
  phase: 'failed',
  reason,
  message,
});
