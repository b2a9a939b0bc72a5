/** Tells the Terraform controllers what a run means to its DR plan (T14.5 to T14.7). */
import { runWorkflowId } from '../../../api/plan/naming.js';
import { isRollbackHook } from '../../../api/plan/order/hooks.js';
import { listPartLinks } from '../../../api/plan/runs/links.js';
import { findRoot, listFamily, listNestingLevels } from '../../../api/plan/runs/relations.js';
import type { Action, DRPlanExecution } from '../../../api/plan/types.js';
import type { ActionOrigin } from '../../../api/terraform/annotations.js';
import { variableIdOf, type Recovery } from '../../../api/terraform/kept-variables.js';
import type { DestroyConsent } from '../../../api/terraform/plans/destroy-guard.js';
import type { TerraformRun, TerraformRunSpec } from '../../../api/terraform/schema/run.js';
import { listChainUids, rollbackWorkflowId, stageWorkflowId } from '../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { readRunOrigin } from '../../terraform/activities/create-run.js';
import { listLaterWorkspaces } from './later-workspaces.js';
import type { NestedDeps } from './objects.js';

/** What a run is created for: an action, or the undo of one, which may have had runs and variables. */
export type RunPurpose =
  | { kind: 'action'; action: Action }
  | { kind: 'undo'; undone: Pick<TerraformRunSpec, 'variables' | 'targets'> };

export async function buildActionOrigin(
  deps: NestedDeps,
  { task, parent }: { task: ActionTask; parent: DRPlanExecution },
  {
    key,
    spec,
    purpose,
    destroys,
  }: { key: string; spec: TerraformRunSpec; purpose: RunPurpose; destroys: DestroyConsent | undefined },
): Promise<ActionOrigin> {
  const { run, at } = task;
  const { namespace, name, uid } = run;
  const runId = runWorkflowId({ cluster: deps.cluster, namespace, name, uid });
  const ownWorkspaces =
    purpose.kind === 'undo'
      ? listUndoneWorkspaces(deps, task)
      : await listLaterWorkspaces(deps, task, parent);
  const outermost = findRoot<DRPlanExecution>(deps.caches.graph, parent);
  const root = outermost.metadata.name;
  const family = listFamily(deps.caches.graph, namespace, listPartLinks(outermost), 'chain');
  const plans = {
    reversed: listReversedPlans(deps, parent),
    nestedWith: [...new Set(family.map((one) => one.spec.planRef))].filter((plan) => plan !== run.plan.name),
  };
  return {
    kind: 'action',
    key,
    execution: name,
    // Rollbacks and their hooks run in a different workflow than the stage.
    tells: [stageWorkflowId(runId, at.stage), rollbackWorkflowId(runId, at.stage)],
    recovery: { ...describeRecovery(task, spec, purpose, plans), destroys },
    urgency: run.runMode !== 'Emergency' ? undefined : preempts(deps, parent) ? 'preempt' : 'emergency',
    ...(purpose.kind === 'action' && {
      hasUndo: purpose.action.rollback !== undefined || purpose.action.terraform?.undo === 'Destroy',
    }),
    ...(ownWorkspaces.length > 0 && { ownWorkspaces }),
    ...(root !== name && { root }),
  };
}

const preempts = ({ caches }: NestedDeps, parent: DRPlanExecution): boolean =>
  parent.spec.preempt === true ||
  listNestingLevels<DRPlanExecution>(caches.graph, parent).some(({ outer }) => outer?.spec.preempt === true);

/** The plans whose `reversedBy` names this execution's plan, or one that it is nested in. */
function listReversedPlans({ caches }: NestedDeps, execution: DRPlanExecution): string[] {
  const outer = listNestingLevels<DRPlanExecution>(caches.graph, execution).flatMap(
    (level) => level.outer ?? [],
  );
  const own = [execution, ...outer].map(({ spec }) => spec.planRef);
  return caches.plans
    .list()
    .filter(
      ({ metadata, spec }) =>
        metadata.namespace === execution.metadata.namespace &&
        spec.reversedBy?.some((name) => own.includes(name)),
    )
    .map(({ metadata }) => metadata.name);
}

function describeRecovery(
  { run }: ActionTask,
  { targets, variables = [] }: TerraformRunSpec,
  purpose: RunPurpose,
  { reversed, nestedWith }: { reversed: string[]; nestedWith: string[] },
): Recovery {
  const of = { plan: run.plan.name, execution: { name: run.name, uid: run.uid } };
  if (purpose.kind === 'action') {
    const { action } = purpose;
    return {
      ...of,
      role: 'apply',
      keepsVariables: action.terraform?.keepVariables !== false && !isRollbackHook(action),
      ...(reversed.length > 0 &&
        !isRollbackHook(action) && { reverses: { plans: reversed, except: variables.map(variableIdOf) } }),
      ...(nestedWith.length > 0 && { nestedWith }),
    };
  }
  const { undone } = purpose;
  const isWhole =
    targets === undefined || (undone.targets?.every((target) => targets.includes(target)) ?? false);
  return { ...of, role: 'undo', variables: (undone.variables ?? []).map(variableIdOf), isWhole };
}

/** The runs of the actions that this revert or rollback undoes. Those of an earlier release do not say if they are. */
export const listUndoneRuns = (
  { actionRuns }: Pick<NestedDeps, 'actionRuns'>,
  { run }: ActionTask,
): TerraformRun[] =>
  listChainUids(run.target ?? run)
    .flatMap((uid) => actionRuns.listOwnedBy(uid))
    .filter((one) => {
      const origin = readRunOrigin(one);
      return origin?.kind === 'action' && origin.recovery?.role !== 'undo' && origin.hasUndo !== false;
    });

const listUndoneWorkspaces = (deps: NestedDeps, task: ActionTask): string[] => [
  ...new Set(listUndoneRuns(deps, task).map(({ spec }) => spec.workspaceRef.name)),
];
