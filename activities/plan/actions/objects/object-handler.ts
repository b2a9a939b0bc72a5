/** The generic handler for actions on Kubernetes objects. Each action type supplies its own rules. */
import type { Refusal } from '../../../../api/core/refusal.js';
import type { ObjectReference } from '../../../../api/core/schema.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt, AttemptResult, Handler } from '../../attempt/handler.js';
import { isAutomaticUndo, refusalResult, interruptedUndoResult } from './object-action.js';
import type { OutputsBuilder } from './object-action.js';
import type { EffectBounds, ObjectEffect } from './object-effect.js';
import { capturePriorState, performObjectTasks } from './object-perform.js';
import type { PerformedTasks } from './object-perform.js';
import { settleObjectTasks } from './object-settle.js';
import { loadRecordedState, restoreOwnersAfterRollback, undoObjectTasks } from './object-undo-all.js';
import type { UndoOptions } from './object-undo-all.js';
import { withoutDrillClaims } from './drill-set-claims.js';
import { admitTasks, performChecked } from './losses/writes.js';
import { executeObjectTask } from './object-write.js';
import { mayCreate, type ObjectTask } from '../../objects/object-task.js';
import type { PriorDocument } from '../../objects/prior.js';
import { withRollbackWaits } from './undo/verify-undo.js';
import { withObjectSource } from './object-source.js';
import { recordPriorState } from './prior-record.js';

/** A rendered plan, or a validation error. */
export type RenderedPlan<Plan extends ObjectPlan> = Plan | ({ ok: false } & Refusal);

/** The writes that an action will perform. */
export interface ObjectPlan {
  ok: true;
  tasks: ObjectTask[];
  /** A warning to show before the action runs. */
  warning?: Warning;
  /** Names the workloads that the action would scale up, if they existed. */
  notStarted?: string | undefined;
  /** Set if a label selector found the objects, of which there may be none: a message that counts them. */
  selection?: string;
  /** What to record if the selector found nothing, so that the action does not list again. */
  emptyRecord?: PriorDocument;
}

/** The behavior specific to one action type. */
export interface ObjectRules<Plan extends ObjectPlan> {
  /**
   * With purpose `find`, only identifies the objects that were written, and skips checks that depend on the current
   * cluster state.
   */
  render: (attempt: Attempt, purpose: 'act' | 'find') => Promise<RenderedPlan<Plan>>;
  outputsOf: (plan: Plan) => OutputsBuilder;
  /** Returns a result if the action must not start. */
  obstacle?: (plan: Plan, attempt: Attempt) => Promise<AttemptResult | undefined>;
  /** Executes one task. Defaults to the task's standard operation. */
  perform?: (task: ObjectTask, attempt: Attempt, plan: Plan) => Promise<ObjectEffect>;
  /** Builds the result once all tasks have run. Defaults to success. */
  conclude?: (plan: Plan, performed: PerformedTasks, attempt: Attempt) => Promise<AttemptResult>;
  /** Called with an object that an undo is about to delete. */
  beforeDelete?: (object: KubeObject, attempt: Attempt) => Promise<string | undefined>;
}

/** A handler that always supports capture, leftovers and writes. */
export type ObjectHandler = Handler & Required<Pick<Handler, 'capture' | 'leftovers' | 'writes'>>;

/** Creates a handler that runs, captures, undoes and settles an action using its type's rules. */
export function createObjectHandler<Plan extends ObjectPlan>(
  rules: ObjectRules<Plan>,
  bounds: EffectBounds,
): ObjectHandler {
  const { perform, beforeDelete } = rules;
  /** Validates all objects before any is written. */
  const render = async (attempt: Attempt): Promise<RenderedPlan<Plan>> => {
    const plan = await rules.render(attempt, 'act');
    if (!plan.ok) return plan;
    const refusals = plan.tasks.map(({ object, operation }) =>
      attempt.policy.refuseObject(object, operation),
    );
    const message = refusals.find((refusal) => refusal !== undefined);
    return message === undefined ? plan : { ok: false, reason: 'PolicyRefused', message };
  };
  const execute = (task: ObjectTask, attempt: Attempt, plan: Plan): Promise<ObjectEffect> =>
    perform === undefined ? executeObjectTask(task, attempt, bounds) : perform(task, attempt, plan);
  const run = async (attempt: Attempt): Promise<AttemptResult> => {
    const plan = await render(attempt);
    return plan.ok ? withRollbackWaits(() => write(plan, attempt), plan.tasks, attempt) : refusalResult(plan);
  };
  const write = async (plan: Plan, attempt: Attempt): Promise<AttemptResult> => {
    const obstacle = await rules.obstacle?.(plan, attempt);
    if (obstacle !== undefined) return obstacle;
    const admitted = await admitTasks(plan.tasks, attempt);
    if ('kind' in admitted) return admitted;
    const performed = await performObjectTasks(admitted.tasks, attempt, {
      outputsOf: rules.outputsOf(plan),
      perform: (task, tracked) =>
        performChecked(task, plan.tasks, tracked, (checked) => execute(checked, tracked, plan)),
    });
    if (performed.stopped !== undefined) return performed.stopped;
    const owners = await restoreOwnersAfterRollback(plan.tasks, attempt);
    const notes = joinNotes([plan.selection, performed.notes, ...owners]);
    if (admitted.left !== undefined) return { ...admitted.left, kind: 'skipped', reason: 'LeftInUse' };
    if (rules.conclude !== undefined) return rules.conclude(plan, { ...performed, notes }, attempt);
    return withObjectSource(succeededWithNotes(performed, [notes]), performed.effects, attempt);
  };
  return {
    async writes(attempt) {
      const plan = await render(attempt);
      if (!plan.ok) return plan;
      const { tasks, selection } = plan;
      const warning =
        plan.warning ??
        (tasks.length === 0 && selection !== undefined ? asWarning('NothingSelected', selection) : undefined);
      return { ok: true, tasks, notStarted: plan.notStarted, ...(warning !== undefined && { warning }) };
    },
    run: (attempt) => withDrillClaimsDeleted(attempt, () => run(attempt)),
    async capture(attempt) {
      const plan = await render(attempt);
      if (!plan.ok) return { kind: 'failed', reason: plan.reason, message: plan.message };
      if (plan.emptyRecord !== undefined) return recordPriorState([plan.emptyRecord], attempt);
      if (plan.tasks.every(({ operation }) => operation === 'Create')) return { kind: 'none' };
      return capturePriorState(plan.tasks, attempt);
    },
    async leftovers(attempt) {
      const plan = await rules.render(attempt, 'find');
      if (!plan.ok) return refusalResult(plan);
      return plan.tasks.filter(mayCreate).map(({ object }) => ({ key: keyOf(object) }));
    },
    async undo(attempt) {
      const options: UndoOptions = {
        bounds,
        forwardTasks: async () => {
          // A selector creates nothing, and without a record it has changed nothing.
          if (attempt.action.resource?.selector !== undefined) return [];
          const plan = await rules.render(attempt, 'find');
          return plan.ok ? plan.tasks : [];
        },
        ...(beforeDelete !== undefined && {
          beforeDelete: (object: KubeObject) => beforeDelete(object, attempt),
        }),
      };
      return withDrillClaimsDeleted(attempt, () => undoObjectTasks(attempt, options));
    },
    async settle(attempt) {
      if (isAutomaticUndo(attempt)) return interruptedUndoResult();
      const plan = await rules.render(attempt, 'find');
      if (!plan.ok) return refusalResult(plan);
      return withRollbackWaits(
        () => settleObjectTasks(plan.tasks, attempt, rules.outputsOf(plan)),
        plan.tasks,
        attempt,
      );
    },
  };
}

const withDrillClaimsDeleted = (
  attempt: Attempt,
  undo: () => Promise<AttemptResult>,
): Promise<AttemptResult> =>
  withoutDrillClaims(
    attempt,
    async () => {
      const recorded = await loadRecordedState(attempt);
      return (recorded.ok ? recorded.state?.documents : undefined) ?? [];
    },
    undo,
  );

/** A success result with additional notes for the user. */
export function succeededWithNotes(
  performed: PerformedTasks,
  notes: readonly (string | undefined)[],
): AttemptResult {
  const message = joinNotes(notes);
  return { kind: 'succeeded', outputs: performed.outputs, ...(message !== undefined && { message }) };
}

/** Joins the parts of a message that are present. */
export function joinNotes(parts: readonly (string | undefined)[]): string | undefined {
  const present = parts.filter((part) => part !== undefined);
  return present.length === 0 ? undefined : present.join('; ');
}

/** Builds the outputs for an action type that writes one object. */
export const singleReferenceOutputs =
  (field: 'localizationRef' | 'globalizationRef' | 'helmChartRef' | 'subscriptionRef'): OutputsBuilder =>
  (references: ObjectReference[], created: ObjectReference[]): ActionOutputs => ({
    ...(references[0] !== undefined && { [field]: references[0] }),
    ...(created.length > 0 && { created }),
  });

export const invalidSpecRefusal = (message: string): { ok: false } & Refusal => ({
  ok: false,
  reason: 'InvalidSpec',
  message,
});
