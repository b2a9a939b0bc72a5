import type { Sealer } from '../../api/core/seal.js';
import type { Warning } from '../../api/core/warning.js';
import type { DRApplication } from '../../api/plan/application/schema.js';
import type { WriteSummary } from '../../api/plan/effects/recorded.js';
import type { WriteIndex } from '../../api/plan/effects/write-index.js';
import type { RunGraph } from '../../api/plan/runs/graph.js';
import type { DRPolicy } from '../../api/plan/schema/policy.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../api/plan/types.js';
import type { Runs } from '../../temporal/runs.js';
import type { KubeClient } from '../../kube/client.js';
import type { Informer } from '../../kube/informer.js';
import type { Tracing } from '../../runtime/tracing/tracing.js';
import type { MirrorOptions, MirrorPace } from '../../workflows/core/contract.js';
import type { RunBounds } from '../../workflows/plan/contract.js';
import type { AuthorizationMode } from '../core/admission/review.js';
import type { EventRecorder } from '../core/status/events.js';
import type { Log } from '../core/log.js';
import type { KeyedMutex } from '../core/queue/mutex.js';
import type { StatusWriter } from '../core/status/writer.js';
import type { PlanJournal } from './journal/plan-journal.js';
import type { AnswerTrust } from './status/answers.js';
import type { GitOpsExecutions } from './start/checks.js';
import type { SnapshotStore } from './start/snapshot-store.js';
import type { ActionRuns } from '../terraform/action-runs.js';

/**
 * An execution as stored in the cache. A finished execution is reduced to a stub to save memory, so read the live
 * object if you need its other fields.
 */
export type CachedExecution = DRPlanExecution & {
  /** Set only on a finished execution: facts derived from it before its other fields were dropped. */
  stub?: ExecutionStub;
};

/** Facts about a finished execution that the cache keeps in addition to a few of its fields. */
export interface ExecutionStub {
  /** Whether the run made changes that no revert or rollback has undone yet. */
  hasEffects: boolean;
  /** What a real run has written and not undone. */
  writes?: WriteSummary;
  /** `stops` if an owed step may have left its site running. */
  owes?: 'stops' | 'others';
  /** Whether a revert or a rollback has undone any of its changes. */
  isTouched?: true;
  /** Also set if no undo has finished. */
  hasUndoBegun?: true;
  /** A Wait hook has stopped this revert before it changed anything. */
  wasHeldBack?: true;
  /** Its effects are only those of Waits, Approvals and messages. */
  hasOnlyWaited?: true;
  isBehindJournal?: true;
  hasOpenRevertCheck?: true;
  /** Its own rollback has undone all but the work of Jobs. */
  hasLeftWork?: true;
  /** Whether it has actions that may have run after its last known status, and no successor. */
  hasUnobserved?: true;
  /** For a restored drill, and for the copy of a deleted run: the UID that marks its objects. */
  origin?: string;
  /** If set, the reason why retention never deletes it. */
  kept?: RetentionReason;
}

/**
 * The reason why retention never deletes a finished execution:
 *
 * - `Declared`: it was applied from a file or by a GitOps tool, which would recreate it and so run it again
 * - `StopUnconfirmed`: its status lists workloads that may still be running
 * - `DrillLeftovers`: it is a fenced drill that has not cleaned up
 * - `ReportPending`: its report has not been delivered yet
 * - `Foreign`: another controller finished it, so it is not Drover's record
 */
export type RetentionReason = 'Declared' | 'StopUnconfirmed' | 'DrillLeftovers' | 'ReportPending' | 'Foreign';

/** Settings of the DR plan controllers. */
export interface DrSettings {
  /** Whether plans without a service account run with the controller's own permissions. */
  controllerIdentity: boolean;
  /** The service account, in the plan's namespace, for plans that do not specify one. */
  defaultServiceAccount?: string;
  mirror: MirrorOptions;
  /** Minimum time between status updates for a run with more than 1,000 actions. */
  largeMirrorIntervalMs: number;
  bounds: RunBounds;
  /** Which approval answers are accepted, and whether recorded user names can be trusted. */
  answers: AnswerTrust;
  /** How admission handles unauthorized requests. */
  authorization: AuthorizationMode;
  /** The requirements for executions that a GitOps tool manages. */
  gitOps: GitOpsExecutions;
  /** How long to wait for a plan that has not been reconciled yet. */
  planWaitMs: number;
  /** A task that no worker has picked up for this many milliseconds is reported in status (S5.50). */
  taskWaitMs: number;
}

/**
 * Copies a run before its deletion (S5.68). Call it with the whole object.
 * It rejects if the run is in effect and could not be copied.
 *
 * @returns what the user should know
 */
export type RunKeeper = (run: DRPlanExecution, options?: { isDryRun?: boolean }) => Promise<Warning[]>;

/** Dependencies of the DR plan controllers. */
export interface DrDeps {
  kube: KubeClient;
  log: Log;
  /** Propagates the current trace to the objects that are created within it. */
  tracing: Pick<Tracing, 'current'>;
  events: EventRecorder;
  writer: StatusWriter;
  mutex: KeyedMutex;
  runs: Runs;
  /** Seals and verifies the payloads that pass through Temporal. */
  sealer: Sealer;
  snapshots: SnapshotStore;
  keepRun?: RunKeeper;
  describeKeptVariables?: ActionRuns['describeKept'];
  caches: {
    workflows: Informer<DRWorkflow>;
    plans: Informer<DRPlan>;
    applications: Informer<DRApplication>;
    executions: Informer<CachedExecution>;
    graph: RunGraph<CachedExecution>;
    writes: WriteIndex<CachedExecution>;
  };
  /** The first eight characters of the kube-system namespace's UID. */
  cluster: string;
  temporal: {
    namespace: string;
    namespaceId: string;
    /** Absent if the server does not report it. */
    clusterId?: string;
    searchAttributes: boolean;
  };
  settings: DrSettings;
  /** Set if the installation has a journal. */
  journal?: PlanJournal | undefined;
  /** How often runs may currently report their progress. */
  pace: () => MirrorPace;
  policies(): readonly DRPolicy[];
  /** Whether admission reviews the objects in a namespace, so that their stamps can be trusted. */
  isAdmitted: (namespace: string) => boolean;
  /**
   * Describes what is missing before the webhooks can review new objects. Returns undefined if they are ready or not
   * enabled.
   */
  admissionMissing: () => string | undefined;
}
