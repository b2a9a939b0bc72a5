/** Calls the definition function that a request names, and validates its result. */
import { canonicalJson, isObject } from '../../api/core/json.js';
import type { Attempt, Look, Step } from '../../api/task-flow/context.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { AnyTask, Flow } from '../../api/task-flow/flow.js';
import { failed, TaskError } from '../../api/task-flow/outcomes.js';
import type { GoTo, Pending } from '../../api/task-flow/outcomes.js';
import type { FlowCall, FlowReply, Place, WorkerRequest } from '../../workflows/task-flow/contract.js';
import { decide, knownStatus, observeForStatus } from './decide.js';
import { bounded, clip } from './errors.js';
import type { Timing } from './outline.js';
import { takeUp } from './take-up.js';

const MAX_ITEMS = 200;

export interface Performance {
  definition: Definition;
  look: Look;
  timing: Timing;
  withEffects: (step: Step, place: Place) => Attempt;
}

/** Executes one request. Rejects with whatever the author's function throws. */
export async function perform(
  call: FlowCall<WorkerRequest>,
  { definition, look, timing, withEffects }: Performance,
): Promise<FlowReply> {
  const { request, notes, interrupted = false } = call;
  const { plan, item = '' }: Partial<Place> = 'place' in request ? request.place : {};
  const step: Step = { ...look, plan, item, notes, interrupted };
  switch (request.op) {
    case 'open':
      return takeUp(definition, look, timing);
    case 'decide':
      return decide(definition, look, timing);
    case 'observe':
      return { kind: 'done', shown: await observeForStatus(definition, look) };
    case 'plan': {
      const drawn = await flowNamed(definition, request.flow).plan?.(look, request.previous);
      return {
        kind: 'planned',
        plan: bounded('the plan', drawn),
        generation: look.object.metadata.generation ?? 1,
      };
    }
    case 'onCut': {
      const status = (await flowNamed(definition, request.flow).onCut?.(step)) ?? 'finish';
      if (status === 'finish') return { kind: 'done' };
      return {
        kind: 'goTo',
        status: knownStatus(definition, 'onCut', status),
        why: { reason: 'Cancelled', message: `flow "${request.flow}" was cancelled` },
      };
    }
    case 'items':
      return {
        kind: 'items',
        items: checkedItems(await taskAt(definition, request.place, 'each').items(step)),
      };
    case 'until': {
      const result = await taskAt(definition, request.place, 'wait').until(step);
      if (result === false)
        return {
          kind: 'pending',
          reason: 'Waiting',
          message: `the condition of "${request.place.task}" is not met yet`,
        };
      return result === true ? { kind: 'done' } : replyOf(definition, result, notes);
    }
    case 'run': {
      const result = await taskAt(definition, request.place, 'task').run(withEffects(step, request.place));
      return result === undefined ? { kind: 'done' } : replyOf(definition, result, notes);
    }
    case 'settle':
      await taskAt(definition, request.place, 'task').settle?.(withEffects(step, request.place));
      return { kind: 'done' };
  }
}

/** If this version of the operator lacks a flow or task, the workflow waits. It never skips it (F1.3). */
const missing = (what: string): TaskError =>
  new TaskError(
    'stalled',
    'TaskUnknown',
    `this version of the operator has no ${what}; run a version that has it, or use a rescue to skip or reset`,
  );

function flowNamed({ flows }: Definition, name: string): Flow {
  const flow = flows.find((one) => one.name === name);
  if (flow === undefined) throw missing(`flow "${name}"`);
  return flow;
}

function taskAt<Sort extends AnyTask['sort']>(
  { tasks }: Definition,
  place: Place,
  sort: Sort,
): Extract<AnyTask, { sort: Sort }> {
  const task = tasks.get(place.task);
  if (task?.sort !== sort) throw missing(`${sort} "${place.task}"`);
  return task as Extract<AnyTask, { sort: Sort }>;
}

function checkedItems(items: readonly string[]): string[] {
  const distinct = [...new Set(items)];
  if (
    !Array.isArray(items) ||
    distinct.length < items.length ||
    distinct.some((item) => typeof item !== 'string')
  )
    throw failed('InvalidResult', 'items must return a list of distinct strings');
  if (items.length > MAX_ITEMS)
    throw failed('TooLarge', `there are ${items.length} items; at most ${MAX_ITEMS} are allowed`);
  return bounded('the list of items', distinct);
}

function replyOf(definition: Definition, result: Pending | GoTo, before: unknown): FlowReply {
  // The message omits the value, which could be anything that the task has read.
  if (!isObject(result) || !['pending', 'goTo'].includes(result.kind))
    throw failed(
      'InvalidResult',
      `the task returned a value of type ${typeof result}; run must return nothing and until a boolean, or either may return pending() or goTo()`,
    );
  const why = { reason: result.reason, message: clip(result.message) };
  const notes = bounded('the notes', result.notes);
  if (result.kind === 'goTo')
    return { kind: 'goTo', status: knownStatus(definition, 'the task', result.status), why, notes };
  return {
    kind: 'pending',
    ...why,
    notes,
    atOnce: notes !== undefined && canonicalJson(notes) !== canonicalJson(before),
  };
}
