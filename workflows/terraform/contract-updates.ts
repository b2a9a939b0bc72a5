/** How Terraform runs and workspaces travel into status: each section stands for itself and replaces what was there. */
import type { InDoubt } from '../../api/terraform/operation-result.js';
import type { ResourceAction } from '../../api/terraform/plan-facts.js';
import type { TaskResult } from './contract.js';

/** What a run says. Absent sections stay as they are. */
export interface TfRunUpdate {
  progress?: {
    phase: string;
    stage: string;
    /** Of the end, or of what it waits for. */
    reason?: string;
    message?: string;
    /** Nothing goes on until somebody or something else acts: `Progressing=False`. */
    waiting?: { reason: string; message: string; since: string };
    startTime?: string;
    completionTime?: string;
    partial?: boolean;
    host?: string;
    engineVersion?: string;
  };
  plan?: {
    changesAdd: number;
    changesChange: number;
    changesDestroy: number;
    planDigest: string;
    approveBy?: string;
  };
  answers?: { user: string; at: string; answer: 'approve' | 'reject'; comment?: string }[];
  resources?: {
    rows: {
      resourceAddress: string;
      action: ResourceAction;
      applyStatus: 'pending' | 'applying' | 'completed' | 'failed' | 'unknown';
    }[];
    leftOut: number;
  };
  tasks?: TaskResult[];
  triggers?: {
    name: string;
    target: string;
    status: 'pending' | 'triggered' | 'skipped' | 'failed';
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
  /** What a check for drift has found. `digest` tells one drift from another. */
  drift?: { hasDrift: boolean; driftCount: number; digest: string; resources: string[] };
  inDoubt?: Pick<InDoubt, 'address' | 'action' | 'id'>[];
  outputs?: Record<string, string>;
  /** `StateSaved`: false while the state of an apply is being made final. */
  stateSaved?: boolean;
  /** To be written as Kubernetes Events, once each by their key. */
  events?: { key: string; type: 'Normal' | 'Warning'; reason: string; message: string }[];
}

/** What a workspace says. The bridge adds `lock` and `stateVersion` from the store. */
export interface TfWorkspaceUpdate {
  state?: string;
  currentRun?: string | null;
  waitingRuns?: number;
  waiting?: { reason: string; message: string; since: string } | null;
  observedGeneration?: number;
}
