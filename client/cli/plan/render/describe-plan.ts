import type { Action, DRPlan, DRWorkflow, Parameter, WorkflowReference } from '../../../../api/plan/types.js';
import { blockOf, operationOf } from '../../../../api/plan/actions/action-defaults.js';
import { findDescriptor } from '../../../../api/plan/actions/table.js';
import { RECOVERY_READY } from '../../../../api/plan/readiness/names.js';
import { describeCondition } from './attention.js';
import type { DescribeOptions } from './describe-execution.js';
import { fieldLines, timeWithAge } from '../../core/render/fields.js';
import { findLastFinishedExecution } from './last-finished.js';
import { summarizeObjectives } from './objectives.js';
import { describeReadiness } from './readiness.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age, elapsed } from '../../core/render/time.js';
import { renderTree, type TreeNode } from '../../core/render/tree.js';
import { describeWaves } from './waves.js';
import { describeFence } from './fence.js';
import type { DrillRecord } from '../../../../api/plan/types.js';

/** Finds the workflow that a stage refers to, or returns undefined if it does not exist. */
export type WorkflowLookup = (reference: WorkflowReference['workflowRef']) => DRWorkflow | undefined;

/** Renders the details of a plan: its state, which stages could run in parallel, its stage tree and its history. */
export function describePlan(plan: DRPlan, lookup: WorkflowLookup, options: DescribeOptions): string[] {
  const { style, now, width } = options;
  const { metadata, spec, status = {} } = plan;
  const phase = status.phase ?? 'Unknown';
  const last = findLastFinishedExecution(status);
  const lines = fieldLines(
    [
      ['Plan', `${style.bold(metadata.name)} in namespace ${metadata.namespace}`],
      ['Description', oneLine(spec.description ?? '')],
      ['Phase', `${style.sign(phase)} ${style.phase(phase)}`],
      ['Running', status.currentExecution?.name],
      ['Running drill', status.currentDrill?.name],
      ['Last execution', last && `${last.name} ${style.phase(last.phase)}`],
      ['Ended', timeWithAge(last?.completionTime, age(last?.completionTime, now))],
      ['Last success', last?.name === status.lastExecutionRef ? undefined : status.lastExecutionRef],
      ['Failure policy', spec.failurePolicy ?? 'Stop'],
      ['On failure', spec.onFailure ?? 'Stop'],
      ['Runs as', spec.serviceAccountName ?? 'the installation default'],
      ['Objectives', summarizeObjectives(spec.objectives)],
      ['Parameters', parametersText(spec.globalParams)],
      ['Changeable', spec.steering?.changeableParams?.map(oneLine).join(', ')],
      ['Drill fence', spec.drill && describeFence(spec.drill.fence)],
      ['Could run in parallel', describeWaves(spec.stages, spec.maxConcurrentStages ?? 1)],
    ],
    style,
  );
  const ready = (status.conditions ?? []).filter(
    ({ type, status: value }) => value !== 'True' && type !== RECOVERY_READY,
  );
  if (ready.length > 0) {
    lines.push('', ...ready.map((condition) => style.bad(oneLine(describeCondition(condition)))));
  }
  if (spec.readiness !== undefined) lines.push('', ...describeReadiness(plan, options));
  const layout = { style, wrapNotes: true, ...(width !== undefined && { width }) };
  lines.push('', style.dim('Stages:'), ...renderTree(planTree(plan, lookup), layout));

  const history = status.executionHistory ?? [];
  if (history.length > 0) {
    const rows = history.map((record) => [
      record.name,
      record.operationType,
      style.phase(record.phase),
      elapsed(record, now),
      record.startTime === undefined ? '' : `${age(record.startTime, now)} ago`,
    ]);
    const head = ['EXECUTION', 'OPERATION', 'PHASE', 'DURATION', 'STARTED'];
    lines.push('', style.dim('History:'), ...renderTextTable(head, rows).map((line) => `  ${line}`));
  }
  return [...lines, ...drillHistoryLines(status.drillHistory ?? [], options)];
}

function drillHistoryLines(history: readonly DrillRecord[], { style, now }: DescribeOptions): string[] {
  if (history.length === 0) return [];
  const rows = history.map(({ coverage, cleanedUp, ...record }) => [
    record.name,
    style.phase(record.phase),
    coverage === undefined
      ? ''
      : `${coverage.ran} ran, ${coverage.dryRun} dry run, ${coverage.skipped} skipped`,
    cleanedUp === undefined ? '' : cleanedUp ? 'yes' : 'no',
    elapsed(record, now),
    record.startTime === undefined ? '' : `${age(record.startTime, now)} ago`,
  ]);
  const head = ['EXECUTION', 'PHASE', 'ACTIONS', 'CLEANED UP', 'DURATION', 'STARTED'];
  return ['', style.dim('Drills:'), ...renderTextTable(head, rows).map((line) => `  ${line}`)];
}

function planTree({ spec }: DRPlan, lookup: WorkflowLookup): TreeNode[] {
  return spec.stages.map((stage) => ({
    label: stage.name,
    kind: stage.parallel === true ? 'parallel' : '',
    note: joinNotes([
      stage.dependsOn?.length ? `after ${stage.dependsOn.join(', ')}` : '',
      stage.when === undefined ? '' : `when ${stage.when}`,
      stage.failurePolicy === undefined ? '' : `failure policy ${stage.failurePolicy}`,
      stage.description ?? '',
    ]),
    children: stage.workflows.map(({ workflowRef, params, forEach }) => {
      const workflow = lookup(workflowRef);
      const prefix = workflowRef.namespace === undefined ? '' : `${workflowRef.namespace}/`;
      return {
        ...(workflow === undefined
          ? { phase: 'Invalid' }
          : workflow.status?.phase === 'Invalid'
            ? { phase: 'Invalid' }
            : {}),
        label: `${prefix}${workflowRef.name}`,
        note: joinNotes([
          workflow === undefined ? 'workflow not found' : '',
          workflow?.status?.phase === 'Invalid' ? readyMessage(workflow) : '',
          forEach === undefined
            ? ''
            : `for each ${forEach.param} in ${forEach.items?.join(', ') ?? `parameter ${forEach.itemsFrom}`}`,
          parametersText(params) ?? '',
        ]),
        children: (workflow?.spec.actions ?? []).map(actionNode),
      };
    }),
  }));
}

/** Renders the details of a workflow: its state, parameters and actions. */
export function describeWorkflow(workflow: DRWorkflow, options: DescribeOptions): string[] {
  const { style, width } = options;
  const { metadata, spec, status = {} } = workflow;
  const phase = status.phase ?? 'Unknown';
  const lines = fieldLines(
    [
      ['Workflow', `${style.bold(metadata.name)} in namespace ${metadata.namespace}`],
      ['Phase', `${style.sign(phase)} ${style.phase(phase)}`],
      ['Failure policy', spec.failurePolicy ?? 'FailFast'],
      ['Could run in parallel', describeWaves(spec.actions)],
    ],
    style,
  );
  if (phase === 'Invalid') lines.push('', style.bad(oneLine(readyMessage(workflow))));
  const parameters = spec.parameters ?? [];
  if (parameters.length > 0) {
    const rows = parameters.map((parameter) => [
      parameter.name,
      parameter.type ?? 'string',
      parameter.required === true ? 'required' : '',
      oneLine(String(parameter.value ?? parameter.default ?? '')),
      oneLine(parameter.description ?? ''),
    ]);
    const head = ['PARAMETER', 'TYPE', '', 'DEFAULT', 'DESCRIPTION'];
    lines.push('', ...renderTextTable(head, rows));
  }
  const layout = { style, wrapNotes: true, ...(width !== undefined && { width }) };
  return [...lines, '', style.dim('Actions:'), ...renderTree(spec.actions.map(actionNode), layout)];
}

function actionNode(action: Action): TreeNode {
  const operation = operationOf(action);
  return {
    label: action.name,
    kind: operation === undefined ? action.type : `${action.type} ${operation}`,
    note: joinNotes([
      summaryOf(action),
      action.target === undefined ? '' : `on the cluster of Secret ${action.target.kubeconfigSecretRef.name}`,
      action.dependsOn?.length ? `after ${action.dependsOn.join(', ')}` : '',
      action.when === undefined ? '' : `when ${action.when}`,
      action.outputs === undefined ? '' : `outputs ${Object.keys(action.outputs).join(', ')}`,
      action.rollback === undefined ? '' : 'custom rollback',
    ]),
    children: [],
  };
}

function summaryOf(action: Action): string {
  const block = blockOf(action);
  return block === undefined ? '' : (findDescriptor(action.type)?.summary?.(block) ?? '');
}

function readyMessage(object: DRWorkflow): string {
  const ready = object.status?.conditions?.find(({ type }) => type === 'Ready');
  return ready === undefined ? 'Invalid' : `${ready.reason}: ${ready.message}`;
}

function parametersText(parameters: readonly Parameter[] | undefined): string | undefined {
  if (parameters === undefined || parameters.length === 0) return undefined;
  return parameters
    .map(({ name, value, default: fallback }) => `${name}=${oneLine(String(value ?? fallback ?? ''))}`)
    .join(' ');
}

const joinNotes = (parts: readonly string[]): string => parts.filter((part) => part !== '').join('; ');
