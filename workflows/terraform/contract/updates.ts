/**
 * The updates that Terraform runs and workspaces mirror into status. Each section is independent and replaces its
 * previous value.
 */
import type { WaitRecord } from '../../../api/core/wait.js';
import type { EventType } from '../../../api/core/warning.js';
import type { InDoubt } from '../../../api/terraform/operation/result.js';
import type {
  PlanCounts,
  ResourceAction,
  StateChange,
  WithheldOutput,
} from '../../../api/terraform/plans/facts.js';
import type { TaskResult } from '../contract.js';

/** A run's update. Absent sections are left unchanged. */
export interface TfRunUpdate {
  progress?: {
    phase: string;
    stage: string;
    /** The reason for the final phase, or for the current wait. */
    reason?: string;
    message?: string;
    /** The run is blocked on a user or another system: `Progressing=False`. */
    waiting?: WaitRecord;
    startTime?: string;
    completionTime?: string;
    partial?: boolean;
    host?: string;
    engineVersion?: string;
  };
  plan?: PlanCounts & {
    stateChanges?: StateChange[];
    planDigest: string;
    approveBy?: string;
    unacceptedDestroys?: string[];
  };
  answers?: { user: string; at: string; answer: 'approve' | 'reject'; comment?: string }[];
  resources?: {
    rows: {
      resourceAddress: string;
      resourceId?: string;
      action: ResourceAction;
      applyStatus: 'pending' | 'applying' | 'completed' | 'failed' | 'unknown';
    }[];
    leftOut: number;
  };
  tasks?: TaskResult[];
  triggers?: {
    name: string;
    target: string;
    status: 'pending' | 'held' | 'triggered' | 'skipped' | 'failed';
    targetRun?: string;
    temporarilyDisabled?: boolean;
    disabledBy?: string;
    disabledAt?: string;
    errorMessage?: string;
  }[];
  notifications?: {
    name: string;
    event: string;
    status: 'pending' | 'sending' | 'success' | 'failed';
    responseStatusCode?: number;
    errorMessage?: string;
    retryCount?: number;
    completedAt?: string;
  }[];
  /** The commit that the run uses. */
  vcs?: {
    commit: string;
    branch?: string;
    message?: string;
    commitUrl?: string;
    pullRequest?: { number: number; url?: string; isFork?: boolean };
  };
  /** The result of a drift check. `digest` distinguishes one drift from another. */
  drift?: { hasDrift: boolean; driftCount: number; digest: string; resources: string[] };
  inDoubt?: Pick<InDoubt, 'address' | 'action' | 'id'>[];
  keptVariables?: {
    key: string;
    variableType?: 'terraform' | 'environment';
    execution: string;
    plan: string;
    run: string;
    use: 'Used' | 'Omitted' | 'Replaced' | 'Undone';
  }[];
  warnings?: {
    reason: 'UndeclaredVariable' | 'LastAppliedConfiguration' | 'DestroysResource';
    message: string;
    variables?: string[];
  }[];
  outputs?: Record<string, string>;
  withheldOutputs?: WithheldOutput[];
  /** The `StateSaved` condition. False while an apply's state is being finalized. */
  stateSaved?: boolean;
  /** Emitted as Kubernetes Events, once per key. */
  events?: { key: string; type: EventType; reason: string; message: string }[];
}

/** A workspace's update. The bridge adds `lock` and `stateVersion` from the store. */
export interface TfWorkspaceUpdate {
  state?: string;
  currentRun?: string | null;
  waitingRuns?: number;
  waiting?: WaitRecord | null;
  observedGeneration?: number;
}
