/**
 * The rules that a release applies to objects which users stored before it. `drover upgrade --check` names the objects
 * that each rule affects, so that users can prepare them. An affected object does not make the upgrade unsafe.
 */
import { hasReadinessChecks } from '../../../../api/plan/readiness/names.js';
import { rollbackOf } from '../../../../api/plan/actions/action-defaults.js';
import type { Action, DRPlan, DRPlanExecution, DRWorkflow } from '../../../../api/plan/types.js';
import { listRevertStoppers } from '../../../../api/plan/undo/refused-revert.js';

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

/** Finds the workflows in which an action or a rollback matches. */
const findWorkflowsWith =
  (isAffected: (action: Action) => boolean): NewRule['findAffected'] =>
  ({ workflows }) =>
    workflows.filter(({ spec }) =>
      (spec?.actions ?? []).some((action) => isAffected(action) || isAffected(rollbackOf(action) ?? action)),
    );

/** Kinds that own no claims in practice. */
const PLAIN_KINDS =
  /^(ConfigMap|Secret|Service|ServiceAccount|Ingress|NetworkPolicy|(Cluster)?Role(Binding)?|HorizontalPodAutoscaler|PodDisruptionBudget)$/;

/** Reads the text of the manifest, which may have placeholders and so need not parse. */
function mayDeleteUnnamedClaims({ resource }: Action): boolean {
  if (resource?.operation !== 'Delete' || resource.keepClaims === false) return false;
  const kinds = [...(resource.manifest ?? '').matchAll(/\bkind["']?:\s*["']?(\w*)/g)];
  const isHarmless = ([, kind = '']: RegExpExecArray): boolean =>
    PLAIN_KINDS.test(kind) || (kind === 'PersistentVolumeClaim' && resource.selector === undefined);
  return kinds.length === 0 || !kinds.every(isHarmless);
}

/** Keep every rule, because an upgrade may start from any release. */
export const NEW_RULES: readonly NewRule[] = [
  {
    id: 'missing-undo',
    step: 'a revert is refused, and a rollback stops, at an action without an undo, which "drover import --cluster" names; add a rollback, or accept: [NoRollback] if it needs no undo, or else fail back with another plan',
    findAffected: (stored) => stored.plans.filter((plan) => listRevertStoppers(plan, stored).length > 0),
  },
  {
    id: 'terraform-destroys',
    step: 'a Terraform action or its undo no longer destroys resources that the action did not create; list the intended ones in accept as DestroysResource:WORKSPACE/ADDRESS, and upgrade agents and Job images',
    findAffected: findWorkflowsWith(({ type }) => type === 'Terraform'),
  },
  {
    id: 'kept-claims',
    step: 'a Delete no longer takes bound claims along with their Namespace or owner, or by a selector; if it should, set resource.keepClaims: false, and in any case run "drover rbac" again',
    findAffected: findWorkflowsWith(mayDeleteUnnamedClaims),
  },
  {
    id: 'merged-lists',
    step: 'a Patch of a built-in kind now merges lists, as "kubectl patch" does; to replace them, set patchType: merge',
    findAffected: findWorkflowsWith(
      ({ resource }) =>
        resource?.operation === 'Patch' &&
        resource.patchType === undefined &&
        resource.subresource !== 'scale',
    ),
  },
  {
    id: 'checked-first',
    step: 'a Planned run is now refused for a gap in coverage or data older than the RPO, as well as for a step that is sure to fail; fix what "drover preflight" reports, or set readiness.gate: false',
    findAffected: ({ plans }) =>
      plans.filter(
        ({ spec }) =>
          spec?.readiness?.gate !== false &&
          (spec?.readiness?.protects ?? spec?.objectives?.rpo) !== undefined,
      ),
  },
  {
    id: 'gate-alone',
    step: 'readiness with nothing but gate: false no longer enables the regular checks; to keep them, add interval: 30m',
    findAffected: ({ plans }) =>
      plans.filter(({ spec }) => spec?.readiness !== undefined && !hasReadinessChecks(spec)),
  },
];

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
