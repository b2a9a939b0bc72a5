/**
 * Determines where a workflow starts: at the initial status, or at the position recorded in the object's status (F2.6).
 */
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import type { ReadContext } from '../../api/task-flow/context.js';
import { initialStatusOf } from '../../api/task-flow/definition.js';
import type { Definition } from '../../api/task-flow/definition.js';
import { ARCHIVED } from '../../workflows/task-flow/contract.js';
import type { FlowOutcome } from '../../workflows/task-flow/contract.js';
import { requireBoundedSize, truncateFlowMessage } from './errors.js';
import { buildFlowOutline } from './outline.js';
import type { FlowTiming } from './outline.js';

/** Builds the outcome for a status field whose value the definition does not know. */
export const unknownValueOutcome = (
  status: string,
  path: string,
  value: string | undefined,
  known: readonly string[],
): FlowOutcome => ({
  kind: 'unknown',
  status,
  message: truncateFlowMessage(
    `${path} is "${value ?? ''}"; reset the status with a rescue. Known values: ${known.join(', ')}`,
  ),
});

/** Builds the reply to `open`, a workflow's first request. */
export function resolveStartingPoint(
  definition: Definition,
  { object, spec }: ReadContext,
  timing: FlowTiming,
): FlowOutcome {
  const { kind, run } = definition;
  const { status = '', operationContext: context, conditions = [] } = object.status ?? {};
  const opened = {
    kind: 'opened' as const,
    status,
    takenUp: status !== '',
    quietMs: (parseEpochAnnotation(object.metadata)?.epoch ?? 1) > 1 ? timing.quietMs : 0,
    spec: run && requireBoundedSize('the spec of a run', spec),
  };
  if (status === '') return { ...opened, status: initialStatusOf(definition, spec) };
  if (status !== ARCHIVED && !kind.statuses.includes(status))
    return unknownValueOutcome(status, 'status.status', status, kind.statuses);
  const flows = definition.flows.filter(({ on }) => on === status);
  if (context === undefined || flows.length === 0) return opened;
  const flow = flows.find(({ name }) => name === context.name);
  if (flow === undefined) {
    // The context is stale and belongs to an earlier status, for example when the object was deleted in the middle of a
    // flow.
    if (definition.flows.some(({ name }) => name === context.name)) return opened;
    return unknownValueOutcome(
      status,
      'status.operationContext.name',
      context.name,
      flows.map(({ name }) => name),
    );
  }
  const { task = '', taskStatus, idx = 0, failureRule } = context;
  const names = flow.tasks.map(({ name }) => name);
  const at = task === '' ? 0 : names[idx - 1] === task ? idx - 1 : names.indexOf(task);
  if (at < 0) return unknownValueOutcome(status, 'status.operationContext.task', task, names);
  // This version of the operator may have tasks before the current one that the previous version did not have there.
  const passed = context.tasks?.slice(0, Math.max(0, idx - 1)) ?? names;
  const missed = names.slice(0, at).findIndex((name) => !passed.includes(name));
  const index = missed >= 0 ? missed : at + Number(task !== '' && taskStatus === 'successful');
  const hasFailed = taskStatus === 'failed';
  const heldFor =
    conditions.find(({ reason }) => reason === 'AwaitingRescue')?.message ??
    (hasFailed && flow.onFailure?.strategy === 'Pause'
      ? `task "${task}" failed; retry it, skip it or reset the status`
      : undefined);
  return {
    ...opened,
    resume: {
      flow: buildFlowOutline(definition, flow, timing),
      index,
      retryCount: failureRule?.retryCount ?? 0,
      hasFailed,
      heldFor,
    },
  };
}
