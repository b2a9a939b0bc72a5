/** Finds the plans of a journal that would not work in the cluster that takes over (S10.11). */
import { hasUndeclaredWrites, type Definitions } from '../../api/plan/own-cluster-writes.js';
import { findEmergencyCheck, findRecoveryReady } from '../../api/plan/readiness/names.js';
import type { Action, DRPlan, DRWorkflow } from '../../api/plan/types.js';
import { fillParameters } from '../../api/plan/view/fill-parameters.js';
import type { KubeClient } from '../../kube/client.js';
import { isForbidden } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { DEFAULT_KUBECONFIG_KEY, readTargetKubeconfig } from '../../kube/target-kubeconfig.js';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { TAKEOVER_CONCURRENCY } from './catalog.js';
import { describeObject, listObjects } from './restore-definitions.js';
import type { Survey } from './survey.js';
import { findPlaceholders } from '../../api/plan/template/placeholders.js';

export interface PlanFindings {
  /** Why a plan would fail here, each with its name. */
  problems: string[];
  /** The other lists have `namespace/name` of plans. */
  ready: string[];
  notChecked: string[];
  writeToOwnCluster: string[];
  targetThisCluster: string[];
  useOtherSystems: string[];
}

const OTHER_SYSTEMS: readonly string[] = ['Terraform', 'Failover', 'Relocate'];
const IN_CLUSTER_HOST = 'kubernetes.default.svc';

const nameOf = ({ metadata }: DRPlan): string => `${metadata.namespace}/${metadata.name}`;

function indexDefinitions({ definitions }: Survey): Definitions {
  const byKey = new Map(definitions.map((one) => [describeObject(one), one]));
  const of = <T>(kind: string): { get: (namespace: string | undefined, name: string) => T | undefined } => ({
    get: (namespace, name) =>
      byKey.get(describeObject({ kind, metadata: { namespace, name } })) as T | undefined,
  });
  return { plans: of<DRPlan>('DRPlan'), workflows: of<DRWorkflow>('DRWorkflow') };
}

const listActions = ({ metadata, spec }: DRPlan, { workflows }: Definitions): Action[] =>
  spec.stages
    .flatMap((stage) => stage.workflows)
    .flatMap((use) => {
      const workflow = workflows.get(use.workflowRef.namespace || metadata.namespace, use.workflowRef.name);
      return workflow === undefined ? [] : fillParameters(workflow.spec, spec, use);
    });

export async function checkPlans(
  kube: KubeClient,
  survey: Survey,
  newNamespaces: readonly string[],
): Promise<PlanFindings> {
  const definitions = indexDefinitions(survey);
  const here = await listObjects<DRPlan>(kube, ['DRPlan']);
  const found: PlanFindings = {
    problems: [],
    ready: [],
    notChecked: [],
    writeToOwnCluster: [],
    targetThisCluster: [],
    useOtherSystems: [],
  };
  await forEachWithLimit(survey.plans, TAKEOVER_CONCURRENCY, async (plan) => {
    const [name, actions] = [nameOf(plan), listActions(plan, definitions)];
    if (hasUndeclaredWrites(plan, definitions)) found.writeToOwnCluster.push(name);
    if (actions.some(({ type }) => OTHER_SYSTEMS.includes(type))) found.useOtherSystems.push(name);
    if (newNamespaces.includes(plan.metadata.namespace ?? '')) return void found.notChecked.push(name);
    const access = await checkAccess(kube, plan, actions);
    if (access.targetsThisCluster) found.targetThisCluster.push(name);
    const own = here.get(describeObject({ ...plan, kind: 'DRPlan' }));
    const problem =
      access.missing === undefined ? findReadinessProblem(own) : `${access.missing} does not exist here`;
    if (problem !== undefined) found.problems.push(`${name}: ${problem}`);
    else found[hasReadinessResult(own) ? 'ready' : 'notChecked'].push(name);
  });
  for (const list of Object.values(found) as string[][]) list.sort();
  return found;
}

const hasReadinessResult = (plan: DRPlan | undefined): boolean =>
  ((plan && findRecoveryReady(plan))?.status ?? 'Unknown') !== 'Unknown';

/** While the old site is down, a plan that is ready for an Emergency run is as good as it can be. */
function findReadinessProblem(plan: DRPlan | undefined): string | undefined {
  const condition = plan && findRecoveryReady(plan);
  return plan !== undefined && condition?.status === 'False' && findEmergencyCheck(plan)?.status !== 'True'
    ? condition.message
    : undefined;
}

/** Names that only a run can render are left out. */
async function checkAccess(
  kube: KubeClient,
  { metadata: { namespace }, spec }: DRPlan,
  actions: readonly Action[],
): Promise<{ missing?: string | undefined; targetsThisCluster: boolean }> {
  const read = (kind: string, name: string): Promise<KubeObject | undefined | null> =>
    kube.get({ apiVersion: 'v1', kind, namespace, name }).catch((error: unknown) => {
      if (isForbidden(error)) return null;
      throw error;
    });
  const { serviceAccountName: account } = spec;
  let missing =
    account && (await read('ServiceAccount', account)) === undefined
      ? `ServiceAccount ${account}`
      : undefined;
  let targetsThisCluster = false;
  const references = new Map(
    actions.flatMap(({ target }) => (target ? [[target.kubeconfigSecretRef.name, target] as const] : [])),
  );
  for (const [name, target] of references) {
    if (findPlaceholders(name).placeholders.length > 0) continue;
    const secret = await read('Secret', name);
    if (secret === undefined) missing ??= `Secret ${name}`;
    const data = (secret?.data as Record<string, string> | undefined)?.[
      target.kubeconfigSecretRef.key ?? DEFAULT_KUBECONFIG_KEY
    ];
    const config = readTargetKubeconfig(Buffer.from(data ?? '', 'base64').toString(), target);
    targetsThisCluster ||=
      config.ok && [new URL(kube.server).host, IN_CLUSTER_HOST].includes(config.cluster.server.host);
  }
  return { missing, targetsThisCluster };
}
