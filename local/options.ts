import type { Endpoints } from './endpoints.js';
import type { TypedObject } from '../kube/object.js';
import type { SimClusterAddress } from './placement/records.js';
import type { PlacementSimOptions } from './placement/environment.js';
import type { LocalProgress } from './progress.js';
import type { HubsOptions } from './data/state.js';

/** A Drover component that `up` starts once Kubernetes and Temporal are ready. */
export interface ChildCommand {
  command: string;
  args: string[];
  /** Added to the environment that `up` provides. Undefined removes a variable. */
  env?: Record<string, string | undefined>;
  /** For the bridge and the worker: how long a start may go without progress, in milliseconds. Defaults to 150,000. */
  readyTimeoutMs?: number;
}

/** An operator to run on the local control plane. */
export interface LocalOperator {
  name: string;
  program: ChildCommand;
  /** The operator's CRDs, service accounts and roles. */
  manifests: TypedObject[];
  /** The simulator of OceanBase, for the operator that needs it. */
  simulator?: ChildCommand;
}

export interface UpOptions {
  /** The directory for all data. It is created if missing. */
  dataDir: string;
  /**
   * Runs Temporal in memory, skips fsync, and lets `down` delete the data. By default, everything is stored on disk.
   */
  ephemeral?: boolean;
  /** A kubeconfig file: use that cluster instead of the local control plane. */
  kubeconfig?: string;
  /** Use kubectl's current cluster instead of the local control plane. */
  useCurrentCluster?: boolean;
  /** `HOST:PORT` of the user's own Temporal, instead of the local one. */
  temporal?: string;
  /** Temporal namespace. Default `default`. */
  temporalNamespace?: string;
  /** The directory of the CRDs to apply. By default none are applied, which suits a cluster used for something else. */
  crdDir?: string;
  /** Applied to the local control plane after the CRDs. */
  extraObjects?: TypedObject[];
  /** Not started when absent. */
  bridge?: ChildCommand;
  /** If false, the bridge on the local control plane serves no admission webhooks. Defaults to true. */
  webhook?: boolean;
  /** Not started when absent. */
  worker?: ChildCommand;
  /** An operator of the task-flow kit. If absent, only an existing OceanBase operator is restarted. */
  operator?: LocalOperator;
  /** `drover-server`. If absent, it is not started and Terraform runs are disabled. */
  server?: ChildCommand;
  /** The web console. If absent, it is not started, and one that is running is left alone. */
  console?: ChildCommand;
  /** Adds two managed clusters with simulated agents. If absent, only existing ones are restarted. */
  placement?: PlacementSimOptions;
  /** Adds hubs with agents and simulated clusters. If absent, only existing ones are restarted. */
  hubs?: HubsOptions;
  /** Adds two workload clusters. If absent, only existing ones are restarted. */
  sites?: boolean;
  progress: LocalProgress;
  /**
   * Aborts the call. Processes that this call started are stopped, those that were already running are left alone, and
   * {@link UpInterrupted} is thrown.
   */
  signal?: AbortSignal;
  /** Leaves the processes that became ready running if another one fails. By default they are stopped. */
  keepOnFailure?: boolean;
  /** The environment to read PATH, KUBECONFIG and XDG_CACHE_HOME from. Defaults to `process.env`. */
  env?: NodeJS.ProcessEnv;
  /**
   * Called before anything is changed in the user's own cluster. Returning false aborts. If absent, the change is
   * reported in a `notice` event and applied.
   */
  confirm?: (question: string) => Promise<boolean>;
}

export interface UpResult {
  endpoints: Endpoints;
  /** Path of the kubeconfig to use. */
  kubeconfig: string;
  /** Path of a kubectl, when one was found or built. */
  kubectl: string | null;
  /** The managed clusters, if any. */
  sites: SimClusterAddress[];
  /** The kubeconfig files of the hubs, by name. */
  hubs?: Record<string, string>;
  /** The contexts of the workload clusters in the kubeconfig. */
  contexts?: readonly string[];
  /** The processes that this call started. Empty if everything was already running. */
  started: string[];
  elapsedSeconds: number;
}

/** Thrown when `up` is aborted by its signal. */
export class UpInterrupted extends Error {
  override readonly name = 'UpInterrupted';

  /** @param stopped the processes that the call had started and then stopped */
  constructor(stopped: readonly string[]) {
    super(
      stopped.length === 0
        ? 'interrupted; nothing had been started'
        : `interrupted; stopped the processes that had been started: ${stopped.join(', ')}`,
    );
  }
}
