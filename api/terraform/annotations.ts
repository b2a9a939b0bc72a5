/** Annotations and finalizers of the Terraform CRDs. */
import { TERRAFORM_GROUP } from './kind-names.js';
import type { Recovery } from './kept-variables.js';

/** The `apiVersion` of all Terraform CRDs. */
export const TERRAFORM_API = `${TERRAFORM_GROUP}/v1alpha1`;

/**
 * Annotations that Drover reads or sets. For the annotations that carry manual requests, see {@link RUN_REQUEST_VERBS}.
 */
export const IAC_ANNOTATIONS = {
  /** Set by the admission webhook: the manual requests, as JSON (T1.8). */
  requests: `${TERRAFORM_GROUP}/requests`,
  /** Set by the admission webhook: the user who created a run, or who last wrote a trigger. */
  requestedBy: `${TERRAFORM_GROUP}/requested-by`,
  /** Set by the admission webhook: that user's full user info from the API server, as JSON. */
  requester: `${TERRAFORM_GROUP}/requester`,
  /** Set on runs by the admission webhook: a seal that proves that the run was admitted, and who requested what. */
  admission: `${TERRAFORM_GROUP}/admission`,
  /** Set on runs by the bridge: why the run was created, as JSON ({@link RunOrigin}). */
  origin: `${TERRAFORM_GROUP}/origin`,
  /** Set on runs by the CLI: the name of the run that this one repeats (T14.5). */
  rerunOf: `${TERRAFORM_GROUP}/rerun-of`,
  /** Set on workspaces by the CLI: when it last changed the state or its lock. The change makes the bridge reconcile. */
  stateChangedAt: `${TERRAFORM_GROUP}/state-changed-at`,
  /** Allows an object to be deleted even if its workflow is unreachable or still running. */
  forceDelete: `${TERRAFORM_GROUP}/force-delete`,
} as const;

export const IAC_FINALIZERS = {
  /** Keeps a TerraformRun until the run has finished. */
  run: `${TERRAFORM_GROUP}/run`,
  /** Keeps a Workspace for as long as its workflow manages it. */
  workspace: `${TERRAFORM_GROUP}/workspace`,
} as const;

/** The revert or rollback whose undo has started a chain of triggers, and the workspaces that it undoes (T14.6). */
export interface RevertScope {
  execution: string;
  workspaces: string[];
}

/** The outermost execution of a recovery, and the workspaces that it has yet to apply (T14.6). */
export type PendingScope = RevertScope;

/** Why the bridge created a run. */
export type RunOrigin =
  | { kind: 'reconcile'; run: string; recovery?: Recovery | undefined; pending?: PendingScope | undefined }
  /**
   * `depth` is the number of triggers between this run and one that a user requested. `followsDestroy` is set if that
   * run destroyed.
   */
  | {
      kind: 'trigger';
      run: string;
      trigger: string;
      depth: number;
      followsDestroy?: true;
      revert?: RevertScope | undefined;
    }
  | { kind: 'drift'; at: string }
  /** A push or a pull request. `spec.vcs` describes it. */
  | { kind: 'vcs'; commit: string }
  | ActionOrigin;

/** The origin of a run that a plan action creates. Release 0.3.0 and earlier set only the required fields. */
export interface ActionOrigin {
  kind: 'action';
  /** Identifies one effect of the action. */
  key: string;
  execution: string;
  /** The workflows to notify when the run changes. */
  tells: string[];
  recovery?: Recovery;
  /** `preempt` also discards a plan that awaits approval (T14.7). */
  urgency?: 'emergency' | 'preempt' | undefined;
  /** Whether a revert undoes the action. */
  hasUndo?: boolean;
  /** The workspaces that later actions apply, or that the same revert undoes. No trigger fires into them (T14.6). */
  ownWorkspaces?: string[];
  /** The outermost execution, if this one is nested. */
  root?: string;
}

/** The manual requests that a run accepts. */
export const RUN_REQUEST_VERBS = [
  'approve',
  'reject',
  'override',
  'trigger',
  'cancel',
  'kill',
  'release',
] as const;
/** One of {@link RUN_REQUEST_VERBS}. */
export type RunRequestVerb = (typeof RUN_REQUEST_VERBS)[number];

/** The manual requests that a workspace accepts. */
export const WORKSPACE_REQUEST_VERBS = ['resolve', 'release-variables'] as const;
