/**
 * The object specs in a pin. The bridge reads them once, after the slot is granted, and they are never read again
 * (T5.1).
 */
import type { VariableSpec } from './schema/common.js';
import type { TerraformRunSpec } from './schema/run.js';
import type { WorkspaceSpec } from './schema/workspace.js';
import type { Recovery } from './kept-variables.js';
import type { KeptVariableUse } from './schema/kept-variables.js';

/** Another workspace whose outputs the run reads (T9.4). */
export interface PinnedRemoteData {
  dataName: string;
  /** The namespace and name of the source workspace. */
  namespace: string;
  name: string;
  /** The source's UID. Absent if the source does not exist or does not share its outputs with this workspace. */
  workspace?: string;
}

/** A trigger that fires when the run ends. */
export interface PinnedTrigger {
  /** `name`, or `namespace/name` if the trigger is in another namespace. */
  name: string;
  /** The UID of the RunTrigger. */
  uid: string;
  namespace: string;
  /** The workspace in which it starts a run: `name`, or `namespace/name` if that is in another namespace. */
  target: string;
}

/** The specs that a run uses. If a run needs more data from an object, add it here. */
export interface PinnedSpecs {
  workspace: WorkspaceSpec;
  /** Its variables include the kept ones that it uses, so a worker of any release passes them on. */
  run: TerraformRunSpec;
  /** Absent in a pin of release 0.3.0 or earlier (T14.5). */
  kept?: KeptVariableUse[];
  recovery?: Recovery | undefined;
  isEmergency?: boolean;
  /** Sets of values that the variables of an action had before it (T14.10). */
  earlierValues?: VariableSpec[][];
  /** One entry for each `remoteData` entry of the workspace. */
  remoteData: PinnedRemoteData[];
  /**
   * The service account, in the run's namespace, that is used for reads. If absent, the worker's own identity is used,
   * provided that the installation allows it.
   */
  account?: string;
  /** The workspace's triggers, sorted by name. */
  triggers?: PinnedTrigger[];
  /** A push started the run, so no user has chosen its commit. Absent in a pin of release 0.2.0. */
  isPush?: boolean;
  /** The workspace has followed its ref as a branch, so a tag must not stand in if that branch is deleted. */
  isBranch?: boolean;
  requester?: { user: string; groups: string[] };
}

/**
 * Returns the service account of a run: its workspace's, or the installation's default. Undefined if neither is set.
 */
export const getRunServiceAccount = (specs: PinnedSpecs | undefined): string | undefined =>
  specs?.account ?? specs?.workspace.serviceAccountName;
