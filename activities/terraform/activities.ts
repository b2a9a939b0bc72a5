/** The activities of Terraform runs, grouped by task queue (T17.1). */
import type {
  TfExecutingActivities,
  TfHostActivities,
  TfMainActivities,
} from '../../workflows/terraform/contract/activities.js';
import type { TfInventoryActivities } from '../../workflows/terraform/contract/inventory.js';
import { untraced } from '../../api/core/trace-context.js';
import type { CoreActivityDeps } from '../core/deps.js';
import { createIdentityCheck } from '../core/identity.js';
import { deliverInventory } from './deliver-inventory.js';
import type { TerraformDeps } from './deps.js';
import { fetchRunInputs } from './fetch/fetch.js';
import type { EngineHost } from './host.js';
import { createJobActivities } from './job-host.js';
import { createServerActivities } from './server-activities.js';
import { startOnHost } from './start.js';
import { createTaskActivities } from './tasks/activities.js';
import { createTaskServer } from './tasks/task-server.js';
import { createVcsActivities } from './vcs/activities.js';
import { watchOperation, withHeartbeats } from './watch.js';
import { inspectWorkspace } from './inspect-workspace.js';
import type { WorkspaceInspector } from '../plan/preflight/preflight-workspace.js';

/** The activities on the main task queue. */
export type TerraformActivities = TfMainActivities &
  TfExecutingActivities &
  TfHostActivities &
  TfInventoryActivities;

/** Creates the activities for the main task queue. */
export function createTerraformActivities(
  { server, env, log, consoleUrl, maxRepositoryMib, isGitProxied = false }: TerraformDeps,
  {
    kube,
    egress,
    controllerIdentity,
    sealer,
    traceRequest = untraced,
  }: Pick<CoreActivityDeps, 'kube' | 'egress' | 'controllerIdentity' | 'sealer' | 'traceRequest'>,
): TerraformActivities {
  const cluster = { kube, controllerIdentity, confirmIdentity: createIdentityCheck() };
  const gitEgress = isGitProxied ? egress : egress.withoutProxy();
  const taskServer = createTaskServer(server.requests);
  return {
    ...allWithHeartbeats(createServerActivities(server)),
    ...createJobActivities({ server, cluster, log }),
    ...allWithHeartbeats(
      createTaskActivities({
        server: taskServer,
        secrets: cluster,
        outgoing: { egress, traceRequest },
        consoleUrl,
      }),
    ),
    ...createVcsActivities({
      cluster,
      sealer,
      egress,
      gitEgress,
      traceRequest,
      env,
      server: taskServer,
      consoleUrl,
    }),
    tfDeliverInventory: (delivery) =>
      withHeartbeats(() =>
        deliverInventory({ server, secrets: cluster, outgoing: { egress, traceRequest } }, delivery),
      ),
    tfFetch: ({ run }) =>
      withHeartbeats((signal) =>
        fetchRunInputs({ server, cluster, egress, gitEgress, env, maxRepositoryMib }, run, signal),
      ),
  };
}

export function createWorkspaceInspector(
  { env, isGitProxied = false }: TerraformDeps,
  { kube, egress, controllerIdentity }: Pick<CoreActivityDeps, 'kube' | 'egress' | 'controllerIdentity'>,
): WorkspaceInspector {
  const cluster = { kube, controllerIdentity, confirmIdentity: createIdentityCheck() };
  const gitEgress = isGitProxied ? egress : egress.withoutProxy();
  return (...request) => inspectWorkspace({ cluster, gitEgress, env }, ...request);
}

/** Makes every activity heartbeat, so that it is retried on another worker within seconds if its worker dies. */
const allWithHeartbeats = <A extends Record<keyof A, (task: never) => Promise<unknown>>>(activities: A): A =>
  Object.fromEntries(
    Object.entries<(task: never) => Promise<unknown>>(activities).map(([name, execute]) => [
      name,
      (task: never) => withHeartbeats(() => execute(task)),
    ]),
  ) as A;

/** Creates the activities for a host's task queue, which start and watch engines. */
export function createHostActivities(
  { server, log }: Pick<TerraformDeps, 'server' | 'log'>,
  host: EngineHost,
): TfExecutingActivities & TfHostActivities {
  return {
    tfStartOperation: (task) => withHeartbeats((signal) => startOnHost({ server, host }, task, signal)),
    tfWatchOperation: (task) =>
      watchOperation(server, task, {
        nameOf: (hostId) => (hostId === host.id ? host.name : hostId),
        poll: async ({ operation, record }) => {
          // The operation is running on another host.
          if (record.state === 'started' && record.runner.hostId !== host.id) return;
          await host.supervise(operation.id).catch((error: unknown) => {
            log.warn({ err: error, operation: operation.id }, 'cannot supervise the runner');
          });
        },
      }),
  };
}
