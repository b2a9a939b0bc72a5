/** Annotations and finalizers of the kinds of Terraform runs. */
import { TERRAFORM_GROUP } from './kind-names.js';

/** `apiVersion` of every object of these kinds. */
export const TERRAFORM_API = `${TERRAFORM_GROUP}/v1alpha1`;

/** Annotations that Drover reads or sets. Those by which people ask for something: {@link RUN_REQUEST_VERBS}. */
export const IAC_ANNOTATIONS = {
  /** By admission: what people have asked for, JSON (T1.8). */
  requests: `${TERRAFORM_GROUP}/requests`,
  /** By admission: the user who created a run, or who wrote a trigger last. */
  requestedBy: `${TERRAFORM_GROUP}/requested-by`,
  /** By admission: all that the API server knows of that user, JSON. */
  requester: `${TERRAFORM_GROUP}/requester`,
  /** On runs, by admission: a seal that says that it was looked at, and what was asked for by whom. */
  admission: `${TERRAFORM_GROUP}/admission`,
  /** On runs, by the bridge: what it was created for, JSON ({@link RunOrigin}). */
  origin: `${TERRAFORM_GROUP}/origin`,
  /** Lets an object go although its workflow cannot be reached, or has not ended. */
  forceDelete: `${TERRAFORM_GROUP}/force-delete`,
} as const;

/** Finalizers. */
export const IAC_FINALIZERS = {
  /** On runs: the record stays until the run is over. */
  run: `${TERRAFORM_GROUP}/run`,
  /** On workspaces: as long as they are looked after. */
  workspace: `${TERRAFORM_GROUP}/workspace`,
} as const;

/** Why the bridge has created a run. */
export type RunOrigin =
  | { kind: 'reconcile'; run: string }
  /** `depth`: how many triggers lie between it and a run that a person asked for. */
  | { kind: 'trigger'; run: string; trigger: string; depth: number }
  | { kind: 'drift'; at: string }
  /** `key` stands for one effect of an action of a plan; `tells`: workflows that are told when the run changes. */
  | { kind: 'action'; key: string; execution: string; tells: string[] };

/** What people may ask for at a run. */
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

/** What people may ask for at a workspace. */
export const WORKSPACE_REQUEST_VERBS = ['resolve'] as const;
