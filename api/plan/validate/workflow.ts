import { blockOf } from '../actions/action-defaults.js';
import { findDescriptor } from '../actions/table.js';
import { findPublishedSecrets } from '../mistakes/published-secrets.js';
import { hookOf, hookRankOf } from '../order/hooks.js';
import { warnAboutLiteralPlaceholders, mergeParameters } from '../template/parameters.js';
import type { MergedParameters } from '../template/parameters.js';
import { dedupeProblems } from '../../core/problem.js';
import type { Problem } from '../../core/problem.js';
import { checkOutputs, collectActionReferences } from '../template/references.js';
import type { FieldReferences } from '../template/references.js';
import { workflowSpecSchema } from '../schema/workflow.js';
import type { Action, DRWorkflowSpec, Parameter } from '../types.js';
import { checkComparedTypes } from '../when/when.js';
import { checkAction } from './action.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { checkDependencies } from './graph.js';
import { checkReferable, checkUnique } from './names.js';
import { checkOutputFields } from './outputs.js';
import { validateSpecLeniently } from './lenient-spec.js';
import type { LenientSpecSchema } from './lenient-spec.js';
import { checkSecrets } from './secrets.js';
import { checkUnused } from './unused.js';
import { checkOutputReads } from './declared-outputs.js';

export interface WorkflowCheckOptions {
  /**
   * The parameters that plans supply to the workflow. Using one that is neither declared nor in this set is an error.
   * If the set is absent, the plans are unknown and it is only a warning.
   */
  supplied?: ReadonlySet<string>;
}

/**
 * Validates a DRWorkflow in isolation. Accepts any value: a malformed one yields problems, never an exception.
 *
 * A parameter that actions use but the workflow does not declare is an error unless a plan supplies it (S2.4). What a
 * particular plan must supply is checked when that plan is validated.
 */
export function validateWorkflow(workflow: unknown, options: WorkflowCheckOptions = {}): Problem[] {
  return validateSpecLeniently(READABLE, workflow, (spec) => checkWorkflowSpec(spec, options));
}

const READABLE: LenientSpecSchema<DRWorkflowSpec> = {
  schema: workflowSpecSchema,
  kind: 'DRWorkflow',
  entries: { field: 'actions', standIn: (name) => ({ name, type: 'unreadable' }) },
};

function checkWorkflowSpec(spec: DRWorkflowSpec, { supplied }: WorkflowCheckOptions): Problem[] {
  const { actions, parameters = [] } = spec;
  const path = 'spec.actions';
  const mentions = actions.map((action, index) => collectActionReferences(action, `${path}[${index}]`));
  return dedupeProblems([
    ...checkExecutor(spec),
    ...checkDeclarations(parameters),
    ...checkUnique(actions, path, 'action'),
    ...checkReferable(actions, path, 'action'),
    ...checkDependencies(actions, path, 'action'),
    ...checkHookOrder(actions, path),
    ...actions.flatMap((action, index) => checkAction(action, `${path}[${index}]`)),
    ...actions.flatMap((action, index) => collectRecommendations(action, `${path}[${index}]`)),
    ...mentions.flat().flatMap((mention) => mention.problems),
    ...checkOutputs(actions, mentions),
    ...checkOutputFields(actions, path),
    ...checkSecrets(actions, mentions.flat(), path),
    ...checkOutputReads(actions, mentions.flat()),
    ...findPublishedSecrets(actions, path),
    ...checkUndeclared(mentions.flat(), parameters, supplied),
    ...checkComparisons(actions, mergeParameters({ workflow: parameters }, { at: 'plan' }).types, path),
    ...checkUnused(parameters, actions, mentions.flat()),
  ]);
}

/** Finds conditions that compare a typed parameter with a value of another type. `path` is that of the list. */
export const checkComparisons = (
  actions: readonly Action[],
  types: MergedParameters['types'],
  path: string,
): Problem[] =>
  actions.flatMap(({ when }, index) =>
    when === undefined ? [] : checkComparedTypes(when, types, `${path}[${index}].when`),
  );

/** Reason for a parameter that is used and not declared. */
export const UNDECLARED = 'UndeclaredParameter';

function checkExecutor(spec: DRWorkflowSpec): Problem[] {
  const type = spec.executor?.type;
  if (type === undefined || type === '' || type === 'Native') return [];
  const path = 'spec.executor.type';
  if (type === 'Argo') {
    return [warning(path, 'UnsupportedExecutor', 'is Argo, which is reserved; the workflow runs natively')];
  }
  return [error(path, 'InvalidField', `is ${formatFieldValue(type)}; must be Native or Argo`)];
}

function checkDeclarations(parameters: readonly Parameter[]): Problem[] {
  const path = 'spec.parameters';
  const { problems } = mergeParameters({ workflow: parameters }, { at: 'plan' });
  return [
    ...checkReferable(parameters, path, 'parameter'),
    // The plan or execution that uses the workflow supplies the value.
    ...problems.filter((problem) => problem.reason !== 'MissingParameter'),
    ...warnAboutLiteralPlaceholders(parameters, path),
  ];
}

/** A hook runs before or after the regular actions, regardless of its dependencies. */
function checkHookOrder(actions: readonly Action[], path: string): Problem[] {
  const byName = new Map(actions.map((action) => [action.name, action]));
  const rank = (action: Action): number => hookRankOf({ hook: hookOf(action)?.position });
  const what = ({ hookType }: Action): string => (hookType ? `a ${hookType} hook` : 'not a hook');
  return actions.flatMap((action, index) =>
    (action.dependsOn ?? []).flatMap((name, dependency) => {
      const other = byName.get(name);
      if (other === undefined || rank(other) <= rank(action)) return [];
      const message = `makes "${action.name}" (${what(action)}) wait for "${name}" (${what(other)}), which runs after it: pre hooks run first, post hooks last; remove it, or correct hookType`;
      return [error(`${path}[${index}].dependsOn[${dependency}]`, 'DependencyCycle', message)];
    }),
  );
}

function collectRecommendations(action: Action, path: string): Problem[] {
  const descriptor = findDescriptor(action.type);
  const block = blockOf(action);
  if (descriptor === undefined || block === undefined) return [];
  return descriptor.advise?.(block, action, `${path}.${descriptor.field}`) ?? [];
}

function checkUndeclared(
  mentions: readonly FieldReferences[],
  parameters: readonly Parameter[],
  supplied: ReadonlySet<string> | undefined,
): Problem[] {
  const declared = new Set(parameters.map((parameter) => parameter.name));
  return mentions.flatMap((mention) =>
    [...mention.requiredParams]
      // The execution's mode is a parameter too.
      .filter((name) => !declared.has(name) && name !== 'mode')
      .map((name) => {
        const what = `uses parameter "${name}", which spec.parameters does not declare`;
        return supplied === undefined || supplied.has(name)
          ? warning(
              mention.path,
              UNDECLARED,
              `${what}; every plan must supply it: declare it, or correct the name`,
            )
          : error(mention.path, UNDECLARED, `${what} and no plan supplies; declare it, or correct the name`);
      }),
  );
}
