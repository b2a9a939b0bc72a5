/** What a snapshot contains. It is stored, so its properties never change their names. */
import type { Mode } from '../order/hooks.js';
import type { ListOrder } from '../order/list-order.js';
import type {
  DRPlan,
  DRPlanSpec,
  DRWorkflow,
  DRWorkflowSpec,
  Parameter,
  Scalar,
  Stage,
  WorkflowReference,
} from '../types.js';

/** A use of a workflow. */
export interface SnapshotReference extends WorkflowReference {
  /** Set once `forEach` is expanded. An empty list leaves one copy without an item, which is skipped. */
  copy?: { index: number; item?: Scalar };
  /** In a run without a mode: the actions that are meant solely for Delete or Rollback, and are skipped. */
  removals?: string[];
}

export interface SnapshotStage extends Stage {
  workflows: SnapshotReference[];
}

/** A workflow as of the start of the run. */
export interface WorkflowSnapshot {
  uid: string;
  generation: number;
  /** In Delete mode, this is the derived spec if the workflow defines no deletion. */
  spec: DRWorkflowSpec;
  /** Delete mode: the names of the skipped actions. */
  skipped?: string[];
  /** Absent if the list adds nothing to `dependsOn`, and in the snapshots of release 0.4.0 or earlier (S4.6). */
  listOrder?: ListOrder;
}

/** A parameter value that was read from an object before the run started. */
export interface ResolvedValue {
  /** Field path of the parameter. */
  path: string;
  name: string;
  /** The source object and field. */
  from: string;
  uid?: string;
  resourceVersion?: string;
}

/** The nested plans of a run, at any depth, as they were when it was proposed or started (O8.7). */
export interface PinnedPlans {
  plans: DRPlan[];
  workflows: DRWorkflow[];
  /** The names of those that did not exist or were invalid. */
  unusable: string[];
}

/** Plan, workflows and parameters of a run. */
export interface Snapshot {
  plan: {
    name: string;
    namespace: string;
    uid: string;
    generation: number;
    spec: Omit<DRPlanSpec, 'stages'> & { stages: SnapshotStage[] };
  };
  /** By {@link workflowKey}. */
  workflows: Record<string, WorkflowSnapshot>;
  /** Only in a run that needs an approval, or is nested in one. */
  nested?: PinnedPlans;
  /** The execution's parameters, which override all others. */
  params: Parameter[];
  /** The names of the `params` that no plan's author has fixed. Absent if none of them can redirect a credential (S8.12). */
  givenParams?: string[];
  /** The sources of `valueFrom` parameters. In the snapshot, those parameters are plain values. */
  resolved?: ResolvedValue[];
  operation: 'Execute' | 'Revert';
  mode?: Mode;
  runMode: string;
  /** Only in a preview. */
  assumeDown?: string[];
}
