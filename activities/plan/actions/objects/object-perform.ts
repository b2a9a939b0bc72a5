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

/** Executes tasks in order, stopping at the first failure. */
export async function performObjectTasks(
  tasks: ObjectTask[],
  attempt: Attempt,
  options: {
    outputsOf: OutputsBuilder;
    perform: (task: ObjectTask, attempt: Attempt) => Promise<ObjectEffect>;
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
  const perform = performOne(attempt, options.perform);
  for (const task of tasks) {
    const key = keyOf(task.object);
    const prior = state?.documents.find((document) => isSameKey(document.key, key));
    const effect = await perform(
      { ...task, prior },
      effects.some(({ untouched }) => untouched !== true),
    );
    if (effect.kind === 'done') {
      effects.push(effect);
      continue;
    }
    await recordAfterState(attempt, state, effects);
    return performed(withPartialProgress(effect.stopped, effects, performed().outputs, tasks.length));
  }
  await recordAfterState(attempt, state, effects);
  return performed();
}

/**
 * Returns a function that executes one task. If the task fails, the result's effect covers the whole action, so
 * `isAfterOthers` indicates whether earlier tasks were done.
 */
function performOne(
  attempt: Attempt,
  perform: (task: ObjectTask, attempt: Attempt) => Promise<ObjectEffect>,
): (task: ObjectTask, isAfterOthers: boolean) => Promise<Done | { kind: 'stopped'; stopped: AttemptResult }> {
  let began = false;
  const tracked: Attempt = {
    ...attempt,
    beforeEffect() {
      attempt.beforeEffect();
      began = true;
    },
  };
  return async (task, isAfterOthers) => {
    let effect: ObjectEffect;
    try {
      attempt.signal.throwIfAborted();
      effect = await perform(task, tracked);
    } catch (error) {
      const effectSoFar = isAfterOthers ? 'Done' : began ? 'Unknown' : 'None';
      return { kind: 'stopped', stopped: objectErrorToResult(error, task, attempt, effectSoFar) };
    }
    if (effect.kind === 'done') return effect;
    const effectSoFar = isAfterOthers ? 'Done' : effect.effect;
    const stopped: AttemptResult =
      effect.kind === 'failed'
        ? { ...effect, effect: effectSoFar }
        : { ...effect, effect: effectSoFar, round: 'Unclear' };
    return { kind: 'stopped', stopped };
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
