/** Status names a Job only after its attempt, and never its cluster, so both come from today's definitions. */
import { API_VERSION } from '../../core/group.js';
import { rollbackOf } from '../actions/action-defaults.js';
import type { ActionAddress } from '../snapshot/run.js';
import { mergeParameters } from '../template/parameters.js';
import { tryRenderWithParams } from '../template/render-known.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../types.js';
import type { ObjectReader } from './plan-sources.js';

export interface JobLocation {
  namespace: string;
  isRemote: boolean;
}

/** Falls back to the run's namespace if the definitions are gone or do not tell. */
export async function locateJob(
  { metadata, spec, status }: DRPlanExecution,
  at: ActionAddress,
  read: ObjectReader,
): Promise<JobLocation> {
  const { namespace = 'default' } = metadata;
  const stage = status?.stageStatuses?.[at.stage];
  const { workflowRef, item, actionStatuses = [] } = stage?.workflowExecutions?.[at.workflow] ?? {};
  if (workflowRef === undefined) return { namespace, isRemote: false };
  const get = <T>(
    kind: 'DRPlan' | 'DRWorkflow',
    key: { namespace?: string; name: string },
  ): Promise<T | undefined> =>
    read<T>({ apiVersion: API_VERSION, kind, namespace: key.namespace || namespace, name: key.name }).catch(
      () => undefined,
    );
  const [plan, workflow] = await Promise.all([
    get<DRPlan>('DRPlan', { name: spec.planRef }),
    get<DRWorkflow>('DRWorkflow', workflowRef),
  ]);
  const forward = workflow?.spec.actions.find(({ name }) => name === actionStatuses[at.action]?.name);
  const action = forward && spec.operationType === 'Revert' ? (rollbackOf(forward) ?? forward) : forward;
  if (action?.job === undefined) return { namespace, isRemote: false };
  const use = plan?.spec.stages
    .find(({ name }) => name === stage?.name)
    ?.workflows.find((one) => one.workflowRef.name === workflowRef.name);
  const drill = spec.runMode === 'Drill' ? (plan?.spec.drill?.params ?? []) : [];
  const { values } = mergeParameters(
    {
      workflow: workflow?.spec.parameters ?? [],
      plan: plan?.spec.globalParams,
      stage: use?.params,
      execution: [...drill, ...(spec.params ?? [])],
      item: use?.forEach && { name: use.forEach.param, value: item },
    },
    { at: 'plan' },
  );
  const rendered = tryRenderWithParams(action.job.namespace ?? '', values)?.trim();
  return {
    namespace: rendered === '' ? 'default' : (rendered ?? namespace),
    isRemote: action.target !== undefined,
  };
}
