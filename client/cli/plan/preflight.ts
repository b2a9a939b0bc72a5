import type { Mode } from '../../../api/plan/order/hooks.js';
import { isGated } from '../../../api/plan/readiness/names.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { DRPlan, DRPlanExecution, DRWorkflow, Parameter } from '../../../api/plan/types.js';
import type { EgressPolicy } from '../../../activities/core/egress.js';
import type { ActionPreflight } from '../../../activities/plan/preflight/checked-step.js';
import type { PreflightOptions } from '../../../activities/plan/preflight/preflight.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeClient } from '../../../kube/client.js';
import { CliError, usageError } from '../core/cli-error.js';
import { runsControlPlane, type ClusterConnection } from '../core/cluster.js';
import { EXIT } from '../core/exit-codes.js';
import { keyFor } from './resources.js';
import { describeProblems } from '../../../api/core/problem.js';
import { checkRunParameters } from '../../../api/plan/mistakes/parameter-names.js';
import { checkForEach } from '../../../api/plan/snapshot/copies.js';
import type { OutageForecast } from '../../../api/plan/schema/outage.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { findWrittenFor } from '../../../api/plan/own-cluster-writes.js';

export interface PreflightRequest {
  plan: DRPlan;
  /** Workflows to use instead of those in the cluster. */
  workflows?: readonly DRWorkflow[];
  params: readonly Parameter[];
  mode?: Mode;
  runMode?: 'Planned' | 'Emergency' | 'Drill';
  assumeDown?: string[] | undefined;
  accept?: string[] | undefined;
  /** ServiceAccount in the plan's namespace, used if the plan does not specify one. */
  serviceAccount?: string;
  /** `HOST:PORT` of Temporal, if known. */
  temporal?: string | undefined;
}

export interface PreflightReport {
  identity: string;
  actions: ActionPreflight[];
  problems: number;
  warnings: number;
  untried: number;
  outage?: OutageForecast;
  /** Why a Planned run would be refused although no action has a problem. It counts as one. */
  refusal?: string;
}

/** The user cannot act as the plan's ServiceAccount, although a worker may be able to. */
export class AccountUnavailableError extends CliError {}

/**
 * Tests a plan with a server-side dry run, impersonating the ServiceAccount that its actions run as.
 *
 * @throws CliError if that ServiceAccount is unspecified, does not exist or cannot be impersonated
 */
export async function preflightPlan(
  cluster: ClusterConnection,
  request: PreflightRequest,
): Promise<PreflightReport> {
  const { plan } = request;
  const namespace = plan.metadata.namespace ?? cluster.namespace;
  const { kube, identity } = await impersonatePlanAccount(cluster, namespace, request);
  const snapshot = await snapshotRequest(cluster, namespace, request);
  const { signal } = new AbortController();
  // Loaded on demand: the action code is slow to load, and few commands need it.
  const { preflight, createPolicyCache } = await import('../../../activities/plan/preflight/preflight.js');
  const { predictOutage } = await import('../../../activities/plan/preflight/survey.js');
  const outage =
    request.assumeDown &&
    (await predictOutage(snapshot, request.assumeDown, { kube, definitions: cluster.kube, signal }));
  if (outage?.forecast.verdict === 'Invalid')
    throw usageError(
      `--assume-down: ${outage.forecast.message}`,
      'check the name, and pass the parameters of the run with -p',
    );
  const options: PreflightOptions = {
    snapshot,
    namespace,
    kube,
    identity,
    policy: await createPolicyCache(cluster.kube).forNamespace(namespace),
    ...(await resolveEgressPolicy(cluster, request.temporal)),
    leaveOut: outage?.leaveOut,
    accept: request.accept,
    writtenFor: findWrittenFor(plan),
    signal,
  };
  const actions = await preflight(options);
  const count = (level: string): number =>
    actions.flatMap(({ findings }) => findings).filter((finding) => finding.level === level).length;
  const isChecked = snapshot.runMode === 'Planned' && isGated(plan.spec) && count('problem') === 0;
  const refusal = isChecked ? await predictRefusal(options) : undefined;
  const { createPlanRedactor } = await import('../../../activities/plan/preflight/report.js');
  const { redactDefinition } = await import('../../../api/plan/view/redact-definition.js');
  const redact = createPlanRedactor(actions, snapshot);
  return {
    identity,
    actions: actions.map((action) => ({
      ...action,
      writes: action.writes.map(({ operation, object }) => ({
        operation,
        object: redactDefinition(object, redact),
      })),
    })),
    problems: count('problem') + Number(refusal !== undefined),
    ...(refusal !== undefined && { refusal }),
    warnings: count('warning'),
    untried: count('untried'),
    ...(outage !== undefined && { outage: outage.forecast }),
  };
}

/** Makes the check that a Planned run makes before its first write (O5.24). */
async function predictRefusal(options: PreflightOptions): Promise<string | undefined> {
  const [{ checkRisks }, { measureLagAtTarget }, { describeStaleData, readReplicationLag }] =
    await Promise.all([
      import('../../../activities/plan/preflight/risks.js'),
      import('../../../activities/plan/preflight/target-lag.js'),
      import('../../../shared/lookups/replication-lag.js'),
    ]);
  const lag = await readReplicationLag(options.snapshot, {
    ...options,
    executionName: 'preflight',
    measureAtTarget: (request) => measureLagAtTarget(request, options),
  });
  // Some steps can be tried only by a worker, so an entry that matches nothing here may match there.
  const refusal = await checkRisks({ ...options, staleData: describeStaleData(lag), allowsSurplus: true });
  return refusal?.message;
}

async function snapshotRequest(
  cluster: ClusterConnection,
  namespace: string,
  request: PreflightRequest,
): Promise<Snapshot> {
  const { plan } = request;
  const found = new Map(
    (request.workflows ?? []).map((workflow) => [
      `${workflow.metadata.namespace}/${workflow.metadata.name}`,
      workflow,
    ]),
  );
  for (const { workflowRef } of plan.spec.stages.flatMap((stage) => stage.workflows)) {
    const workflowNamespace = workflowRef.namespace || namespace;
    const id = `${workflowNamespace}/${workflowRef.name}`;
    if (found.has(id)) continue;
    const workflow = await cluster.kube.get<DRWorkflow>(
      keyFor('DRWorkflow', workflowNamespace, workflowRef.name),
    );
    if (workflow !== undefined) found.set(id, workflow);
  }
  const execution: DRPlanExecution = {
    metadata: { name: 'preflight', namespace },
    spec: {
      planRef: plan.metadata.name,
      operationType: 'Execute',
      params: [...request.params],
      ...(request.mode !== undefined && { mode: request.mode }),
      ...(request.runMode !== undefined && { runMode: request.runMode }),
    },
  };
  const { snapshot, missing } = takeSnapshot({
    plan,
    execution,
    lookup: (workflowNamespace, name) => found.get(`${workflowNamespace}/${name}`),
  });
  if (missing.length > 0) {
    throw new CliError(
      `plan "${plan.metadata.name}" uses workflows that do not exist: ${missing.join(', ')}`,
      {
        hints: ['create them, correct the references, or pass their files with -f'],
        exitCode: EXIT.invalid,
      },
    );
  }
  const unusable = snapshot.plan.spec.stages.flatMap(({ workflows }, stage) =>
    workflows.flatMap((_, workflow) => checkForEach(snapshot, { stage, workflow })),
  );
  const definition = {
    name: plan.metadata.name,
    spec: plan.spec,
    workflows: [...found.values()].map(({ spec }) => spec),
  };
  unusable.push(...checkRunParameters(request.params, 'spec.params', definition));
  if (unusable.length > 0)
    throw new CliError(describeProblems(unusable.slice(0, 1)), { exitCode: EXIT.invalid });
  return snapshot;
}

/** Reconstructs the workers' egress policy. Their host lists are known only if `up` started them. */
async function resolveEgressPolicy(
  { kube, local }: ClusterConnection,
  temporal: string | undefined,
): Promise<{ egress: EgressPolicy; listsUnknown: boolean }> {
  const [{ listOwnEndpoints, parseEndpoint }, { createEgressPolicy }, { readBlockedEndpoints }] =
    await Promise.all([
      import('../../../activities/plan/preflight/preflight.js'),
      import('../../../activities/core/egress.js'),
      import('../../../local/index.js'),
    ]);
  const own = local && (await readBlockedEndpoints(local.paths.root));
  const frontend = own?.temporal ?? temporal;
  return {
    egress: createEgressPolicy({
      allowLoopback: own?.isLocalCluster === true,
      apiServers: [kube.server],
      never:
        frontend === undefined
          ? []
          : listOwnEndpoints({
              temporal: frontend,
              temporalUi: own?.temporalUi === undefined ? undefined : parseEndpoint(own.temporalUi),
              workerPorts: own?.workerPorts ?? [],
              never: (own?.never ?? []).flatMap((place) => parseEndpoint(place) ?? []),
            }),
    }),
    // With the user's own cluster, the worker takes its lists from the environment in which `up` ran.
    listsUnknown: own?.isLocalCluster !== true,
  };
}

async function impersonatePlanAccount(
  cluster: ClusterConnection,
  namespace: string,
  { plan, serviceAccount }: PreflightRequest,
): Promise<{ kube: KubeClient; identity: string }> {
  const name = plan.spec.serviceAccountName ?? serviceAccount;
  if (name === undefined) {
    // In the local environment such plans run as the controller, which has the administrator's permissions.
    if (runsControlPlane(cluster.local)) return { kube: cluster.kube, identity: 'the controller' };
    throw new AccountUnavailableError(`plan "${plan.metadata.name}" does not specify a ServiceAccount`, {
      hints: ["pass the installation's --default-service-account with --service-account NAME"],
    });
  }
  const identity = `system:serviceaccount:${namespace}:${name}`;
  if (name.trim() === '') throw new CliError('the ServiceAccount name is empty');
  const account = await cluster.kube
    .get({ apiVersion: 'v1', kind: 'ServiceAccount', namespace, name })
    .catch((error: unknown) => {
      // A user who cannot read the ServiceAccount may still be allowed to impersonate it.
      if (error instanceof KubeError && error.code === 403) return 'unknown' as const;
      throw error;
    });
  if (account === undefined) {
    throw new CliError(
      `ServiceAccount "${name}", which the plan specifies, does not exist in namespace ${namespace}`,
      {
        hints: ['create it and grant it the permissions that the actions need'],
        exitCode: EXIT.invalid,
      },
    );
  }
  const kube = cluster.kube.as({ user: identity });
  try {
    const self = await kube.raw<{ status?: { userInfo?: { username?: string } } }>({
      method: 'POST',
      path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
      body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
    });
    const who = self.status?.userInfo?.username;
    if (who !== identity) {
      throw new CliError(
        `cannot impersonate ${identity}: the API server authenticated the request as ${who ?? 'an unknown user'}; a proxy may be dropping the impersonation headers`,
      );
    }
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 403) throw error;
    throw new AccountUnavailableError(`you are not allowed to impersonate ${identity}: ${error.message}`, {
      hints: [
        `preflight requires the "impersonate" verb on serviceaccounts/${name} in namespace ${namespace}, which the edit and admin ClusterRoles grant`,
        'without it, only a stored plan can be checked, as a Planned or Emergency run, and without -f, -o, --render or --service-account',
      ],
    });
  }
  return { kube, identity };
}
