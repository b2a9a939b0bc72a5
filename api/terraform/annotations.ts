/** Annotations and finalizers of the Terraform CRDs. */
import { TERRAFORM_GROUP } from './kind-names.js';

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

/** Why the bridge created a run. */
export type RunOrigin =
  | { kind: 'reconcile'; run: string }
  /** `depth` is the number of triggers between this run and one that a user requested. */
  | { kind: 'trigger'; run: string; trigger: string; depth: number }
  | { kind: 'drift'; at: string }
  /** A push or a pull request. `spec.vcs` describes it. */
  | { kind: 'vcs'; commit: string }
  /** `key` identifies one effect of a plan action. `tells` lists the workflows to notify when the run changes. */
  | { kind: 'action'; key: string; execution: string; tells: string[] };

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
export const WORKSPACE_REQUEST_VERBS = ['resolve'] as const;
