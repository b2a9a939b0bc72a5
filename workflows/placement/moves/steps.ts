/**
 * The steps of every action as one table (P5 to P8). The workflow runs it, docs/reference/placement-steps.md is
 * generated from it, and tests iterate over it. Steps run in sequence, and each runs its gate, writes, proof and
 * follow-up writes (P4.2).
 */
import { PLACEMENT_OUTLINE, PLACEMENT_SEQUENCES, planStepsOf } from '../../../api/placement/steps.js';
import type { PlacementStepName, PlacementStepOutline } from '../../../api/placement/steps.js';
import type { VrgWant } from '../contract/observation.js';
import type { RecordedPlan } from '../contract.js';
import type { GateName } from './gates.js';
import type { ProofName } from './proofs.js';
import type { PlanClusterRole, StuckReason } from '../terms.js';

export { PLACEMENT_SEQUENCES, type PlacementStepName };

export type StepWrite =
  /**
   * Records `D/plan` and waits for it. `test` sets (for a test failover) or removes `R/test-failover-dryrun` (P4.1).
   */
  | { kind: 'record'; test?: 'on' | 'off' }
  /** Records the `R/last-*` annotations, except in a test failover. */
  | { kind: 'last' }
  | { kind: 'placement' }
  | { kind: 'namespace'; on: PlanClusterRole }
  | { kind: 'vrg'; on: PlanClusterRole; want: VrgWant }
  /** Rewrites the last manifest with up-to-date content, unless the previous step has just proven it. */
  | { kind: 'refresh'; on: PlanClusterRole }
  /** With VolSync claims only: adds them to the secondary's `rdSpec`, or removes `rdSpec` from the primary. */
  | { kind: 'volSync'; on: PlanClusterRole; change: 'receive' | 'stop' }
  | { kind: 'volSyncKey' }
  | { kind: 'decision'; to: DecisionWrite }
  | { kind: 'claims'; on: PlanClusterRole }
  | { kind: 'release' };

/** How a step changes the decisions. */
export type DecisionWrite =
  /** Only the target's decision is unretained. Another cluster's decision stays or becomes retained. */
  | 'target'
  /** Existing decisions are kept as RetainedForFailover. */
  | 'retain'
  /** The target keeps its decision, and the former primary gets a retained one unless it is confirmed Secondary. */
  | 'retainOld'
  | 'clear'
  | 'dropRetained'
  /** Only the source cluster has a decision, and it is unretained. */
  | 'home';

/** A status change at one moment of a step. */
export interface StepStatusChange {
  at: 'enter' | 'written' | 'seen' | 'proven';
  phase?: 'Initiating' | 'Deploying' | 'Deployed' | 'FailingOver' | 'FailedOver' | 'Relocating' | 'Relocated';
  progression?: string;
  /** Replaces `progression` for a discovered application, which the user cleans up. */
  discovered?: string;
  /** Replaces `progression` for Metro. */
  metro?: string;
}

export interface PlacementStep extends PlacementStepOutline {
  shows: readonly StepStatusChange[];
  gate?: GateName;
  writes: readonly StepWrite[];
  proof: ProofName;
  /** Writes that follow the proof. */
  after?: readonly StepWrite[];
  /** The time limit after which the wait is stuck. `none` waits indefinitely (P11.2). */
  bound: 'answer' | 'applied' | 'gate' | 'secondary' | 'finalSync' | 'restore' | 'none';
  /** The Stuck reason if no more specific one is known. */
  stuck: StuckReason;
  /** The PeerReady reason from the start of the step (P10.2). If absent, the condition is unchanged. */
  peer?: 'NotStarted' | 'Cleaning' | 'Progressing';
}

const PRIMARY: VrgWant = {
  replicationState: 'primary',
  prepareForFinalSync: false,
  runFinalSync: false,
  dryRun: false,
};
const SECONDARY: VrgWant = { ...PRIMARY, replicationState: 'secondary' };

export const FAILOVER_PRIMARY: VrgWant = { ...PRIMARY, action: 'Failover' };
export const FAILOVER_SECONDARY: VrgWant = { ...SECONDARY, action: 'Failover' };

const RECEIVE_ON_OLD = [{ kind: 'volSyncKey' }, { kind: 'volSync', on: 'old', change: 'receive' }] as const;

const FAILED_OVER_TAIL = {
  F8: {
    ...PLACEMENT_OUTLINE.F8,
    shows: [{ at: 'enter', progression: 'Cleaning Up' }],
    gate: 'wholeCopyIsSpare',
    writes: [{ kind: 'vrg', on: 'old', want: FAILOVER_SECONDARY }],
    proof: 'oldShowsSecondary',
    bound: 'none',
    stuck: 'WorkNotApplied',
    peer: 'Cleaning',
  },
  F9: {
    ...PLACEMENT_OUTLINE.F9,
    shows: [{ at: 'enter', progression: 'Cleaning Up', discovered: 'WaitOnUserToCleanUp' }],
    gate: 'targetStillReady',
    writes: [{ kind: 'decision', to: 'dropRetained' }],
    proof: 'oldIsSecondary',
    bound: 'secondary',
    stuck: 'VolumesInUse',
    peer: 'Cleaning',
  },
  F10: {
    ...PLACEMENT_OUTLINE.F10,
    shows: [
      { at: 'enter', progression: 'EnsuringVolSyncSetup' },
      { at: 'written', progression: 'SettingUpVolSyncDest' },
      { at: 'proven', progression: 'Completed' },
    ],
    writes: [{ kind: 'refresh', on: 'old' }, ...RECEIVE_ON_OLD],
    proof: 'oldIsSecondary',
    after: [{ kind: 'record' }],
    bound: 'secondary',
    stuck: 'WorkNotApplied',
    peer: 'Progressing',
  },
} as const satisfies Record<string, PlacementStep>;

export const PLACEMENT_STEPS = {
  D1: {
    ...PLACEMENT_OUTLINE.D1,
    shows: [{ at: 'enter', phase: 'Initiating' }],
    writes: [{ kind: 'record' }],
    proof: 'nothing',
    bound: 'answer',
    stuck: 'Forbidden',
    peer: 'Progressing',
  },
  D2: {
    ...PLACEMENT_OUTLINE.D2,
    shows: [{ at: 'enter', phase: 'Deploying', progression: 'CreatingMW' }],
    writes: [
      { kind: 'placement' },
      { kind: 'namespace', on: 'target' },
      { kind: 'vrg', on: 'target', want: { ...PRIMARY, action: '' } },
    ],
    proof: 'targetRestored',
    bound: 'restore',
    stuck: 'RestorePending',
  },
  D3: {
    ...PLACEMENT_OUTLINE.D3,
    shows: [
      { at: 'enter', progression: 'UpdatingPlRule' },
      { at: 'proven', phase: 'Deployed' },
    ],
    writes: [{ kind: 'decision', to: 'target' }],
    proof: 'decided',
    after: [{ kind: 'last' }],
    bound: 'answer',
    stuck: 'WorkConflict',
  },
  D4: {
    ...PLACEMENT_OUTLINE.D4,
    shows: [
      { at: 'enter', progression: 'EnsuringVolSyncSetup' },
      { at: 'written', progression: 'SettingUpVolSyncDest' },
      { at: 'proven', progression: 'Completed' },
    ],
    writes: [
      { kind: 'namespace', on: 'old' },
      { kind: 'vrg', on: 'old', want: { ...SECONDARY, action: '' } },
      ...RECEIVE_ON_OLD,
    ],
    proof: 'oldIsSecondary',
    after: [{ kind: 'record' }],
    bound: 'secondary',
    stuck: 'WorkNotApplied',
    peer: 'Progressing',
  },

  F2: {
    ...PLACEMENT_OUTLINE.F2,
    shows: [
      { at: 'enter', phase: 'Initiating', progression: 'CheckingFailoverPrerequisites' },
      { at: 'written', phase: 'FailingOver' },
    ],
    writes: [{ kind: 'record', test: 'on' }],
    proof: 'homeWasAsked',
    bound: 'answer',
    stuck: 'ClusterUnreachable',
    peer: 'NotStarted',
  },
  F3: {
    ...PLACEMENT_OUTLINE.F3,
    shows: [{ at: 'enter', progression: 'WaitForStorageMaintenanceActivation', metro: 'WaitForFencing' }],
    gate: 'identifiersKnown',
    writes: [{ kind: 'claims', on: 'target' }],
    proof: 'fencedOrActivated',
    bound: 'gate',
    stuck: 'MaintenanceModePending',
  },
  F4: {
    ...PLACEMENT_OUTLINE.F4,
    shows: [{ at: 'enter', progression: 'FailingOverToCluster' }],
    writes: [{ kind: 'decision', to: 'retain' }],
    proof: 'decided',
    bound: 'answer',
    stuck: 'WorkConflict',
  },
  F5: {
    ...PLACEMENT_OUTLINE.F5,
    shows: [{ at: 'written', progression: 'WaitingForResourceRestore' }],
    writes: [
      { kind: 'namespace', on: 'target' },
      { kind: 'vrg', on: 'target', want: FAILOVER_PRIMARY },
    ],
    proof: 'targetShowsPrimary',
    bound: 'applied',
    stuck: 'WorkNotApplied',
  },
  F6: {
    ...PLACEMENT_OUTLINE.F6,
    shows: [{ at: 'enter', phase: 'FailedOver', progression: 'WaitForReadiness' }],
    writes: [],
    proof: 'targetIsReady',
    after: [{ kind: 'release' }],
    bound: 'restore',
    stuck: 'RestorePending',
  },
  F7: {
    ...PLACEMENT_OUTLINE.F7,
    shows: [{ at: 'enter', progression: 'UpdatedPlacement' }],
    gate: 'stillFenced',
    writes: [{ kind: 'decision', to: 'target' }],
    proof: 'decided',
    after: [{ kind: 'last' }],
    bound: 'gate',
    stuck: 'NotFenced',
  },
  ...FAILED_OVER_TAIL,

  FH: {
    ...PLACEMENT_OUTLINE.FH,
    shows: [
      { at: 'enter', phase: 'Initiating', progression: 'CheckingFailoverPrerequisites' },
      { at: 'written', phase: 'FailingOver' },
    ],
    writes: [{ kind: 'record' }, { kind: 'decision', to: 'retainOld' }],
    proof: 'nothing',
    bound: 'answer',
    stuck: 'WorkConflict',
    peer: 'NotStarted',
  },

  R2: {
    ...PLACEMENT_OUTLINE.R2,
    shows: [{ at: 'enter', phase: 'Initiating', progression: 'PreparingFinalSync' }],
    writes: [
      { kind: 'record' },
      { kind: 'vrg', on: 'home', want: { ...PRIMARY, action: 'Relocate', prepareForFinalSync: true } },
    ],
    proof: 'homeIsPrepared',
    bound: 'finalSync',
    stuck: 'FinalSyncPending',
  },
  R3: {
    ...PLACEMENT_OUTLINE.R3,
    shows: [
      {
        at: 'enter',
        phase: 'Relocating',
        progression: 'ClearingPlacement',
        discovered: 'WaitOnUserToCleanUp',
      },
    ],
    gate: 'bothStillThere',
    writes: [{ kind: 'decision', to: 'clear' }],
    proof: 'decided',
    bound: 'gate',
    stuck: 'TargetNotSecondary',
    peer: 'NotStarted',
  },
  R4: {
    ...PLACEMENT_OUTLINE.R4,
    shows: [
      { at: 'enter', progression: 'RunningFinalSync', discovered: 'WaitOnUserToCleanUp' },
      { at: 'proven', progression: 'FinalSyncComplete', discovered: 'WaitOnUserToCleanUp' },
    ],
    writes: [{ kind: 'vrg', on: 'home', want: { ...PRIMARY, action: 'Relocate', runFinalSync: true } }],
    proof: 'homeIsSynced',
    bound: 'finalSync',
    stuck: 'FinalSyncPending',
  },
  R5: {
    ...PLACEMENT_OUTLINE.R5,
    shows: [
      {
        at: 'enter',
        phase: 'Relocating',
        progression: 'EnsuringVolumesAreSecondary',
        discovered: 'WaitOnUserToCleanUp',
      },
    ],
    writes: [{ kind: 'vrg', on: 'home', want: { ...SECONDARY, action: 'Relocate' } }],
    proof: 'homeIsSecondary',
    bound: 'secondary',
    stuck: 'VolumesInUse',
    peer: 'NotStarted',
  },
  R6: {
    ...PLACEMENT_OUTLINE.R6,
    shows: [
      { at: 'enter', phase: 'Relocating', progression: 'WaitingForResourceRestore' },
      { at: 'seen', progression: 'WaitForReadiness' },
    ],
    gate: 'oldSaysSecondary',
    writes: [
      { kind: 'namespace', on: 'target' },
      { kind: 'vrg', on: 'target', want: { ...PRIMARY, action: 'Relocate' } },
    ],
    proof: 'targetIsReady',
    bound: 'restore',
    stuck: 'RestorePending',
    peer: 'NotStarted',
  },
  R7: {
    ...PLACEMENT_OUTLINE.R7,
    shows: [{ at: 'enter', phase: 'Relocated', progression: 'UpdatedPlacement' }],
    writes: [{ kind: 'decision', to: 'target' }],
    proof: 'decided',
    after: [{ kind: 'last' }],
    bound: 'answer',
    stuck: 'WorkConflict',
  },
  R8: {
    ...PLACEMENT_OUTLINE.R8,
    shows: [
      { at: 'enter', progression: 'Cleaning Up' },
      { at: 'written', progression: 'EnsuringVolSyncSetup' },
      { at: 'seen', progression: 'SettingUpVolSyncDest' },
      { at: 'proven', progression: 'Completed' },
    ],
    writes: [{ kind: 'refresh', on: 'old' }, ...RECEIVE_ON_OLD],
    proof: 'oldIsSecondary',
    after: [{ kind: 'record' }],
    bound: 'secondary',
    stuck: 'WorkNotApplied',
    peer: 'Progressing',
  },

  RH: {
    ...PLACEMENT_OUTLINE.RH,
    shows: [{ at: 'enter', phase: 'Initiating', progression: 'PreparingFinalSync' }],
    gate: 'onePrimary',
    writes: [{ kind: 'record' }],
    proof: 'nothing',
    bound: 'gate',
    stuck: 'TargetNotSecondary',
  },

  S1: {
    ...PLACEMENT_OUTLINE.S1,
    shows: [],
    writes: [{ kind: 'volSync', on: 'target', change: 'stop' }],
    proof: 'targetStoppedReceiving',
    bound: 'applied',
    stuck: 'WorkNotApplied',
  },

  T1: {
    ...PLACEMENT_OUTLINE.T1,
    shows: [{ at: 'enter', phase: 'FailedOver', progression: 'TestingFailover' }],
    writes: [],
    proof: 'never',
    bound: 'none',
    stuck: 'WorkNotApplied',
  },
  P1: {
    ...PLACEMENT_OUTLINE.P1,
    shows: [{ at: 'enter', phase: 'FailingOver', progression: 'FailingOverToCluster' }],
    writes: [
      { kind: 'record', test: 'off' },
      { kind: 'vrg', on: 'target', want: { ...PRIMARY, action: 'Failover', test: 'false' } },
    ],
    proof: 'targetShowsPrimary',
    bound: 'applied',
    stuck: 'WorkNotApplied',
    peer: 'NotStarted',
  },
  V1: {
    ...PLACEMENT_OUTLINE.V1,
    shows: [{ at: 'enter', progression: 'Cleaning Up' }],
    writes: [
      { kind: 'record' },
      { kind: 'vrg', on: 'target', want: { ...SECONDARY, action: 'Failover', test: 'true' } },
    ],
    proof: 'targetShowsSecondary',
    bound: 'applied',
    stuck: 'WorkNotApplied',
    peer: 'Cleaning',
  },
  V2: {
    ...PLACEMENT_OUTLINE.V2,
    shows: [],
    writes: [{ kind: 'release' }, { kind: 'decision', to: 'home' }],
    proof: 'decided',
    bound: 'answer',
    stuck: 'WorkConflict',
    peer: 'Cleaning',
  },
  V3: {
    ...PLACEMENT_OUTLINE.V3,
    shows: [],
    writes: [],
    proof: 'targetIsSecondary',
    bound: 'secondary',
    stuck: 'VolumesInUse',
    peer: 'Cleaning',
  },
  V4: {
    ...PLACEMENT_OUTLINE.V4,
    shows: [{ at: 'proven', progression: 'Completed' }],
    writes: [
      { kind: 'vrg', on: 'target', want: { ...SECONDARY, action: 'Failover', test: 'false' } },
      { kind: 'record', test: 'off' },
    ],
    proof: 'targetIsSecondary',
    after: [{ kind: 'record' }],
    bound: 'secondary',
    stuck: 'WorkNotApplied',
    peer: 'Progressing',
  },
} as const satisfies Record<PlacementStepName, PlacementStep>;

/** The step at an index, or undefined past the end. */
export const stepAt = (record: RecordedPlan, index: number): PlacementStepName | undefined =>
  planStepsOf(record)[index];

/** Looks up a step, widened to the common type. */
export const placementStepOf = (name: PlacementStepName): PlacementStep => PLACEMENT_STEPS[name];
