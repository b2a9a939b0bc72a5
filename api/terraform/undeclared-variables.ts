/** The engines ignore a variable that the configuration does not declare, and plan with a default instead (T14.9). Pure. */
import type { Refusal } from '../core/refusal.js';
import { findSimilarNames } from '../core/similar-names.js';
import { formatTruncatedList } from '../core/text.js';
import { listOwnVariables, variableIdOf } from './kept-variables.js';
import type { PinnedSpecs } from './pinned-specs.js';
import type { VariableSpec } from './schema/common.js';
import { listUndeclared } from './variables.js';

type Variables = { variables?: readonly VariableSpec[] | undefined };

export interface UndeclaredVariable {
  key: string;
  source: 'workspace' | 'run';
  /** The declared variables that it may have been meant to set. Without any, it is certainly surplus. */
  candidates: string[];
}

const MAX_NAMED = 10;

/** Environment variables are not listed, so `TF_VAR_name` is the way to set a value that only some configurations read. */
export function findUndeclaredVariables(
  given: Record<UndeclaredVariable['source'], Variables>,
  declared: readonly string[],
): UndeclaredVariable[] {
  const [run, workspace] = [given.run.variables ?? [], given.workspace.variables ?? []];
  const list = (
    source: UndeclaredVariable['source'],
    keys: readonly string[],
    set: readonly VariableSpec[],
  ): UndeclaredVariable[] => {
    const ids = new Set(set.map(variableIdOf));
    const candidates = declared.filter((name) => !ids.has(name));
    return keys.map((key) => ({ key, source, candidates }));
  };
  const ofRun = listUndeclared(run, declared);
  const ofWorkspace = listUndeclared(workspace, declared).filter((key) => !ofRun.includes(key));
  // A run's variable may be meant to override one that the workspace sets.
  return [...list('run', ofRun, run), ...list('workspace', ofWorkspace, [...workspace, ...run])];
}

/** Leaves out the kept variables, which have a check of their own (T14.5). */
export const findUndeclaredInRun = (specs: PinnedSpecs, declared: readonly string[]): UndeclaredVariable[] =>
  findUndeclaredVariables(
    { workspace: specs.workspace, run: { variables: listOwnVariables(specs) } },
    declared,
  );

export function describeUndeclaredVariables(found: readonly UndeclaredVariable[]): string {
  const causes = found.slice(0, MAX_NAMED).map(({ key, source, candidates }) => {
    const [similar] = findSimilarNames(key, candidates, 1);
    const hint =
      similar !== undefined
        ? ` (did you mean "${similar}"?)`
        : candidates.length > 0
          ? ` (it declares ${formatTruncatedList(candidates, MAX_NAMED)})`
          : '';
    const where = source === 'run' ? 'of the run or action' : 'in spec.variables of the workspace';
    return `variable ${JSON.stringify(key)} ${where}${hint}`;
  });
  const more = found.length > MAX_NAMED ? ` or ${found.length - MAX_NAMED} more` : '';
  return `the configuration does not declare ${causes.join(' or ')}${more}, so the value has no effect; correct the name, declare it, or remove it`;
}

/** Returns why a run may not plan. A run that passes despite such a variable gets a warning. */
export function checkVariablesDeclared(
  { specs, isDestroy }: { specs: PinnedSpecs; isDestroy: boolean },
  declared: readonly string[],
): Refusal | undefined {
  const { recovery, isEmergency = false, run } = specs;
  // The state decides what a destroy does. An undo, and the repair of an action's lost apply, cannot be corrected.
  const goesOn =
    isEmergency ||
    isDestroy ||
    recovery?.role === 'undo' ||
    (recovery !== undefined && run.reconcile === true);
  const found = goesOn ? [] : findUndeclaredInRun(specs, declared);
  return found.length === 0
    ? undefined
    : { reason: 'InvalidVariable', message: describeUndeclaredVariables(found) };
}
