/** A plan as a runbook: every stage and action in plain words (O10.15). This file loads the action schemas. */
import { formatDuration } from '../../core/duration.js';
import type { ViewStep } from '../../core/view/model.js';
import { toFacts, toLinks } from '../../core/view/model.js';
import { findViewedCondition, joinParts } from '../../core/view/parts.js';
import { operationOf } from '../actions/action-defaults.js';
import { isRollbackHook } from '../order/hooks.js';
import { resolveListOrder } from '../order/list-order.js';
import type { WorkflowReference } from '../schema/plan.js';
import type { ActionFinding } from '../schema/preflight.js';
import type { Action, DRPlan, DRPlanExecution, DRPlanStatus, DRWorkflow, Stage } from '../types.js';
import { describeAction, describeActionTarget, describeUndo, listActionDefinitions } from './action-words.js';
import { describeParameter } from './parameters.js';
import { hideSecretText, showValue } from './secret-text.js';
import { listPlanSteps } from './steps.js';
import { fillParameters } from './fill-parameters.js';

/** Returns the workflow, why it could not be read, or undefined if it does not exist. */
export type WorkflowLookup = (reference: WorkflowReference['workflowRef']) => DRWorkflow | string | undefined;

/** The executions that a plan's view depends on: the newest of its history, and the newest runs with durations. */
export function listRecentRunNames({
  executionHistory = [],
  drillHistory = [],
}: DRPlanStatus = {}): string[] {
  const runs = [...executionHistory, ...drillHistory]
    .filter(
      ({ operationType, completionTime }) => operationType === 'Execute' && completionTime !== undefined,
    )
    .sort((a, b) => Date.parse(b.completionTime ?? '') - Date.parse(a.completionTime ?? ''));
  const success = executionHistory.find(
    (one) => one.operationType === 'Execute' && one.phase === 'Succeeded',
  );
  return [...new Set([runs[0], success, executionHistory[0]].flatMap((one) => one?.name ?? []))];
}

/** What is known about an action besides its definition. */
interface Evidence {
  findings: ActionFinding[];
  duration?: string | undefined;
}

/** @param recentRuns in the order of {@link listRecentRunNames} */
export function buildRunbook(
  plan: DRPlan,
  lookup: WorkflowLookup,
  recentRuns: readonly DRPlanExecution[] = [],
): ViewStep[] {
  const durations = new Map(recentRuns.toReversed().flatMap((run) => [...readDurations(run)]));
  const { phase, readiness } = plan.status ?? {};
  // The checks of an executed plan date from before its run.
  const findings = phase === 'Executed' ? [] : (readiness?.findings ?? []);
  return listPlanSteps(plan.spec).flatMap((step) => {
    const [index = 0, use = -1] = step.id.split('/').map(Number);
    const stage = plan.spec.stages[index]!;
    const reference = stage.workflows[use];
    if (reference === undefined) return describeStage(step, stage);
    // The copies of a forEach shift the positions of later workflows.
    const prefix = stage.workflows.some(({ forEach }) => forEach) ? `${index}/` : `${step.id}/`;
    const found = lookup(reference.workflowRef);
    const filled =
      typeof found === 'object'
        ? { ...found, spec: { ...found.spec, actions: fillParameters(found.spec, plan.spec, reference) } }
        : found;
    return listWorkflow(step, reference, filled, ({ name }) => ({
      findings: findings.filter(({ at, action }) => action === name && at.startsWith(prefix)),
      duration: durations.get(toKey(stage.name, reference.workflowRef.name, name)),
    })).map((one) => (stage.finally === true ? withoutUndo(one) : one));
  });
}

/** Positions differ between runs, so actions are matched by their names. */
const toKey = (...names: string[]): string => JSON.stringify(names);

/** Of several uses of an action, the longest counts. */
function readDurations({ metadata, spec, status }: DRPlanExecution): Map<string, string> {
  const longest = new Map<string, number>();
  for (const stage of spec.operationType === 'Execute' ? (status?.stageStatuses ?? []) : [])
    for (const { workflowRef, actionStatuses = [] } of stage.workflowExecutions ?? [])
      for (const { name, phase, startTime = '', completionTime = '' } of actionStatuses) {
        const key = toKey(stage.name, workflowRef.name, name);
        const ms = Date.parse(completionTime) - Date.parse(startTime);
        if (phase === 'Succeeded' && ms >= (longest.get(key) ?? 0)) longest.set(key, ms);
      }
  const source = `${spec.runMode === 'Drill' ? 'drill ' : ''}${metadata.name}`;
  return new Map([...longest].map(([key, ms]) => [key, `${formatDuration(ms)} in ${source}`]));
}

const withoutUndo = (step: ViewStep): ViewStep => ({
  ...step,
  facts: step.facts?.map((fact) =>
    fact.label === 'Undo' ? { ...fact, value: 'None: a revert leaves out a finally stage' } : fact,
  ),
});

const describeStage = (step: ViewStep, stage: Stage): ViewStep => ({
  ...step,
  type:
    joinParts(', ', stage.finally === true && 'finally', stage.parallel === true && 'parallel') || undefined,
  facts: toFacts({
    After: stage.dependsOn?.join(', '),
    Condition: stage.when && hideSecretText(stage.when),
    'Failure policy': stage.failurePolicy,
  }),
});

function listWorkflow(
  step: ViewStep,
  { workflowRef, params = [], forEach }: WorkflowReference,
  found: ReturnType<WorkflowLookup>,
  evidenceOf: (action: Action) => Evidence,
): ViewStep[] {
  const workflow = typeof found === 'object' ? found : undefined;
  const ready = findViewedCondition(workflow?.status, 'Ready');
  const invalid =
    workflow?.status?.phase === 'Invalid'
      ? joinParts(': ', ready?.reason ?? 'Invalid', ready?.message)
      : undefined;
  const problem =
    typeof found === 'string'
      ? ({ phase: 'Unknown', tone: 'warning', message: `its actions could not be read: ${found}` } as const)
      : (found === undefined || invalid !== undefined) &&
        ({ phase: 'Invalid', tone: 'failure', message: invalid ?? 'workflow not found' } as const);
  const facts = toFacts({
    'For each':
      forEach &&
      `${forEach.param} in ${forEach.items?.map((item) => showValue(forEach.param, item)).join(', ') ?? `parameter ${forEach.itemsFrom}`}`,
    Parameters: params.map((one) => `${one.name}=${describeParameter(one)}`).join(' '),
  });
  const name = joinParts('/', workflowRef.namespace, workflowRef.name);
  return [
    { ...step, name, message: undefined, ...problem, facts },
    ...listActionSteps(workflow?.spec.actions ?? [], step.id, evidenceOf),
  ];
}

export const listActionSteps = (
  actions: readonly Action[],
  parent?: string,
  evidenceOf: (action: Action) => Evidence = () => ({ findings: [] }),
): ViewStep[] => {
  const listOrder = resolveListOrder(actions);
  return actions.map((action, index) => {
    const { findings, duration } = evidenceOf(action);
    return {
      id: joinParts('/', parent, String(index)),
      parent,
      level: 'action',
      name: action.name,
      type: joinParts(' ', action.type, operationOf(action)),
      phase: '',
      tone:
        findings.length === 0
          ? 'idle'
          : findings.some(({ level }) => level === 'Problem')
            ? 'failure'
            : 'warning',
      retries: 0,
      dependsOn: [],
      message: describeAction(action),
      facts: [
        ...toFacts({
          Target: describeActionTarget(action),
          Condition: joinParts(
            '; ',
            action.hookType && `${action.hookType} hook`,
            action.when && hideSecretText(action.when),
          ),
          After: [...new Set([...(action.dependsOn ?? []), ...(listOrder?.[index] ?? [])])].join(', '),
          'In an emergency': describeEmergency(action),
          Outputs: Object.keys({ ...action.outputs, ...action.secretOutputs }).join(', '),
          Undo: isRollbackHook(action) ? undefined : describeUndo(action),
          'Accepted risks': action.accept?.join(', '),
          'Last duration': duration,
        }),
        ...findings.map(({ level, message }) => ({
          label: level === 'Problem' ? 'Would fail' : 'Warning',
          value: message,
        })),
      ],
      links: action.plan && toLinks('Nested plan', 'DRPlan', action.plan.name),
      listings: listActionDefinitions(action),
    };
  });
};

const describeEmergency = ({ emergency = {} }: Action): string =>
  joinParts(
    ', ',
    emergency.timeout && `timeout ${emergency.timeout}`,
    emergency.retryLimit !== undefined && `retry limit ${emergency.retryLimit}`,
    emergency.tolerateFailure === true && 'a failure is tolerated',
  );
