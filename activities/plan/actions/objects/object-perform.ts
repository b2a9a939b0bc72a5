import type { ObjectReference } from '../../../../api/core/schema.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey } from '../../../../kube/object.js';
import type { CaptureOutcome } from '../../../../workflows/plan/contract/tasks.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { isSameKey, keyFromReference, withoutServerFields } from '../../objects/objects.js';
import type { AfterDocument, PriorState } from '../../objects/prior.js';
import { describeForcedPods, forwardOwner, isUnsealedRun, refusalResult } from './object-action.js';
import type { OutputsBuilder } from './object-action.js';
import { readPriorDocuments } from './object-capture.js';
import type { ObjectEffect } from './object-effect.js';
import { objectErrorToResult } from './object-errors.js';
import { recordPriorState } from './prior-record.js';
import { nameBatch, runInBatches } from './batches.js';

/** The tasks executed so far, and how execution ended. */
export interface PerformedTasks {
  effects: Extract<ObjectEffect, { kind: 'done' }>[];
  outputs: ActionOutputs;
  /** Notes for the user, joined. Undefined if there are none. */
  notes: string | undefined;
  /** Set if execution stopped before all tasks were done. */
  stopped?: AttemptResult;
  /** The prior state, if it was captured. */
  state: PriorState | undefined;
}

type Done = Extract<ObjectEffect, { kind: 'done' }>;

/** Executes tasks in order, or concurrently where that cannot matter, and stops at the first failure. */
export async function performObjectTasks(
  tasks: ObjectTask[],
  attempt: Attempt,
  options: {
    outputsOf: OutputsBuilder;
    perform: (task: ObjectTask, attempt: Attempt) => Promise<ObjectEffect>;
    /** The other tasks are still tried, and the first failure is reported. */
    goesOnAfterFailure?: boolean;
  },
): Promise<PerformedTasks> {
  const ref = attempt.task.direction === 'forward' ? attempt.task.prior : undefined;
  const effects: Done[] = [];
  let state: PriorState | undefined;
  const performed = (stopped?: AttemptResult): PerformedTasks => {
    const created = effects.filter((effect) => effect.created).map((effect) => effect.reference);
    const notes = effects.flatMap((effect) => effect.note ?? []);
    const references = effects
      .filter(({ untouched }) => untouched !== true)
      .map((effect) => effect.reference);
    return {
      effects,
      outputs: {
        ...options.outputsOf(references, created),
        ...(ref !== undefined && { priorRef: ref }),
        ...describeForcedPods(tasks, references),
      },
      notes: notes.length === 0 ? undefined : notes.join('; '),
      state,
      ...(stopped !== undefined && { stopped }),
    };
  };

  if (ref !== undefined) {
    const found = await attempt.priors.find(forwardOwner(attempt), ref, { byDigest: isUnsealedRun(attempt) });
    if (!found.ok) return performed(refusalResult(found));
    state = found.state;
  }
  const perform = performOne(attempt, options.perform, tasks.length > 1);
  const isFinal = (result: Done | Stopped): boolean =>
    result.kind === 'stopped' && (options.goesOnAfterFailure !== true || attempt.signal.aborted);
  const failures: Stopped['stopped'][] = [];
  const batches = runInBatches(tasks, {
    batchOf: (task) => nameBatch(task, task.selected !== undefined),
    run: (task) =>
      perform({ ...task, prior: state?.documents.find(({ key }) => isSameKey(key, keyOf(task.object))) }),
    endsBatch: isFinal,
  });
  for await (const results of batches) {
    for (const result of results)
      if (result.kind === 'done') effects.push(result);
      else failures.push(result.stopped);
    if (results.some(isFinal)) break;
  }
  await recordAfterState(attempt, state, effects);
  const [first] = failures;
  if (first === undefined) return performed();
  const had = new Set(failures.map(({ effect }) => effect));
  if (effects.some(({ untouched }) => untouched !== true)) had.add('Done');
  const effect = (['Done', 'Unknown'] as const).find((one) => had.has(one)) ?? first.effect ?? 'None';
  return performed(withPartialProgress({ ...first, effect }, effects, performed().outputs, tasks.length));
}

interface Stopped {
  kind: 'stopped';
  stopped: Extract<AttemptResult, { kind: 'retry' | 'failed' | 'interrupted' }>;
}

/** Returns a function that executes one task. The effect of a failure is that of its own task. */
function performOne(
  attempt: Attempt,
  perform: (task: ObjectTask, attempt: Attempt) => Promise<ObjectEffect>,
  isOneOfMany: boolean,
): (task: ObjectTask) => Promise<Done | Stopped> {
  let { deadline } = attempt;
  return async (task) => {
    let began = false;
    const beforeEffect = (): void => {
      attempt.beforeEffect();
      began = true;
    };
    let effect: ObjectEffect;
    try {
      attempt.signal.throwIfAborted();
      effect = await perform(task, { ...attempt, deadline, beforeEffect });
    } catch (error) {
      return {
        kind: 'stopped',
        stopped: objectErrorToResult(error, task, attempt, began ? 'Unknown' : 'None'),
      };
    }
    if (effect.kind !== 'done')
      return {
        kind: 'stopped',
        stopped: effect.kind === 'failed' ? effect : { ...effect, round: 'Unclear' },
      };
    if (isOneOfMany) deadline = attempt.renewLimit?.() ?? deadline;
    return effect;
  };
}

/** Records the objects' state after the writes. An undo compares against it. */
async function recordAfterState(
  attempt: Attempt,
  state: PriorState | undefined,
  effects: readonly Done[],
): Promise<void> {
  const { prior } = attempt.task;
  if (state === undefined || prior === undefined) return;
  const after = effects.map(({ reference, stored, exact, part, untouched }): AfterDocument => ({
    key: keyFromReference(reference) ?? unreachable(reference),
    object: stored === null ? null : withoutServerFields(stored),
    ...(exact === true && { exact }),
    ...(part !== undefined && { part }),
    ...(untouched === true && { untouched }),
  }));
  if (after.length > 0) await attempt.priors.addAfter(forwardOwner(attempt), prior, after);
}

/** Records the objects, or their absence, before the tasks are executed. */
export async function capturePriorState(tasks: ObjectTask[], attempt: Attempt): Promise<CaptureOutcome> {
  return recordPriorState(await readPriorDocuments(tasks, attempt), attempt);
}

/** Adds the tasks that were already done to a failure result. */
function withPartialProgress(
  stopped: AttemptResult,
  effects: PerformedTasks['effects'],
  done: ActionOutputs,
  total: number,
): AttemptResult {
  if (stopped.kind === 'succeeded' || stopped.kind === 'skipped') return stopped;
  const outputs = { ...stopped.outputs, ...done };
  const written = effects.filter(({ untouched }) => untouched !== true);
  if (written.length === 0) return { ...stopped, outputs };
  const names = written.map(({ reference }) => describeKey({ kind: '', ...reference }));
  const message = [
    stopped.message,
    `already done: ${written.length} of ${total} (${names.slice(0, 10).join(', ')}${names.length > 10 ? ', …' : ''})`,
  ];
  return {
    ...stopped,
    outputs,
    message: message.filter((part) => part !== undefined).join('; '),
  };
}

function unreachable(reference: ObjectReference): never {
  throw new Error(`reference to ${reference.name} has no kind`);
}
