/** What the kinds of Terraform runs are built from. */
import type { NotificationTarget } from '../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../api/terraform/schema/run-task.js';
import type { RunTrigger } from '../../api/terraform/schema/run-trigger.js';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import type { Informer } from '../../kube/informer.js';
import type { MirrorOptions } from '../../workflows/core/contract.js';
import type { Services } from '../core/services.js';
import type { IacServer } from './server.js';

/** A run as the cache keeps it: of one that has ended only a stub. */
export type CachedRun = TerraformRun & { stub?: object };

/** Runs by their workspace. */
export interface RunIndex {
  of(namespace: string | undefined, workspace: string): CachedRun[];
  /** `namespace/name` of all workspaces that have runs. */
  workspaces(): string[];
}

/** What the bridge was told about Terraform runs. */
export interface IacSettings {
  /** Namespace whose global tasks and targets are for all workspaces. */
  globalNamespace?: string;
  /** Account of workspaces that name none. */
  defaultServiceAccount?: string;
  /** Workspaces without an account act as the worker itself. */
  controllerIdentity: boolean;
  authorization: 'Enforce' | 'Warn' | 'Off';
  /** Whether there are webhooks. */
  isVerified: boolean;
  allowUnverified: boolean;
  /** From the interrupt of an engine to its kill (T15.2, T15.3). */
  killAfterMs: number;
  /** Until a run says that its host is silent (T7.5). */
  hostSilenceMs: number;
  mirror: MirrorOptions;
}

/** Copies of all objects of the kinds. */
export interface IacCaches {
  workspaces: Informer<Workspace>;
  runs: Informer<CachedRun>;
  tasks: Informer<RunTask>;
  triggers: Informer<RunTrigger>;
  targets: Informer<NotificationTarget>;
}

/** What the kinds of Terraform runs are built from. */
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
  | 'isAdmitted'
  | 'admissionMissing'
> {
  caches: IacCaches;
  /** Runs by their workspace. */
  runIndex: RunIndex;
  settings: IacSettings;
  /** Absent: the installation has none, and every run waits. */
  server: IacServer | undefined;
  now: () => Date;
}

/** What keeps everything waiting where there is no server. */
export const NO_SERVER = {
  reason: 'NoServer',
  message:
    'this installation has no drover-server, which keeps states and plans: set --iac-server-url and --iac-server-token of the bridge (DROVER_IAC_SERVER_URL, DROVER_IAC_SERVER_TOKEN)',
} as const;
