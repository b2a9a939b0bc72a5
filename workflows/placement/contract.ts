/**
 * What bridge, client, worker, activities and workflows of placements agree on (docs/dev/contracts/placement.md). What passes Temporal
 * is names, tokens and small facts: never a manifest, a Secret, or the content of a store. Nobody is believed because he can
 * reach Temporal: what begins something carries the bridge's seal, and every activity checks it (P16).
 *
 * | From   | To                         | By                                                                    |
 * | ------ | -------------------------- | --------------------------------------------------------------------- |
 * | bridge | `drPlacement`, `drCluster` | signals `desired`, `retire`, `look` of every entity; signal `resolve` |
 * | client | `drPlacement`              | query `progress`                                                      |
 *
 * Activities stand in `contract-activities.ts`.
 */
import type { PlacementAction, PlanAction, RecordedPlan } from '../../api/placement/recorded-plan.js';
import type { StepRequest } from '../../api/placement/requests.js';
import type { Desired, EntityIdentity, Retirement } from '../core/contract-entity.js';

export type { PlacementAction, RecordedPlan };

/** Types of workflows. */
export const PLACEMENT_WORKFLOWS = {
  /** Looks after one DRPlacementControl (P16). */
  placement: 'drPlacement',
  /** Looks after one DRCluster (P14.2, P14.3). */
  cluster: 'drCluster',
} as const;

/** What the ids of all workflows of DRPlacementControls in a cluster begin with; then `<namespace>/<name>/<uid8>/<epoch>`. */
export const placementIdPrefix = (cluster: string): string => `drpc/${cluster}/`;
/** What the ids of all workflows of DRClusters in a cluster begin with; then `<name>/<uid8>/<epoch>`. */
export const clusterIdPrefix = (cluster: string): string => `drcluster/${cluster}/`;

/** Signals beyond those of every entity. */
export const PLACEMENT_SIGNALS = {
  /** A {@link Resolve}. Also an update of the same name, which answers with {@link ResolveOutcome}. */
  resolve: 'resolve',
} as const;
/** Query of `drPlacement`, without an argument: {@link PlacementProgress}. */
export const PLACEMENT_PROGRESS_QUERY = 'progress';

/** What `drPlacement` is told of its object: `Desired.spec`. All else activities read live. */
export interface PlacementDesired {
  /** Absent: nothing is asked for but the first deploy. */
  action?: PlacementAction;
  preferredCluster?: string;
  failoverCluster?: string;
  dryRun?: boolean;
  /** Of the whole spec: what changed besides the fields above is laid into manifests when idle. */
  digest: string;
  /** Whether `protectedNamespaces` is set: its PVCs and workload are removed by a person. */
  isDiscovered?: boolean;
  /** Name of the DRPolicy, for search attribute DrPlan. */
  policy?: string;
  /** Name of the Placement: it is released even where the object is gone. */
  placement?: string;
  /** Whether search attributes are registered; upserting others would fail the workflow task. */
  searchAttributes?: boolean;
  /** Settings of the bridge. Absent ones: {@link PLACEMENT_TIMES}. */
  times?: Partial<PlacementTimes>;
  /** History events after which a waiting run continues as new. Absent: 2000. */
  maxEvents?: number;
}

/** Times in milliseconds (P11). Inputs, so that tests shorten them. */
export interface PlacementTimes {
  /** Scale of every poll interval and pause: 1 = 2 s, 10 s, 60 s, 10 min. */
  pollScale: number;
  /** Bounds of waits, after which `Stuck` is set (P11.2). */
  answer: number;
  applied: number;
  gate: number;
  secondary: number;
  finalSync: number;
  restore: number;
  delete: number;
  /** Least time between two repairs of drift (P3.8), and between two looks at a paused adoption (P13.4). */
  repair: number;
  /** Least time between two Events about a wait that is stuck (P10.6). */
  remind: number;
  /** A second higher fence within this time means that somebody else writes (P13.4). */
  superseded: number;
}

/** Times of a usual installation. */
export const PLACEMENT_TIMES: PlacementTimes = {
  pollScale: 1,
  answer: 120_000,
  applied: 120_000,
  gate: 600_000,
  secondary: 900_000,
  finalSync: 1_800_000,
  restore: 1_800_000,
  delete: 300_000,
  repair: 60_000,
  remind: 600_000,
  superseded: 600_000,
};

/**
 * A person's word, from annotation `D/resolve` or `D/abandon` (P1.5), sealed by the bridge once it knows who gave it.
 * `skip` ends only what P11.3 lists. `abandon` is P12.3: of a cluster, or, while deleting, of the plan (`what: 'plan'`).
 */
export type Resolve = StepRequest & {
  /** The same id is heeded once. */
  id: string;
  /** RFC 3339: when it was said. */
  at: string;
  requestedBy?: string;
  /** The bridge's seal of {@link sealedResolve}. */
  seal: string;
};

/** What became of a {@link Resolve}. */
export type ResolveOutcome = { kind: 'done'; message: string } | { kind: 'refused'; message: string };

/** What the seal of a {@link Resolve} covers: it is for one object, in one epoch. Purpose `resolve`. */
export const sealedResolve = (
  { workflowId, uid }: Pick<EntityIdentity, 'workflowId' | 'uid'>,
  { seal: _, ...resolve }: Omit<Resolve, 'seal'> & { seal?: string },
): unknown => ({ workflowId, uid, resolve });

/** Who asks for an effect: activities check every seal of it, their own workflow, and the generation (P16). */
export interface PlacementAuthority<S = PlacementDesired> {
  entity: EntityIdentity;
  /** The newest that the bridge has said, not the one whose plan runs. */
  desired: Desired<S>;
  retire?: Retirement;
}

/** `<fence>.<plan>.<write>`, compared as numbers (P3.2). */
export type Token = string;

/** One condition as the workflow states it; the bridge adds lastTransitionTime. */
export interface PlacementCondition {
  status: 'True' | 'False' | 'Unknown';
  reason: string;
  message: string;
  /** Of the plan that proved it (P10.3). */
  observedGeneration: number;
}

/** An Event for people (P10.6). */
export interface PlacementEvent {
  type: 'Normal' | 'Warning';
  reason: string;
  message: string;
}

/**
 * One step of status: what `mirror` and `record.status` carry. It holds the whole of what the workflow owns; the bridge writes
 * every one of them, in order, and lays them over what it projects itself (P10.1, P10.5).
 */
export interface PlacementUpdate {
  /** Absent = never set yet. */
  phase?: string;
  progression?: string;
  /** The newest generation that was judged. */
  observedGeneration: number;
  /** Set once, from preferredCluster. */
  preferredDecision?: { clusterName: string; clusterNamespace: string };
  /** RFC 3339. `null`: none. */
  actionStartTime?: string | null;
  /** Go duration, such as `1m2.5s`; only once the plan is over. `null`: none. */
  actionDuration?: string | null;
  /** Those that the workflow owns; Protected is the bridge's. */
  conditions: Partial<Record<'Available' | 'PeerReady' | 'Stuck' | 'Progressing', PlacementCondition>>;
  /** Steps that ended since the update before, for `drover_placement_step_seconds`. */
  ended?: { action: string; step: string; seconds: number }[];
  /** To be emitted once. */
  events?: PlacementEvent[];
}

/** What the query `progress` answers. */
export interface PlacementProgress {
  generation: number;
  home?: string;
  plan?: PlanView;
  /** Newest first, at most ten. */
  past: PlanView[];
  /** A request that waits for the running plan. */
  waiting?: { generation: number; action: string; target: string; until: string };
  /** Why adoption holds everything (P13.4). */
  paused?: { answer: 'Stop' | 'AllowFailover'; message: string };
  stuck?: { reason: string; message: string; since: string };
  /** Newest answer of each cluster, and when it was read. */
  answers: Record<
    string,
    { kind: 'Found' | 'Absent' | 'Unknown'; at?: string; state?: string; message?: string }
  >;
}

/** A plan for people. */
export interface PlanView {
  plan: number;
  fence: number;
  generation: number;
  action: PlanAction;
  sequence: RecordedPlan['sequence'];
  dryRun: boolean;
  home: string;
  target: string;
  startedAt: string;
  endedAt?: string;
  done?: RecordedPlan['done'];
  /** In order; the last one is under way unless the plan is over. */
  steps: { step: string; summary: string; startedAt: string; provenAt?: string }[];
  /** Of the step under way. */
  part?: 'gate' | 'write' | 'proof' | 'after' | 'end';
}

/** What `drCluster` is told of its object. */
export interface DrClusterDesired {
  clusterFence?: 'Unfenced' | 'Fenced' | 'ManuallyFenced' | 'ManuallyUnfenced';
  s3ProfileName: string;
  cidrs?: string[];
  digest: string;
  times?: Partial<PlacementTimes>;
  maxEvents?: number;
}

/** Status of a DRCluster, whole. */
export interface DrClusterUpdate {
  phase?: 'Available' | 'Starting' | 'Fencing' | 'Fenced' | 'Unfencing' | 'Unfenced';
  observedGeneration: number;
  conditions: Partial<Record<'Validated' | 'Fenced' | 'Clean', PlacementCondition>>;
  maintenanceModes: {
    storageProvisioner: string;
    targetID: string;
    state: string;
    conditions: { type: string; status: 'True' | 'False' | 'Unknown'; reason: string; message: string }[];
  }[];
  events?: PlacementEvent[];
}
