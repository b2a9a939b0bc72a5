import type { ProgramName, ToolName } from '../binaries/lookup.js';
import type { DataPaths } from '../data/paths.js';
import type { ProcessName } from '../data/state.js';

export type ControlPlaneProcess = Extract<
  ProcessName,
  'etcd' | 'apiserver' | 'controllerManager' | 'scheduler' | 'kwok'
>;

/** The binaries of the control plane. */
export type ControlPlaneProgram = Exclude<ProgramName, 'kubectl' | 'temporal' | ToolName>;

/**
 * The inputs for preparing a control plane.
 *
 * Additional control planes, such as the clusters of a placement, use their own directories and ports.
 */
export interface ControlPlaneOptions {
  paths: DataPaths;
  ports: Record<'etcd' | 'etcdPeer' | 'apiserver', number>;
  programs: Record<ControlPlaneProgram, { path: string }>;
  /** Skips fsync. This is faster, but data may be lost if the machine (not just a process) crashes. */
  ephemeral: boolean;
  /** Controllers to run besides the usual ones. */
  moreControllers?: readonly string[];
}
