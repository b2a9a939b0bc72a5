/** Finds given parameters that nothing declares or uses. A misspelled one leaves the intended one at its default (S17.4). */
import { mistake, type Problem } from '../../core/problem.js';
import { formatFieldValue } from '../../core/schemas/fields.js';
import { findSimilarNames } from '../../core/similar-names.js';
import { formatTruncatedList } from '../../core/text.js';
import { collectReferences } from '../template/placeholders.js';
import { collectActionReferences, collectWhenReferences } from '../template/references.js';
import type { FieldReferences } from '../template/references.js';
import type { DRPlanSpec, DRWorkflowSpec, WorkflowReference } from '../types.js';

/** The names that have a meaning. `any` if a condition reads `params` as a whole. */
export type KnownNames = ReadonlySet<string> | 'any';

/** A plan with all its workflows. */
export interface PlanDefinition {
  spec: DRPlanSpec;
  workflows: readonly DRWorkflowSpec[];
}

const MAX_LISTED = 10;

const joinNames = (lists: readonly (Iterable<string> | 'any')[]): KnownNames =>
  lists.includes('any') ? 'any' : new Set(lists.flatMap((list) => Array.from(list)));

const namesOf = (entries: readonly { name: string }[] = []): string[] => entries.map(({ name }) => name);

const namesReadBy = ({ params, dynamic }: FieldReferences): KnownNames =>
  dynamic.has('params') ? 'any' : params;

/** Many plans and runs use the same workflow. */
const workflowNames = new WeakMap<DRWorkflowSpec, KnownNames>();

function listWorkflowNames(spec: DRWorkflowSpec): KnownNames {
  const known =
    workflowNames.get(spec) ??
    joinNames([
      namesOf(spec.parameters),
      ...spec.actions.flatMap((action) => collectActionReferences(action, '').map(namesReadBy)),
    ]);
  workflowNames.set(spec, known);
  return known;
}

const listItemSources = (uses: readonly WorkflowReference[]): string[] =>
  uses.flatMap(({ forEach }) => forEach?.itemsFrom ?? []);

/** The names that a stage may give to one workflow. */
export const listReferenceNames = (use: WorkflowReference, workflow: DRWorkflowSpec): KnownNames =>
  joinNames([listWorkflowNames(workflow), collectReferences(use.params).params, listItemSources([use])]);

/** The names that a plan may give to all its workflows. */
export const listPlanNames = ({ spec, workflows }: PlanDefinition): KnownNames =>
  joinNames([
    ...workflows.map(listWorkflowNames),
    ...spec.stages.flatMap(({ when }) =>
      when === undefined ? [] : [namesReadBy(collectWhenReferences(when, ''))],
    ),
    collectReferences(spec).params,
    listItemSources(spec.stages.flatMap((stage) => stage.workflows)),
  ]);

/**
 * @param path the field path of the name
 * @param owner what lacks the name, such as `workflow "a/b"`
 */
export function checkParameterName(name: string, path: string, known: KnownNames, owner: string): Problem[] {
  // The name `mode` is reserved, which has a message of its own.
  if (known === 'any' || known.has(name) || name === 'mode') return [];
  const names = [...known].filter((one) => one !== 'mode').sort();
  const [near] = findSimilarNames(name, names, 1);
  const others = names.length === 0 ? '' : `, or use one of ${formatTruncatedList(names, MAX_LISTED)}`;
  const fix = near === undefined ? `remove it${others}` : `did you mean "${near}"?`;
  const message = `is ${formatFieldValue(name)}, a parameter that nothing in ${owner} declares or uses; ${fix}`;
  return [mistake(path, 'UnknownParameter', message)];
}

/** @param path the field path of the list */
export const checkParameterNames = (
  entries: readonly { name: string }[] | undefined,
  path: string,
  known: KnownNames,
  owner: string,
): Problem[] =>
  namesOf(entries).flatMap((name, index) => checkParameterName(name, `${path}[${index}].name`, known, owner));

/** Checks the parameters that an execution, a trigger or a Plan action gives to a plan. */
export function checkRunParameters(
  entries: readonly { name: string }[] | undefined,
  path: string,
  plan: PlanDefinition & { name: string },
): Problem[] {
  if (entries === undefined || entries.length === 0) return [];
  const { globalParams, stages } = plan.spec;
  const set = stages.flatMap(({ workflows }) => workflows.flatMap(({ params }) => namesOf(params)));
  const known = joinNames([
    listPlanNames(plan),
    namesOf(globalParams),
    set,
    collectReferences(entries).params,
  ]);
  return checkParameterNames(entries, path, known, `plan "${plan.name}"`);
}
