import { errorMessage } from '../../../../api/core/errors.js';
import type { KindDescriptor } from '../../../../api/core/kind-descriptor.js';
import type { DRPolicy } from '../../../../api/plan/schema/policy.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../../api/plan/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import { findOtherKind } from '../other-kinds.js';
import { describeGenericObject, getObjectOfKind } from '../../core/any-kind.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { asList, printValue, withoutManagedFields } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { type DescribeOptions, describeExecution } from '../render/describe-execution.js';
import { describePlan, describeWorkflow } from '../render/describe-plan.js';
import { keyFor, PLAN_KINDS, buildNotFoundError } from '../resources.js';
import type { PlanKind, PlanObjects } from '../resources.js';
import { describePolicy } from '../render/describe-policy.js';
import { openTemporal, workflowIdOf } from '../temporal.js';
import { resolveTemporalTarget } from '../../core/temporal.js';
import { parseNameArgument } from '../name-argument.js';

/** The kinds that a bare name can refer to. Policies are excluded, because not every user can read them. */
const DEFAULT_KINDS: readonly PlanKind[] = ['DRPlanExecution', 'DRPlan', 'DRWorkflow'];

/** Describes the objects that match a name. */
export async function runDescribeCommand(
  context: CommandContext,
  text: string,
  format: OutputFormat | undefined,
): Promise<number> {
  const other = text.includes('/') ? await findOtherKind(text.split('/', 1)[0] ?? '') : undefined;
  if (other !== undefined)
    return describeOther(context, other, { name: text.slice(text.indexOf('/') + 1), format });
  const { kind, name } = parseNameArgument(text, PLAN_KINDS);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const kinds = kind === undefined ? DEFAULT_KINDS : [kind];
  const objects = (
    await Promise.all(kinds.map((each) => kube.get<PlanObjects[PlanKind]>(keyFor(each, namespace, name))))
  ).filter((object) => object !== undefined);
  if (objects.length === 0)
    throw await buildNotFoundError(kube, kinds, { namespace, name, formatCommand: context.formatCommand });

  const { terminal } = context;
  if (format !== undefined) {
    const clean = objects.map(withoutManagedFields);
    await printValue(terminal, clean.length === 1 ? clean[0] : asList(clean), format);
    return EXIT.ok;
  }
  for (const [index, object] of objects.entries()) {
    if (index > 0) terminal.out('');
    for (const line of await describeObject(context, cluster, object)) terminal.out(line);
  }
  return EXIT.ok;
}

async function describeOther(
  context: CommandContext,
  kind: KindDescriptor,
  { name, format }: { name: string; format: OutputFormat | undefined },
): Promise<number> {
  const { kube, namespace } = await context.openCluster();
  const object = await getObjectOfKind(kube, kind, { namespace, name, formatCommand: context.formatCommand });
  const { terminal } = context;
  if (format !== undefined) await printValue(terminal, withoutManagedFields(object), format);
  else {
    const options = { style: terminal.outStyle, now: context.now() };
    for (const line of describeGenericObject(kind, object, options)) terminal.out(line);
  }
  return EXIT.ok;
}

async function describeObject(
  context: CommandContext,
  cluster: ClusterConnection,
  object: PlanObjects[PlanKind],
): Promise<string[]> {
  const options: DescribeOptions = {
    style: context.terminal.outStyle,
    now: context.now(),
    width: context.terminal.width,
  };
  switch (object.kind as PlanKind) {
    case 'DRPlanExecution': {
      const execution = object as DRPlanExecution;
      const temporalUi = cluster.local?.endpoints.temporalUi ?? undefined;
      const temporalState = await describeTemporalState(context, cluster, execution);
      return describeExecution(execution, {
        ...options,
        ...(temporalUi !== undefined && { temporalUi }),
        ...(temporalState !== undefined && { temporalState }),
      });
    }
    case 'DRPlan': {
      const plan = object as DRPlan;
      return describePlan(plan, await workflowLookup(cluster.kube, plan), options);
    }
    case 'DRWorkflow':
      return describeWorkflow(object as DRWorkflow, options);
    case 'DRPolicy':
      return describePolicy(object as DRPolicy, options);
  }
}

async function workflowLookup(
  kube: KubeClient,
  plan: DRPlan,
): Promise<(reference: { name: string; namespace?: string }) => DRWorkflow | undefined> {
  const namespacedName = (reference: { name: string; namespace?: string }): string =>
    `${reference.namespace ?? plan.metadata.namespace ?? 'default'}/${reference.name}`;
  const keys = new Set(
    plan.spec.stages.flatMap((stage) =>
      stage.workflows.map(({ workflowRef }) => namespacedName(workflowRef)),
    ),
  );
  const found = new Map<string, DRWorkflow>();
  await Promise.all(
    [...keys].map(async (key) => {
      const [namespace = '', name = ''] = key.split('/');
      const workflow = await kube.get<DRWorkflow>(keyFor('DRWorkflow', namespace, name));
      if (workflow !== undefined) found.set(key, workflow);
    }),
  );
  return (reference) => found.get(namespacedName(reference));
}

/** For an active run, describes its state in Temporal and whether a worker is processing it. */
async function describeTemporalState(
  context: CommandContext,
  cluster: ClusterConnection,
  execution: DRPlanExecution,
): Promise<string | undefined> {
  const { status } = execution;
  if (isTerminalExecution(status?.phase) || status?.temporal === undefined) return undefined;
  if (resolveTemporalTarget(context, cluster, execution.status?.temporal?.namespace) === undefined)
    return undefined;
  try {
    const temporal = await openTemporal(context, cluster, execution);
    try {
      const run = await temporal.runs.describe(workflowIdOf(execution));
      if (run === undefined) return `${temporal.address} has no record of this run`;
      const waiting =
        run.waiting === undefined ? '' : `, waiting for a worker since ${run.waiting.since.toISOString()}`;
      const failing =
        run.failing === undefined ? '' : `, its workflow task is failing: ${run.failing.message}`;
      return `${run.state}${waiting}${failing}`;
    } finally {
      await temporal.close();
    }
  } catch (error) {
    return errorMessage(error);
  }
}
