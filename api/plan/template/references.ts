/** Finds what actions refer to, and checks that it will be available when they run (S2.10). */
import { listAncestors } from '../../core/graph.js';
import { blockOf, rollbackOf } from '../actions/action-defaults.js';
import { findDescriptor, isActionType } from '../actions/table.js';
import { hookRankOf, sequentialOrder, resolveActionDependencies } from '../order/hooks.js';
import { resolveListOrder, toOrderedNodes } from '../order/list-order.js';
import { collectReferences } from './placeholders.js';
import type { Problem } from '../../core/problem.js';
import type { ActionInput, Reads } from '../snapshot/run.js';
import type { Action, ActionType, Scalar } from '../types.js';
import { whenReferences } from '../when/when.js';
import type { OutputReads } from '../when/when-outputs.js';
import { hasTwoForms } from '../when/when-untyped.js';
import type { MergedParameters } from './parameters.js';
import { listDeclaredOutputs, listResultConditions } from '../actions/result-expressions.js';
import { resultExpressionReferences } from '../when/result-expression.js';

/** The parameters, outputs and phases that one field refers to. */
export interface FieldReferences {
  path: string;
  params: ReadonlySet<string>;
  /** The parameters that must have a value, because they are referenced at least once without a default. */
  requiredParams: ReadonlySet<string>;
  outputs: ReadonlySet<string>;
  /** The paths read within those outputs. */
  outputReads: OutputReads;
  /** Actions (in an action) or stages (in a stage) whose phase is read. */
  phases: ReadonlySet<string>;
  /** The roots that are read as a whole instead of by a fixed key. */
  dynamic: ReadonlySet<'params' | 'outputs' | 'phases'>;
  problems: Problem[];
  /** A rollback runs after all actions, so it may read later actions and its own action. */
  isRollback: boolean;
  /** The field is CEL. It is evaluated when the action runs, but not by its automatic undo. */
  isCondition?: true;
}

/**
 * Collects the references in each part of an action that can have them: its block, `target`, `when`, its CEL
 * expressions and its custom rollback.
 */
export function collectActionReferences(action: Action, path: string): FieldReferences[] {
  const mentions = collectBlockReferences(action, path, false);
  if (action.when !== undefined) mentions.push(collectWhenReferences(action.when, `${path}.when`));
  const rollback = rollbackOf(action);
  if (rollback !== undefined) mentions.push(...collectBlockReferences(rollback, `${path}.rollback`, true));
  return mentions;
}

const NONE: ReadonlySet<never> = new Set<never>();

function collectBlockReferences(action: Action, path: string, isRollback: boolean): FieldReferences[] {
  const field = findDescriptor(action.type)?.field;
  if (field === undefined) return [];
  const where = `${path}.${field}`;
  const mention = (value: unknown, at: string): FieldReferences => {
    const { outputPaths, ...found } = collectReferences(value, at);
    const outputReads = { named: outputPaths, any: new Set<string>() };
    return { path: at, ...found, outputReads, phases: NONE, dynamic: NONE, isRollback };
  };
  const expressions = [
    ...listResultConditions(action),
    ...(isRollback ? [] : [...listDeclaredOutputs(action), ...listDeclaredOutputs(action, 'secretOutputs')]),
  ];
  return [
    mention(blockOf(action), where),
    ...(action.secrets === undefined ? [] : [mention(action.secrets, `${path}.secrets`)]),
    ...(action.target === undefined ? [] : [mention(action.target, `${path}.target`)]),
    ...(action.accept === undefined ? [] : [mention(action.accept, `${path}.accept`)]),
    ...expressions.map(({ path: at, expression }): FieldReferences => ({
      path: `${path}.${at}`,
      ...resultExpressionReferences(expression),
      problems: [],
      isRollback,
      isCondition: true,
    })),
  ];
}

/** Collects the references in the `when` of an action or stage. An expression that does not parse has none. */
export function collectWhenReferences(expression: string, path: string): FieldReferences {
  return {
    path,
    ...whenReferences(expression),
    problems: [],
    isRollback: false,
    isCondition: true,
  };
}

/** Returns the values of the referenced parameters, or of all parameters if a field reads `params` as a whole. */
export function pickUsedParameters(
  mentions: readonly FieldReferences[],
  values: Readonly<Record<string, Scalar>>,
): Record<string, Scalar> {
  const used = Object.create(null) as Record<string, Scalar>;
  const names = mentions.some((mention) => mention.dynamic.has('params'))
    ? Object.keys(values)
    : mentions.flatMap((mention) => [...mention.params]);
  for (const name of names) {
    const value = values[name];
    if (value !== undefined) used[name] = value;
  }
  return used;
}

export const readsParameter = ({ params, dynamic }: FieldReferences, name: string): boolean =>
  params.has(name) || dynamic.has('params');

/** Whether a condition reads a parameter that an earlier stage supplies. */
export const readsPassedParameter = (
  when: string | undefined,
  { passed = {} }: { passed?: object | undefined },
): boolean =>
  when !== undefined &&
  Object.keys(passed).some((name) => readsParameter(collectWhenReferences(when, ''), name));

/** Lists the parameters that a condition reads both as text and as a boolean or number (S2.15). */
export function listUntypedParameters(
  mentions: readonly FieldReferences[],
  { values, types }: Pick<MergedParameters, 'values' | 'types'>,
  /** Parameters whose value may change during the run. */
  changeable: readonly string[] = [],
): string[] {
  const conditions = mentions.filter(({ isCondition }) => isCondition);
  const names = Object.keys(pickUsedParameters(conditions, values));
  return names.filter((name) => !types.has(name) && (hasTwoForms(values[name]) || changeable.includes(name)));
}

/**
 * Computes what an action reads from the other actions of its workflow, both when it runs and when it is undone. An
 * undo renders the custom rollback if there is one. Otherwise it renders the action again, without its `when`.
 */
export function computeActionReads(
  mentions: readonly FieldReferences[],
  action: Action,
): Pick<ActionInput, 'reads' | 'undoReads'> {
  const rollback = mentions.filter(({ isRollback }) => isRollback);
  const own = mentions.filter(({ isRollback }) => !isRollback);
  const hasRollback = rollbackOf(action) !== undefined;
  const undone = !hasRollback ? own.filter(({ isCondition }) => !isCondition) : rollback;
  const reads = joinReads(own, action.name);
  const undoReads = joinReads(undone);
  // Set even if empty. If it were absent, the rollback would receive all of the action's outputs.
  if (hasRollback && reads === undefined && undoReads === undefined) return { undoReads: {} };
  return { ...(reads !== undefined && { reads }), ...(undoReads !== undefined && { undoReads }) };
}

/**
 * @param self the reading action, which is excluded: it has no outputs until it finishes and does not read its own
 *   phase
 */
function joinReads(mentions: readonly FieldReferences[], self?: string): Reads | undefined {
  const outputs = new Map<string, Set<string>>();
  const phases = new Set<string>();
  const every = new Set<string>();
  let isAny = false;
  for (const { outputs: names, outputReads, phases: conditions, dynamic } of mentions) {
    for (const name of names) {
      const paths = outputs.get(name) ?? new Set();
      for (const path of outputReads.named.get(name) ?? []) paths.add(toWholeValue(path));
      outputs.set(name, paths);
    }
    for (const name of conditions) phases.add(name);
    for (const path of outputReads.any) every.add(toWholeValue(path));
    isAny ||= dynamic.has('outputs') || dynamic.has('phases');
  }
  if (self !== undefined) {
    outputs.delete(self);
    phases.delete(self);
  }
  if (outputs.size + phases.size === 0 && !isAny) return undefined;
  return {
    ...(outputs.size > 0 && {
      outputs: Object.fromEntries([...outputs].map(([name, paths]) => [name, [...paths]])),
    }),
    ...(phases.size > 0 && { phases: [...phases] }),
    ...(isAny && { every: [...every] }),
  };
}

/** A declared output is sent whole, because its keys may contain the dots that separate the steps of a path. */
const toWholeValue = (path: string): string => /^values\.[^.]+/.exec(path)?.[0] ?? path;

/** The type of an action's custom rollback, if it has one with an executable type. */
export function rollbackTypeOf(action: Action): ActionType | undefined {
  const type = rollbackOf(action)?.type;
  return isActionType(type) ? type : undefined;
}

/**
 * Reports `UndefinedOutput` for references that cannot be satisfied: outputs or phases of actions that are not in the
 * workflow, and outputs of actions that are not guaranteed to finish before the reading action starts.
 *
 * @param mentions the references of each action, in the order of `actions`
 */
export function checkOutputs(actions: readonly Action[], mentions: readonly FieldReferences[][]): Problem[] {
  const ranked = toOrderedNodes(actions, resolveListOrder(actions));
  const { graph, needs } = resolveActionDependencies(ranked);
  const runOrder = new Map(sequentialOrder(ranked).map((index, at) => [index, at]));
  const ranks = ranked.map(hookRankOf);
  const position = new Map(actions.map((action, index) => [action.name, index]));
  return actions.flatMap((action, index) => {
    const places = (mentions[index] ?? []).filter((place) => place.outputs.size > 0 || place.phases.size > 0);
    if (places.length === 0) return [];
    const before = graph ? listAncestors(needs, index) : undefined;
    const rank = ranks[index] ?? 1;
    return places.flatMap((place) => {
      const outputs = [...place.outputs].flatMap((name): Problem[] => {
        const source = position.get(name);
        if (source === undefined) return [unknownActionProblem(place, name, actions)];
        const ended =
          before === undefined
            ? (runOrder.get(source) ?? 0) < (runOrder.get(index) ?? 0)
            : before.has(source) || (ranks[source] ?? 1) < rank;
        return place.isRollback || ended ? [] : [outputNotReadyProblem(place, name, action.name, graph)];
      });
      const phases = [...place.phases].filter((name) => !position.has(name));
      return [...outputs, ...phases.map((name) => unknownActionProblem(place, name, actions))];
    });
  });
}

function unknownActionProblem(mention: FieldReferences, name: string, actions: readonly Action[]): Problem {
  const names = actions.slice(0, 10).map((action) => action.name);
  return {
    severity: 'error',
    path: mention.path,
    reason: 'UndefinedOutput',
    message: `reads outputs or the phase of action "${name}", which this workflow does not have; its actions are ${names.join(', ')}${actions.length > 10 ? ', …' : ''}`,
  };
}

function outputNotReadyProblem(
  mention: FieldReferences,
  name: string,
  reader: string,
  graph: boolean,
): Problem {
  const advice = graph
    ? `add "${name}" to dependsOn of "${reader}"`
    : `move "${name}" before "${reader}" or give "${reader}" dependsOn: ["${name}"]`;
  return {
    severity: 'error',
    path: mention.path,
    reason: 'UndefinedOutput',
    message:
      name === reader
        ? `action "${reader}" reads its own outputs, which exist only after it finishes; only its rollback can read them`
        : `reads outputs of action "${name}", which may not have finished by then; ${advice}`,
  };
}
