/**
 * The view models of objects with flows and of rescues (O10.7). These pure functions load no schema. An installed CRD may
 * prune the conditions, the times and the message (F5.2), so nothing here depends on them.
 */
import { readConditions, toConditionTables } from '../core/view/conditions.js';
import { toFacts, toLinks } from '../core/view/model.js';
import type { Tone, ViewModel, ViewProblem, ViewWait } from '../core/view/model.js';
import { findViewedCondition } from '../core/view/parts.js';
import { getFlowAnnotation, getLockHolder } from './annotations.js';
import { EDIT_IGNORED, HOLDS } from './holds.js';
import type { FlowObject } from './kind.js';
import type { RescueObject } from './rescue.js';
import type { FlowStatus } from './status.js';
import { isRescueKind, listRescueOperations, type DiscoveredFlowKind } from './view-operations.js';
import { currentTaskIndexOf, listFlowSteps } from './view-steps.js';

export { isRescueKind, type DiscoveredFlowKind } from './view-operations.js';

export interface FlowViewOptions {
  /** The kinds of the API groups with flows. Without an object's own kind and its group's rescue kind, it has no operations. */
  flowKinds?: readonly DiscoveredFlowKind[] | undefined;
}

type Typed<T> = T & { apiVersion: string; kind: string };

const groupOf = ({ apiVersion }: { apiVersion: string }): string => apiVersion.split('/')[0] ?? '';

export function buildFlowView(
  object: Typed<FlowObject>,
  { flowKinds = [] }: FlowViewOptions = {},
): ViewModel {
  const { status = {} } = object;
  const { operationContext: context } = status;
  const group = groupOf(object);
  const own = flowKinds.find((one) => one.group === group && one.kind === object.kind);
  const rescue = flowKinds.find((one) => one.group === group && isRescueKind(one));
  const hold = findHold(status);
  const waits = [...(hold === undefined ? [] : [hold]), ...listPauses(object)];
  const problems = listFlowProblems(status, waits);
  const summary = findViewedCondition(status, 'Succeeded') ?? findViewedCondition(status, 'Ready');
  const holder = getLockHolder({ group }, object);
  const { retryCount = 0, maxRetry } = context?.failureRule ?? {};
  return {
    phase: status.status || 'Pending',
    tone: waits.length > 0 ? 'waiting' : (problems[0]?.tone ?? toneOfProgress(status)),
    reason: summary?.reason,
    message: context?.message ?? summary?.message,
    steps: listFlowSteps(context),
    waits,
    problems: [...problems, ...listIgnoredEdits(status)],
    operations:
      own === undefined || rescue === undefined ? [] : listRescueOperations(object, { own, rescue }, hold),
    audit: [],
    facts: toFacts({
      Flow: context?.name,
      'Target status': context?.targetStatus,
      Retries:
        retryCount === 0 ? undefined : `${retryCount}${maxRetry === undefined ? '' : ` of ${maxRetry}`}`,
      'Task deadline': context?.deadline,
      'Deletion protection':
        getFlowAnnotation({ group }, object, 'ignore-deletion') === 'true' ? 'on' : undefined,
    }),
    links: holder === undefined ? [] : toLinks('Locked by', holder.kind, holder.name),
    tables: toConditionTables(readConditions(status)),
  };
}

function toneOfProgress(status: FlowStatus): Tone {
  const isTrue = (type: string): boolean => findViewedCondition(status, type)?.status === 'True';
  if (isTrue('Succeeded') || isTrue('Ready')) return 'success';
  if (status.status === 'Failed') return 'failure';
  return status.operationContext !== undefined || isTrue('Progressing') ? 'running' : 'idle';
}

const currentStepOf = ({ operationContext: context }: FlowStatus): string | undefined =>
  context?.tasks === undefined ? undefined : String(currentTaskIndexOf(context));

/** The `kind` of the wait is the reason of the Progressing condition. */
export function findHold(status: FlowStatus): ViewWait | undefined {
  if (findViewedCondition(status, 'Finished')?.status === 'True') return undefined;
  const step = currentStepOf(status);
  const { task = '', taskStatus, failureRule } = status.operationContext ?? {};
  const subjects = task === '' ? [] : [task];
  const progressing = findViewedCondition(status, 'Progressing');
  if (progressing !== undefined) {
    const { reason, message, lastTransitionTime: since } = progressing;
    return progressing.status === 'False' && HOLDS.has(reason)
      ? { kind: reason, step, message, since, subjects, requests: HOLDS.get(reason) }
      : undefined;
  }
  if (taskStatus !== 'failed' || failureRule?.failureStrategy !== 'Pause') return undefined;
  return {
    kind: 'AwaitingRescue',
    step,
    message: `task "${task}" failed; retry it, skip it or reset the status`,
    subjects,
    requests: HOLDS.get('AwaitingRescue'),
  };
}

function listPauses(object: Typed<FlowObject>): ViewWait[] {
  const { kind, metadata, status } = object;
  if (getFlowAnnotation({ group: groupOf(object) }, object, 'pause-reconciling') !== 'true') return [];
  const command = `drover flow resume ${kind.toLowerCase()}/${metadata.name} -n ${metadata.namespace ?? ''}`;
  const since = findViewedCondition(status, 'Paused')?.lastTransitionTime;
  return [
    {
      kind: 'Pause',
      message: `a user has paused the object, so no task starts until "${command}"`,
      since,
      requests: ['resume'],
    },
  ];
}

const listIgnoredEdits = ({ edits }: FlowStatus): ViewProblem[] =>
  (edits?.ignored ?? []).map((message) => ({
    subject: 'An edit has no effect',
    tone: 'warning',
    reason: EDIT_IGNORED,
    message,
  }));

function listFlowProblems(status: FlowStatus, waits: readonly ViewWait[]): ViewProblem[] {
  const [ready, progressing, succeeded, blocked] = [
    'Ready',
    'Progressing',
    'Succeeded',
    'DeletionBlocked',
  ].map((type) => findViewedCondition(status, type));
  const from = (
    subject: string,
    tone: ViewProblem['tone'],
    condition: NonNullable<typeof ready>,
  ): ViewProblem[] => [
    {
      subject,
      step: currentStepOf(status),
      tone,
      reason: condition.reason,
      message: condition.message,
      since: condition.lastTransitionTime,
    },
  ];
  if (succeeded?.status === 'False') return from('The run failed', 'failure', succeeded);
  if (succeeded !== undefined) return [];
  if (ready?.reason === 'Failed') return from('The object has failed', 'failure', ready);
  if (blocked?.status === 'True') return from('The deletion is blocked', 'failure', blocked);
  if (waits.length > 0 || ready === undefined || ready.status === 'True') return [];
  // An idle object is not progressing either, so its reason is that of Ready.
  if (progressing?.status !== 'False') return [];
  return status.operationContext === undefined
    ? from('The object is not ready', 'warning', ready)
    : from('The flow is not progressing', 'warning', progressing);
}

/** Builds the view of a rescue, whose status is the result of the request (F6.7). */
export function buildRescueView(rescue: Typed<RescueObject>): ViewModel {
  const { spec, status } = rescue;
  const phase = status?.status ?? 'Pending';
  const message = status?.message;
  return {
    phase,
    tone: phase === 'Successful' ? 'success' : phase === 'Failed' ? 'failure' : 'running',
    message,
    steps: [],
    waits: [],
    problems:
      phase === 'Failed'
        ? [{ subject: 'The rescue was rejected', tone: 'failure', message: message ?? '' }]
        : [],
    operations: [],
    audit: [],
    facts: toFacts({
      Type: spec.type,
      'Target status': spec.targetStatus,
      'Requested by': getFlowAnnotation({ group: groupOf(rescue) }, rescue, 'requested-by'),
    }),
    links: toLinks('Target', spec.targetKind, spec.targetResName),
  };
}
