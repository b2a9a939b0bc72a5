/**
 * The rules that a release applies to objects which users stored before it. `drover upgrade --check` names the objects
 * that each rule affects, so that users can prepare them. An affected object does not make the upgrade unsafe.
 */
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../../api/plan/types.js';

/** The objects of all namespaces, as any release may have stored them. */
export interface StoredObjects {
  plans: readonly DRPlan[];
  workflows: readonly DRWorkflow[];
  executions: readonly DRPlanExecution[];
}

type StoredObject = StoredObjects[keyof StoredObjects][number];

export interface NewRule {
  /** The name under which the changelog describes the rule. */
  id: string;
  /** What the user should do with an affected object. */
  step: string;
  findAffected: (stored: StoredObjects) => readonly StoredObject[];
}

/** Keep every rule, because an upgrade may start from any release. */
export const NEW_RULES: readonly NewRule[] = [];

export interface AffectedObjects extends Pick<NewRule, 'id' | 'step'> {
  objects: { kind: string; namespace?: string; name: string }[];
}

/** Returns the rules that affect at least one object, each with its objects. */
export const findAffectedObjects = (
  stored: StoredObjects,
  rules: readonly NewRule[] = NEW_RULES,
): AffectedObjects[] =>
  rules.flatMap(({ id, step, findAffected }) => {
    const objects = findAffected(stored).map(({ kind = 'object', metadata: { namespace, name } }) => ({
      kind,
      namespace,
      name,
    }));
    return objects.length === 0 ? [] : [{ id, step, objects }];
  });
