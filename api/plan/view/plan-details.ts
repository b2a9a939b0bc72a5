/** What the full descriptions of plans, workflows and policies add to their views. This file loads the action schemas. */
import { toConditionTables } from '../../core/view/conditions.js';
import type { ViewDetails } from '../../core/view/model.js';
import { toFacts } from '../../core/view/model.js';
import { findViewedCondition, toPlainTables, joinParts } from '../../core/view/parts.js';
import type { DRPlan } from '../schema/plan.js';
import type { DRPolicy } from '../schema/policy.js';
import type { DRWorkflow } from '../schema/workflow.js';
import type { DRPlanExecution } from '../types.js';
import { describeFence, describeDrillCoverage } from './facts.js';
import { toForecastTables } from './outage.js';
import { describeParameter } from './parameters.js';
import { findLastFinishedExecution } from './plan-history.js';
import { buildRunbook, listActionSteps, type WorkflowLookup } from './runbook.js';
import { describeWaves } from './waves.js';
import { hideSecretText } from './secret-text.js';

export function buildPlanDetails(
  plan: DRPlan,
  lookup: WorkflowLookup,
  recentRuns?: readonly DRPlanExecution[],
): ViewDetails {
  const { metadata, spec, status = {} } = plan;
  const last = findLastFinishedExecution(status);
  const { evaluatedAt, outage } = status.readiness ?? {};
  const isOutdated = findViewedCondition(status, 'RecoveryReady')?.observedGeneration !== metadata.generation;
  return {
    facts: toFacts({
      'Last check': isOutdated ? evaluatedAt && `${evaluatedAt}, before the plan last changed` : undefined,
      'Recovered after': spec.objectives?.recoveredAfter,
      'Last execution': last && `${last.name} ${last.phase}`,
      Ended: last?.completionTime,
      'Last success': last?.name === status.lastExecutionRef ? undefined : status.lastExecutionRef,
      'Failure policy': spec.failurePolicy ?? 'Stop',
      'On failure': spec.onFailure ?? 'Stop',
      'Runs as': spec.serviceAccountName ?? 'the installation default',
      Changeable: spec.steering?.changeableParams?.join(', '),
      'Drill fence': spec.drill && describeFence(spec.drill.fence),
      'Could run in parallel': describeWaves(spec.stages, spec.maxConcurrentStages ?? 1),
    }),
    steps: buildRunbook(plan, lookup, recentRuns),
    tables: [
      ...toForecastTables(outage),
      ...toPlainTables(
        'Drills',
        ['Execution', 'Phase', 'Actions', 'Cleaned up', 'Started', 'Recovery time'],
        (status.drillHistory ?? []).map(({ name, phase, coverage, cleanedUp, startTime, measured }) => [
          name,
          phase,
          describeDrillCoverage({ drillCoverage: coverage }),
          cleanedUp === undefined ? '' : cleanedUp ? 'yes' : 'no',
          startTime,
          measured,
        ]),
      ),
      ...toConditionTables((status.conditions ?? []).filter((one) => one.status !== 'True')),
    ],
  };
}

export const buildWorkflowDetails = ({ spec }: DRWorkflow): ViewDetails => ({
  facts: toFacts({
    'Failure policy': spec.failurePolicy ?? 'FailFast',
    'Could run in parallel': describeWaves(spec.actions),
  }),
  steps: listActionSteps(spec.actions),
  tables: toPlainTables(
    'Parameters',
    ['Parameter', 'Type', '', 'Default', 'Description'],
    (spec.parameters ?? []).map((one) => [
      one.name,
      one.type ?? 'string',
      one.required === true ? 'required' : '',
      describeParameter(one),
      one.description && hideSecretText(one.description),
    ]),
  ),
});

export function buildPolicyDetails({ spec }: DRPolicy): ViewDetails {
  const list = (values: readonly string[] | undefined, absent: string): string =>
    values === undefined ? absent : values.join(', ') || 'none';
  const rules = (spec.kinds ?? []).map(({ apiGroups, kinds, operations, namespaces }) => {
    const what = `${kinds.join(', ')} of ${apiGroups.map((group) => group || 'core').join(', ')}`;
    return [joinParts(' in ', `${list(operations, 'any operation')} on ${what}`, namespaces?.join(', '))];
  });
  return {
    facts: toFacts({
      'For plans in': list(spec.namespaces, 'all namespaces'),
      Accounts: list(spec.serviceAccounts, 'any that the author and the requester may use'),
      Hosts: list(spec.hosts, 'any that the worker egress policy allows'),
      'API servers': list(spec.clusters, 'any that is reachable'),
      Allows: list(spec.allow, 'no escalation'),
      Kinds:
        rules.length > 0
          ? undefined
          : list(spec.kinds && [], 'any that the ServiceAccount may use, except escalations'),
    }),
    tables: toPlainTables('Kinds', [], rules),
  };
}
