import type { DRPolicy } from '../../../../api/plan/schema/policy.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../../api/plan/types.js';
import { findLastFinishedExecution } from '../../../../api/plan/view/plan-history.js';
import type { PlanKind, PlanObjects } from '../resources.js';
import { summarizeReadinessProblem } from './readiness.js';
import { progressCell } from '../../../../api/plan/view/progress.js';
import type { KindTable } from '../../core/kind-support.js';
import { oneLine } from '../../core/render/text.js';
import { age, elapsed } from '../../core/render/time.js';
import { listRunWaits } from '../../../../api/plan/view/waits.js';

const executions: KindTable<DRPlanExecution> = {
  header: ['NAME', 'PLAN', 'OPERATION', 'PHASE', 'PROGRESS', 'DURATION', 'AGE', 'MESSAGE'],
  row: ({ metadata, spec, status }, { style, now }) => [
    metadata.name,
    spec.planRef,
    // A rehearsal must not look like a failover.
    spec.runMode === 'Drill' || spec.runMode === 'Preview'
      ? `${spec.operationType}/${spec.runMode}`
      : spec.operationType,
    style.phase(status?.phase ?? 'Pending'),
    progressCell(status),
    elapsed(status ?? {}, now),
    age(metadata.creationTimestamp, now),
    oneLine(listRunWaits({ metadata, spec, status })[0]?.message ?? status?.message ?? ''),
  ],
};

const plans: KindTable<DRPlan> = {
  header: ['NAME', 'PHASE', 'STAGES', 'RUNNING', 'LAST EXECUTION', 'RESULT', 'ENDED', 'AGE', 'MESSAGE'],
  row: ({ metadata, spec, status }, { style, now }) => {
    const last = findLastFinishedExecution(status);
    return [
      metadata.name,
      style.phase(status?.phase ?? 'Unknown'),
      String(spec.stages.length),
      status?.currentExecution?.name ?? '',
      last?.name ?? '',
      last === undefined ? '' : style.phase(last.phase),
      age(last?.completionTime, now),
      age(metadata.creationTimestamp, now),
      problemOf(status) || summarizeReadinessProblem({ status }),
    ];
  },
};

const workflows: KindTable<DRWorkflow> = {
  header: ['NAME', 'PHASE', 'ACTIONS', 'PARAMETERS', 'FAILURE POLICY', 'AGE', 'MESSAGE'],
  row: ({ metadata, spec, status }, { style, now }) => [
    metadata.name,
    style.phase(status?.phase ?? 'Unknown'),
    String(spec.actions.length),
    String(spec.parameters?.length ?? 0),
    spec.failurePolicy ?? 'FailFast',
    age(metadata.creationTimestamp, now),
    problemOf(status),
  ],
};

const policies: KindTable<DRPolicy> = {
  header: ['NAME', 'NAMESPACES', 'ACCOUNTS', 'KINDS', 'HOSTS', 'ALLOW', 'AGE'],
  row: ({ metadata, spec }, { now }) => [
    metadata.name,
    spec.namespaces?.join(',') ?? 'all',
    spec.serviceAccounts?.join(',') ?? 'any',
    spec.kinds === undefined ? 'any' : String(spec.kinds.length),
    spec.hosts?.join(',') ?? 'any',
    spec.allow?.join(',') ?? '',
    age(metadata.creationTimestamp, now),
  ],
};

function problemOf(status: (DRPlan | DRWorkflow)['status']): string {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready === undefined || ready.status === 'True' ? '' : oneLine(`${ready.reason}: ${ready.message}`);
}

export const PLAN_TABLES: { [K in PlanKind]: KindTable<PlanObjects[K]> } = {
  DRPlan: plans,
  DRPlanExecution: executions,
  DRWorkflow: workflows,
  DRPolicy: policies,
};
