/** The public types of `drover/client`. They import nothing, so a consumer needs no other package's types. */

/** Which cluster and namespace a client uses. */
export interface ClientOptions {
  /** Path of a kubeconfig file. Default: the pod's ServiceAccount. `KUBECONFIG` is never read implicitly. */
  kubeconfig?: string | undefined;
  /** Context of the kubeconfig. Default: its current context. */
  context?: string | undefined;
  /** Default: the namespace of the context or pod, otherwise `default`. */
  namespace?: string | undefined;
}

/** Limits for a single call. Neither of them cancels the run. */
export interface CallOptions {
  /** Ends the call with the error code `Aborted`. */
  signal?: AbortSignal | undefined;
  /** Ends the call with the error code `Timeout`. By default, `watch` and `wait` have no limit. */
  timeoutMs?: number | undefined;
}

/** Options of {@link DroverClient.create}. */
export interface CreateOptions extends CallOptions {
  /** Default: the plan's name and a random suffix. With a fixed name, a repeated call cannot start a second run. */
  name?: string | undefined;
  /** Parameters of this run. They override those of the plan. */
  params?: Readonly<Record<string, string>> | undefined;
  /** Selects the hooks that run; conditions read it as `mode`. */
  mode?: 'Install' | 'Upgrade' | 'Delete' | 'Rollback' | undefined;
  /** Default: `Planned`. Conditions read it as `runMode`. */
  runMode?: 'Planned' | 'Emergency' | 'Drill' | undefined;
  /** Runs a plan again although its last run was not reverted. */
  rerun?: boolean | undefined;
  /** Takes the plan from the run that holds it. Needs run mode `Emergency`, a reason, and the verb `override`. */
  preempt?: boolean | undefined;
  /** Risks that the run may take, such as `DeletesData:shop/data-db-0`. */
  accept?: readonly string[] | undefined;
  /** Why the run is requested, for the record. */
  reason?: string | undefined;
  /** The run fails unless it starts within this time. Default: 900. */
  startDeadlineSeconds?: number | undefined;
  /** Deletes the execution this long after it finishes, unless a revert still needs it. */
  ttlSecondsAfterFinished?: number | undefined;
}

/** Options of {@link DroverClient.watch}. */
export interface WatchOptions extends CallOptions {
  /** Called once for each outage of the API server. The client keeps reconnecting. */
  onDisconnect?: ((message: string) => void) | undefined;
}

/** Options of {@link DroverClient.wait}. */
export interface WaitOptions extends WatchOptions {
  /** Returns early, with the first state for which this is true. */
  until?: ((execution: Execution) => boolean) | undefined;
}

/** Options of {@link DroverClient.approve} and {@link DroverClient.reject}. */
export interface AnswerOptions extends CallOptions {
  /** Selects one of several pending approvals by its stage. */
  stage?: string | undefined;
  /** Selects one of several pending approvals by its action's name or its position. */
  action?: string | undefined;
  /** The round of the question that was read (default: that of the passed execution, or else the current one). */
  round?: number | undefined;
  /** At most 500 characters. */
  comment?: string | undefined;
  /** To approve: a value for each of the approval's inputs. */
  inputs?: Readonly<Record<string, string | number | boolean>> | undefined;
}

/** Options of {@link DroverClient.cancel}. */
export interface CancelOptions extends CallOptions {
  /** Why the run is cancelled, for the audit trail. */
  reason?: string | undefined;
  /** Also stops a rollback, and skips `finally` stages. */
  force?: boolean | undefined;
}

/** Options of {@link DroverClient.continue}. Any but `name`, `runMode` and `accept` needs a reason and the verb `override`. */
export interface ContinueOptions extends CallOptions {
  /** Name of the new execution. */
  name?: string | undefined;
  /** Default: that of the execution. A Planned run can become an Emergency. */
  runMode?: 'Planned' | 'Emergency' | undefined;
  /** Actions that run although they may have taken effect, by name or by position such as `0/1/2`. */
  repeat?: readonly string[] | undefined;
  /** Actions to leave out, by name or position. */
  skip?: readonly string[] | undefined;
  /** New values for the plan's `steering.changeableParams`. */
  params?: Readonly<Record<string, string>> | undefined;
  /** In an Emergency: stops the execution first if it is still running. */
  preempt?: boolean | undefined;
  /** Continues although a lost run may have rolled back, or a `finally` stage has run. */
  force?: boolean | undefined;
  /** Risks that the run may take, in addition to those that the execution has accepted. */
  accept?: readonly string[] | undefined;
  /** Why the run is continued, for the audit trail. */
  reason?: string | undefined;
}

/** Options of {@link DroverClient.revert}. */
export interface RevertOptions extends CallOptions {
  /** Name of the new execution. */
  name?: string | undefined;
  /** With `false`, the earlier attempts that the run has repeated stay in effect. */
  allAttempts?: boolean | undefined;
  /** Reverts the execution although a newer one has not been reverted. */
  force?: boolean | undefined;
  /** Actions that are not undone, by name or by position such as `0/1/2`. */
  skip?: readonly string[] | undefined;
  /** Undoes nothing, and ends the run's effects for good. It needs `reason`, and the verb `override`. */
  skipAll?: boolean | undefined;
  /** Actions whose prior values are restored even if they have changed since, by name or position. */
  overwrite?: readonly string[] | undefined;
  /** Also undoes the actions that a restored or lost run may have taken. */
  undoUnknown?: boolean | undefined;
  /** Risks that the revert may take. With them, it may follow a revert that has kept objects. */
  accept?: readonly string[] | undefined;
  /** Why the revert is requested, for the record. */
  reason?: string | undefined;
}

/** Phase of an execution. */
export type ExecutionPhase = 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Cancelled';

/** Phase of a stage or an action. */
export type StepPhase = 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Skipped';

/** The state of an execution, a stage or an action. */
export interface Progress<Phase> {
  readonly name: string;
  readonly phase: Phase;
  /** A stable, machine-readable CamelCase reason. */
  readonly reason: string | undefined;
  /** A human-readable explanation. */
  readonly message: string | undefined;
  /** RFC 3339. */
  readonly startTime: string | undefined;
  /** RFC 3339. */
  readonly completionTime: string | undefined;
}

/** A point-in-time view of a DRPlanExecution. */
export interface Execution extends Progress<ExecutionPhase> {
  readonly namespace: string;
  readonly uid: string;
  readonly plan: string;
  readonly operation: 'Execute' | 'Revert';
  /** Whether the phase is Succeeded, Failed or Cancelled. */
  readonly finished: boolean;
  readonly stages: readonly Stage[];
  /** Set if the status was too large. Describes which details are missing from `stages`. */
  readonly omitted: string | undefined;
  readonly pendingApprovals: readonly Approval[];
  /** Name of the execution that has reverted this one. */
  readonly revertedBy: string | undefined;
  /**
   * Set if a revert has Succeeded but has left something in effect that the user did not skip. It describes what remains.
   * `drover revert --watch` exits with 1 in that case.
   */
  readonly notReverted?: string | undefined;
  /** Set if something was refused, kept or left out for lack of consent: the entries to add to `accept`. */
  readonly unaccepted?: readonly string[] | undefined;
  /** Name of the execution that has continued this one. */
  readonly continuedBy?: string | undefined;
}

/** A stage of a run. */
export interface Stage extends Progress<StepPhase> {
  /** The actions of all its workflows. */
  readonly actions: readonly Action[];
}

/** An action of a run. */
export interface Action extends Progress<StepPhase> {
  readonly workflow: string;
  /** The item of the workflow's `forEach` copy. */
  readonly item?: string;
  /** The outputs that the action declares, once it has succeeded. */
  readonly values?: Readonly<Record<string, unknown>>;
}

/** An Approval action that waits for an answer. */
export interface Approval {
  readonly stage: string;
  readonly action: string;
  /** Indexes of stage, workflow and action, such as `0/0/2`. Unique within the execution. */
  readonly position: string;
  /** Increases whenever a retry asks again. */
  readonly round: number;
  readonly message: string;
  /** How many users must approve. */
  readonly quorum: number;
  readonly approvedBy: readonly string[];
  /** The values that an approver must give. */
  readonly inputs?: readonly {
    readonly name: string;
    /** Default: `string`. */
    readonly type?: 'string' | 'number' | 'boolean' | undefined;
    readonly description?: string | undefined;
    /** The allowed values. */
    readonly enum?: readonly (string | number | boolean)[] | undefined;
  }[];
  /** The values that the first approver gave, and that the others must repeat. */
  readonly values?: Readonly<Record<string, string | number | boolean>>;
}

/** An answer that the API server has accepted. */
export interface Answer {
  /** The approval, as it was before this answer. */
  readonly approval: Approval;
  /** False without the admission webhook. The answer then counts only if the bridge has `--unverified-approvals`. */
  readonly verified: boolean;
}

/** A point-in-time view of a DRApplication. */
export interface Application {
  readonly name: string;
  readonly namespace: string;
  /** The site at which it is meant to run. */
  readonly activeSite: string | undefined;
  readonly sites: readonly {
    readonly name: string;
    readonly state: 'Running' | 'Stopped' | 'Silent' | 'Unreadable' | 'Unknown';
  }[];
  /** Whether a failover is known to work now. */
  readonly ready: boolean;
  readonly reason: string | undefined;
  readonly message: string | undefined;
  /** What a move would leave behind or fail at. A gap refuses a Planned run. */
  readonly gaps: readonly { readonly reason: string; readonly subject: string; readonly message: string }[];
}

/** A name in the client's namespace, or an execution that the client returned. The latter is also matched by UID. */
export type ExecutionRef = string | Pick<Execution, 'name' | 'namespace' | 'uid'>;

/** Runs DR plans. Every method fails with a `DroverError`. */
export interface DroverClient {
  readonly namespace: string;
  /** Starts a plan, and returns without waiting for the run. */
  create(plan: string, options?: CreateOptions): Promise<Execution>;
  /** Starts the plan that moves a DRApplication to one of its sites, and returns without waiting for the run. */
  failover(application: string, to: string, options?: CreateOptions): Promise<Execution>;
  /** Reads where a DRApplication runs, and whether a failover would work now. */
  getApplication(name: string, options?: CallOptions): Promise<Application>;
  /** Reads the current state. */
  get(execution: ExecutionRef, options?: CallOptions): Promise<Execution>;
  /** Yields the current state and each change, and ends after the finished state. It reconnects by itself. */
  watch(execution: ExecutionRef, options?: WatchOptions): AsyncIterable<Execution>;
  /** Waits until the run has finished. A failed or cancelled run is a result, not an error: check `phase`, and `notReverted` of a revert. */
  wait(execution: ExecutionRef, options?: WaitOptions): Promise<Execution>;
  /** Requests a cancel, and returns without waiting for the run to stop. */
  cancel(execution: ExecutionRef, options?: CancelOptions): Promise<Execution>;
  /** Approves a pending approval as the authenticated user. */
  approve(execution: ExecutionRef, options?: AnswerOptions): Promise<Answer>;
  /** Rejects a pending approval as the authenticated user. */
  reject(execution: ExecutionRef, options?: AnswerOptions): Promise<Answer>;
  /** Starts an execution that keeps the finished actions of a failed or cancelled run, and returns it. */
  continue(execution: ExecutionRef, options?: ContinueOptions): Promise<Execution>;
  /** Starts the revert of a finished run and its earlier attempts, and returns that new execution. */
  revert(execution: ExecutionRef, options?: RevertOptions): Promise<Execution>;
}
