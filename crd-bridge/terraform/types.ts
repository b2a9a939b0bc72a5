/** Types shared by the controllers for the Terraform kinds. */
import type { NotificationTarget } from '../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../api/terraform/schema/run-task.js';
import type { RunTrigger } from '../../api/terraform/schema/run-trigger.js';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import type { Informer } from '../../kube/informer.js';
import type { MirrorOptions } from '../../workflows/core/contract.js';
import type { Services } from '../core/services.js';
import type { IacServer } from './server.js';

/** A run in the cache. Finished runs are only stubs. */
export type CachedRun = TerraformRun & { stub?: object };

/** An index of runs by workspace. */
export interface RunIndex {
  of(namespace: string | undefined, workspace: string): CachedRun[];
  /** `namespace/name` of all workspaces that have runs. */
  workspaces(): string[];
}

/** The bridge's settings for Terraform runs. */
export interface IacSettings {
  /** The namespace whose global tasks and targets apply to all workspaces. */
  globalNamespace?: string;
  /** The ServiceAccount for workspaces that do not specify one. */
  defaultServiceAccount?: string;
  /** Whether workspaces without a ServiceAccount use the worker's own identity. */
  controllerIdentity: boolean;
  authorization: 'Enforce' | 'Warn' | 'Off';
  /** Whether the admission webhooks are enabled. */
  isVerified: boolean;
  allowUnverified: boolean;
  /** The delay between interrupting an engine and killing it (T15.2, T15.3). */
  killAfterMs: number;
  /** How long a host may be unresponsive before its run reports `HostSilent` (T7.5). */
  hostSilenceMs: number;
  mirror: MirrorOptions;
}

/** Informer caches for the Terraform kinds. */
export interface IacCaches {
  workspaces: Informer<Workspace>;
  runs: Informer<CachedRun>;
  tasks: Informer<RunTask>;
  triggers: Informer<RunTrigger>;
  targets: Informer<NotificationTarget>;
}

/** The dependencies of the controllers for the Terraform kinds. */
export interface IacDeps extends Pick<
  Services,
  | 'kube'
  | 'runs'
  | 'workflows'
  | 'sealer'
  | 'cluster'
  | 'temporal'
  | 'log'
  | 'events'
  | 'writer'
  | 'mutex'
  | 'peers'
  | 'isAdmitted'
  | 'admissionMissing'
> {
  caches: IacCaches;
  runIndex: RunIndex;
  settings: IacSettings;
  /** Undefined if the installation has no server, in which case every run waits. */
  server: IacServer | undefined;
  now: () => Date;
}

/** The reason that runs wait if no server is configured. */
export const NO_SERVER = {
  reason: 'NoServer',
  message:
    "this installation has no drover-server to store states and plans; set the bridge's --iac-server-url and --iac-server-token (DROVER_IAC_SERVER_URL, DROVER_IAC_SERVER_TOKEN)",
} as const;
