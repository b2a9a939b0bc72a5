import type { Logger } from 'pino';
import type { Sealer } from '../../api/core/seal.js';
import type { TraceRequest } from '../../api/core/trace-context.js';
import type { KubeClient } from '../../kube/client.js';
import type { EgressPolicy } from './egress.js';

/** Dependencies shared by all activities. */
export interface CoreActivityDeps {
  /** Kubernetes client with the controller's own identity. */
  kube: KubeClient;
  /** Restricts the hosts that actions may reach, for HTTP requests and other clusters. */
  egress: EgressPolicy;
  /** Records requests in their action's trace. By default they are not traced. */
  traceRequest?: TraceRequest;
  log: Logger;
  /** Verifies payloads received through Temporal, and seals data before it is stored. */
  sealer: Sealer;
  /**
   * Whether a plan without `serviceAccountName` runs with the controller's own identity (S1.5). If false, its actions
   * fail with `NoServiceAccount`.
   */
  controllerIdentity: boolean;
}
