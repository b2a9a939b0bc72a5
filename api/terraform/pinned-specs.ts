/** What a pin has of objects: read by the bridge after the grant, and by nobody again (T5.1). */
import type { TerraformRunSpec } from './schema/run.js';
import type { WorkspaceSpec } from './schema/workspace.js';

/** Outputs of another workspace that a run is to see (T9.4). */
export interface PinnedRemoteData {
  dataName: string;
  /** The source, by the names of its object. */
  namespace: string;
  name: string;
  /** Its uid, where it shares its outputs with this workspace; absent: it does not, or there is no such workspace. */
  workspace?: string;
}

/** A trigger that the end of the run fires. */
export interface PinnedTrigger {
  /** `name`, or `namespace/name` of one in another namespace. */
  name: string;
  /** Of the RunTrigger. */
  uid: string;
  namespace: string;
  /** The workspace that it starts a run of: a name, or `namespace/name` of one in another namespace. */
  target: string;
}

/** The specs that a run works from. Whoever needs more of an object adds it here. */
export interface PinnedSpecs {
  workspace: WorkspaceSpec;
  run: TerraformRunSpec;
  /** One for each entry of the workspace. */
  remoteData: PinnedRemoteData[];
  /** Account, in the namespace of the run, that reads for it; absent: the worker's own, where the installation says so. */
  account?: string;
  /** Triggers of the workspace, in the order of their names. */
  triggers?: PinnedTrigger[];
  requester?: { user: string; groups: string[] };
}

/** As whom a run reads and works: its workspace's account, or the installation's default. Undefined: nobody was named. */
export const accountIn = (specs: PinnedSpecs | undefined): string | undefined =>
  specs?.account ?? specs?.workspace.serviceAccountName;
