import type { Worker } from '@temporalio/worker';
import type { Logger } from 'pino';
import { createViewBudget } from '../activities/placement/observe/view-budget.js';
import { createRecentReads } from '../activities/placement/observe/recent-reads.js';
import { createSharedReads } from '../activities/placement/observe/shared-reads.js';
import { createIdentityCheck } from '../activities/core/identity.js';
import { createEgressPolicy, type EgressPolicy } from '../activities/core/egress.js';
import { createCallerCheck } from '../activities/plan/attempt/caller-origin.js';
import { createNoteSender } from '../activities/plan/attempt/notes.js';
import { listOwnEndpoints } from '../activities/core/own-endpoints.js';
import { parseEndpoint } from '../activities/core/endpoints.js';
import { createActivities } from '../activities/index.js';
import { createFirstRunIdResolver } from '../runtime/temporal/first-runs.js';
import { ownNamespace } from '../kube/own-namespace.js';
import { bundlePath } from '../runtime/bundle-path.js';
import { isEncrypted } from '../runtime/encryption/data-converter.js';
import { traceRequests } from '../runtime/tracing/requests.js';
import type { Tracing } from '../runtime/tracing/tracing.js';
import { workflowSinks } from '../runtime/tracing/workflows.js';
import { createActivitySlots } from './activity-slots.js';
import { resolveWorkerBuild, deploymentOptions } from './build.js';
import type { WorkerBuild } from './build.js';
import { readBundle } from './bundle.js';
import { buildCommonWorkerOptions } from './common-options.js';
import type { WorkerConfig } from './config.js';
import type { WorkerConnections } from './connect.js';
import { createHostWorkers, startHostSweeps, openIac } from './iac.js';
import { createWorkers } from './workers.js';

/** Workflow tasks all run on one core, so throughput comes from more workers and not from a higher limit. */
const MAX_WORKFLOW_TASKS = 40;

/**
 * Creates the Temporal workers of this process without starting them.
 *
 * @param parts.ports all ports that this process listens on
 * @returns the workers, and `end`, which stops their background tasks
 */
export async function assembleWorkers(
  config: WorkerConfig,
  parts: { connected: WorkerConnections; ports: readonly number[]; log: Logger; tracing: Tracing },
): Promise<{ build: WorkerBuild; workers: Worker[]; end: () => void }> {
  const { connected, ports, log, tracing } = parts;
  const { cluster, client, dataConverter, kube, sealer } = connected;
  const { built, workflowBundle } = await readBundle({
    path: config['workflow-bundle'] ?? bundlePath({ encrypted: isEncrypted(dataConverter) }),
    stackFrames: config['workflow-stack-frames'],
  });
  const deploymentName = config['deployment-name'];
  const build = resolveWorkerBuild({
    cluster,
    bundle: built,
    buildId: config['build-id'],
    deploymentName,
    // Temporal's worker controller sets a deployment name and expects its workers to pin runs.
    pinsRuns: config['pin-runs'] || deploymentName !== undefined,
  });
  const iac = await openIac(config, { log, env: process.env });

  const controllerIdentity = config['controller-identity'];
  const namespace = await ownNamespace(config.namespace);
  const egress = buildEgressPolicy(config, connected, ports, namespace);
  const common = buildCommonWorkerOptions(config, { connected, tracing });
  const account = config['placement-service-account'];
  const activitySlots = createActivitySlots();
  const workers = await createWorkers({
    activitySlots,
    cluster,
    site: config.site,
    activities: createActivities(
      {
        kube,
        egress,
        log,
        sealer,
        controllerIdentity,
        traceRequest: traceRequests(tracing),
        notes: createNoteSender(client),
        isOwnCaller: createCallerCheck(client),
        slots: activitySlots,
        simulatesPods: config['simulated-pods'],
        journal: connected.journal,
        consoleUrl: config['console-url'],
        acceptUnsealedUntil: config['accept-unsealed-until'],
      },
      {
        migration: { kube, controllerIdentity, namespace, account: config['migration-service-account'] },
        terraform: iac?.deps,
        placement: {
          kube,
          controllerIdentity,
          sealer,
          log,
          confirmIdentity: createIdentityCheck(),
          firstRunOf: createFirstRunReader(client),
          share: createSharedReads(),
          recent: createRecentReads(),
          viewBudget: createViewBudget(),
          ramenNamespace: config['ramen-namespace'],
          gitopsNamespaces: config['gitops-namespaces'],
          ...(account !== undefined && { account }),
        },
      },
    ),
    common: { ...common, ...deploymentOptions(build) },
    workflows: {
      workflowBundle,
      sinks: workflowSinks(tracing),
      maxCachedWorkflows: config['max-cached-workflows'],
      maxConcurrentWorkflowTaskExecutions: MAX_WORKFLOW_TASKS,
      // If a worker dies, its cached runs wait this long before another worker can take them. The waits of a stage, its
      // run and a lost attempt add up, and the total must stay within the promised 10 s.
      stickyQueueScheduleToStartTimeout: '1500ms',
    },
    slots: { actions: config['max-activities'], waits: config['max-waits'] },
  });
  if (iac?.host === undefined) return { build, workers, end: () => undefined };
  const hostIac = { deps: iac.deps, host: iac.host };
  // Host workers are unversioned, because a host does the same for every run.
  const hostWorkers = await createHostWorkers({ cluster, pool: undefined, iac: hostIac, common });
  return { build, workers: [...workers, ...hostWorkers], end: startHostSweeps(hostIac) };
}

const createFirstRunReader = (client: WorkerConnections['client']) =>
  createFirstRunIdResolver({
    async describe(workflowId, runId) {
      const { raw } = await client.workflow.getHandle(workflowId, runId).describe();
      return { firstRunId: raw.workflowExecutionInfo?.firstRunId ?? runId };
    },
  });

function buildEgressPolicy(
  config: WorkerConfig,
  connected: WorkerConnections,
  ports: readonly number[],
  namespace: string,
): EgressPolicy {
  const server = parseEndpoint(config['iac-server-url'] ?? '');
  return createEgressPolicy({
    allowLoopback: config['egress-allow-loopback'],
    allow: config['egress-allow'],
    deny: config['egress-deny'],
    proxy: config['egress-proxy'] && { url: config['egress-proxy'], except: config['egress-no-proxy'] },
    apiServers: [connected.kube.server],
    ownNamespace: namespace,
    never: listOwnEndpoints({
      temporal: connected.temporal,
      temporalUi: config['temporal-ui'],
      workerPorts: ports,
      never: [...config['egress-never'], ...(server === undefined ? [] : [server])],
    }),
  });
}
