/** Calls the definition function that a request names, and validates its result. */
import { canonicalJson, isObject } from '../../api/core/json.js';
import type { Attempt, ReadContext, Step } from '../../api/task-flow/context.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { AnyTask, Flow } from '../../api/task-flow/flow.js';
import { failed, TaskError } from '../../api/task-flow/outcomes.js';
import type { GoTo, Pending } from '../../api/task-flow/outcomes.js';
import type { FlowCall, FlowReply, FlowPosition, WorkerRequest } from '../../workflows/task-flow/contract.js';
import { decideNextStep, requireKnownStatus, observeForStatus } from './decide.js';
import { requireBoundedSize, truncateFlowMessage } from './errors.js';
import type { FlowTiming } from './outline.js';
import { resolveStartingPoint } from './starting-point.js';
import { findSupersededReply } from './superseded.js';

const MAX_ITEMS = 200;

export interface WorkerRequestContext {
  definition: Definition;
  context: ReadContext;
  timing: FlowTiming;
  withEffects: (step: Step, place: FlowPosition) => Attempt;
}

/** Executes one request. Rejects with whatever the author's function throws. */
export async function executeWorkerRequest(
  call: FlowCall<WorkerRequest>,
  { definition, context, timing, withEffects }: WorkerRequestContext,
): Promise<FlowReply> {
  const { request, notes, interrupted = false } = call;
  const { plan, item = '' }: Partial<FlowPosition> = 'place' in request ? request.place : {};
  const step: Step = { ...context, plan, item, notes, interrupted };
  const superseded = findSupersededReply(definition, step, request);
  if (superseded !== undefined) return superseded;
  switch (request.op) {
    case 'open':
      return resolveStartingPoint(definition, context, timing);
    case 'decide':
      return decideNextStep(definition, context, timing, call.statusGeneration);
    case 'observe':
      return { kind: 'done', shown: await observeForStatus(definition, context) };
    case 'plan': {
      const computed = await requireFlow(definition, request.flow).plan?.(context, request.previous);
      return {
        kind: 'planned',
        plan: requireBoundedSize('the plan', computed),
        generation: context.object.metadata.generation ?? 1,
      };
    }
    case 'onCut': {
      const status = (await requireFlow(definition, request.flow).onCut?.(step)) ?? 'finish';
      if (status === 'finish') return { kind: 'done' };
      return {
        kind: 'goTo',
        status: requireKnownStatus(definition, 'onCut', status),
        why: { reason: 'Cancelled', message: `flow "${request.flow}" was cancelled` },
      };
    }
    case 'items':
      return {
        kind: 'items',
        items: validateItems(await requireTask(definition, request.place, 'each').items(step)),
      };
    case 'until': {
      const result = await requireTask(definition, request.place, 'wait').until(step);
      if (result === false)
        return {
          kind: 'pending',
          reason: 'Waiting',
          message: `the condition of "${request.place.task}" is not met yet`,
        };
      return result === true ? { kind: 'done' } : resultToReply(definition, result, notes);
    }
    case 'run': {
      const result = await requireTask(definition, request.place, 'task').run(
        withEffects(step, request.place),
      );
      return result === undefined ? { kind: 'done' } : resultToReply(definition, result, notes);
    }
    case 'settle':
      await requireTask(definition, request.place, 'task').settle?.(withEffects(step, request.place));
      return { kind: 'done' };
  }
}

/** If this version of the operator lacks a flow or task, the workflow waits. It never skips it (F1.3). */
const taskUnknownError = (what: string): TaskError =>
  new TaskError(
    'stalled',
    'TaskUnknown',
    `this version of the operator has no ${what}; run a version that has it, or use a rescue to skip or reset`,
  );

function requireFlow({ flows }: Definition, name: string): Flow {
  const flow = flows.find((one) => one.name === name);
  if (flow === undefined) throw taskUnknownError(`flow "${name}"`);
  return flow;
}

function requireTask<Sort extends AnyTask['sort']>(
  { tasks }: Definition,
  place: FlowPosition,
  sort: Sort,
): Extract<AnyTask, { sort: Sort }> {
  const task = tasks.get(place.task);
  if (task?.sort !== sort) throw taskUnknownError(`${sort} "${place.task}"`);
  return task as Extract<AnyTask, { sort: Sort }>;
}

function validateItems(items: readonly string[]): string[] {
  const distinct = [...new Set(items)];
  if (
    !Array.isArray(items) ||
    distinct.length < items.length ||
    distinct.some((item) => typeof item !== 'string')
  )
    throw failed('InvalidResult', 'items must return a list of distinct strings');
  if (items.length > MAX_ITEMS)
    throw failed('TooLarge', `there are ${items.length} items; at most ${MAX_ITEMS} are allowed`);
  return requireBoundedSize('the list of items', distinct);
}

function resultToReply(definition: Definition, result: Pending | GoTo, before: unknown): FlowReply {
  // The message omits the value, which could be anything that the task has read.
  if (!isObject(result) || !['pending', 'goTo'].includes(result.kind))
    throw failed(
      'InvalidResult',
      `the task returned a value of type ${typeof result}; run must return nothing and until a boolean, or either may return pending() or goTo()`,
    );
  const why = { reason: result.reason, message: truncateFlowMessage(result.message) };
  const notes = requireBoundedSize('the notes', result.notes);
  if (result.kind === 'goTo')
    return { kind: 'goTo', status: requireKnownStatus(definition, 'the task', result.status), why, notes };
  return {
    kind: 'pending',
    ...why,
    notes,
    atOnce: notes !== undefined && canonicalJson(notes) !== canonicalJson(before),
  };
}
