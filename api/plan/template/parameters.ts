import { findPlaceholders } from './placeholders.js';
import type { Problem } from '../../core/problem.js';
import type { Parameter, ParameterType, Scalar } from '../schema/common.js';
import { checkValueFrom, hasValueFrom } from './value-from.js';
import { ALLOWED_VALUES, coerceParameter } from './parameter-types.js';
import type { PassedParameter } from '../snapshot/run.js';
import { asWarning } from '../../core/warning.js';

/** The parameter lists that apply to one use of a workflow, lowest precedence first. */
export interface ParameterLevels {
  /** The workflow's declarations, with their defaults. */
  workflow: readonly Parameter[];
  /** `globalParams` of the plan. */
  plan?: readonly Parameter[];
  /** `params` of the reference in the stage. */
  stage?: readonly Parameter[];
  /** `params` of the execution. */
  execution?: readonly Parameter[];
  /** The item of a `forEach`. */
  item?: ItemParameter;
}

/** The parameter that receives the item of a `forEach`. It has no value while the items are unknown. */
export interface ItemParameter {
  name: string;
  value?: Scalar;
}

export interface MergeOptions {
  /**
   * `plan`: a plan is being validated. A missing `required` value is only a warning, because an execution may still
   * provide it. `start`: a run is about to start, so it is an error.
   */
  at: 'plan' | 'start';
  /** The field path of each list, for reporting problems. Defaults to each field's path in its own object. */
  paths?: Partial<Record<keyof ParameterLevels, string>>;
}

export interface MergedParameters {
  /**
   * Values by name. The object has no prototype, because a parameter may be named `__proto__`. Parameters without a
   * value are absent.
   */
  values: Record<string, Scalar>;
  /** The types of the parameters that have one. */
  types: ReadonlyMap<string, ParameterType>;
  /** Names whose value is looked up when a run starts, or comes from an earlier stage. */
  pending: ReadonlySet<string>;
  /** The `pending` parameters that come from an earlier stage. */
  passed: ReadonlyMap<string, PassedParameter>;
  problems: Problem[];
}

const LEVELS = ['workflow', 'plan', 'stage', 'execution'] as const;

const DEFAULT_PATHS: Record<keyof ParameterLevels, string> = {
  workflow: 'spec.parameters',
  plan: 'spec.globalParams',
  stage: 'params',
  execution: 'spec.params',
  item: 'forEach',
};

interface Candidate {
  path: string;
  type?: Parameter['type'];
  required: boolean;
  value?: Scalar | undefined;
  valuePath: string;
  pending?: boolean;
  from?: PassedParameter['from'] | undefined;
}

/**
 * Merges the parameters of one use of a workflow. In increasing precedence: workflow default, plan, stage reference,
 * execution, `forEach` item. Each level contributes `value ?? default`, and an entry with neither overrides nothing (S2.1).
 *
 * The type is the one that the workflow declares. Without a declaration, it comes from the highest entry that sets one,
 * and without any the value is a string. An empty string is a value but does not satisfy `required`.
 *
 * Never throws. `problems` contains the errors `MissingParameter`, `InvalidParameter`, `UnsupportedField` and those of
 * `checkValueFrom`, and the warning `DuplicateParameter`.
 */
export function mergeParameters(levels: ParameterLevels, options: MergeOptions): MergedParameters {
  const problems: Problem[] = [];
  const candidates = new Map<string, Candidate>();
  const declared = new Set(levels.workflow.map((parameter) => parameter.name));

  for (const level of LEVELS) {
    const base = options.paths?.[level] ?? DEFAULT_PATHS[level];
    const seen = new Set<string>();
    for (const [index, entry] of (levels[level] ?? []).entries()) {
      const path = `${base}[${index}]`;
      const { name } = entry;
      if (seen.has(name)) {
        problems.push({
          severity: 'warning',
          path,
          reason: 'DuplicateParameter',
          message: asWarning(
            'DuplicateParameter',
            `parameter "${name}" appears twice in this list; the last entry is used, so remove the other`,
          ),
        });
      }
      seen.add(name);
      if (hasValueFrom(entry)) {
        problems.push(
          ...(level === 'workflow'
            ? [valueFromInWorkflowProblem(name, path)]
            : checkValueFrom(entry, path, level === 'stage')),
        );
      }
      applyEntry(candidates, entry, path, level === 'workflow' || !declared.has(name));
    }
  }

  if (levels.item !== undefined)
    applyItem(candidates, levels.item, options.paths?.item ?? DEFAULT_PATHS.item);

  const resolved = resolveCandidates(candidates, options.at);
  return { ...resolved, problems: [...problems, ...resolved.problems] };
}

function resolveCandidates(
  candidates: ReadonlyMap<string, Candidate>,
  at: MergeOptions['at'],
): MergedParameters {
  const problems: Problem[] = [];
  const passed = new Map<string, PassedParameter>();
  const values: Record<string, Scalar> = Object.create(null) as Record<string, Scalar>;
  const pending = new Set<string>();
  const types = new Map<string, ParameterType>();
  for (const [name, candidate] of candidates) {
    const { value, type, from, required } = candidate;
    if (type !== undefined) types.set(name, type);
    if (candidate.pending === true) {
      pending.add(name);
      if (from === undefined) continue;
      passed.set(name, { from, type, default: value, required });
      if (value !== undefined && coerceParameter(value, type) === undefined)
        problems.push(invalidParameterProblem(name, value, candidate));
      continue;
    }
    if (candidate.required && (value === undefined || value === '')) {
      problems.push(missingParameterProblem(name, candidate, at));
    }
    if (value === undefined) continue;
    const typed = candidate.required && value === '' ? value : coerceParameter(value, type);
    if (typed === undefined) {
      problems.push(invalidParameterProblem(name, value, candidate));
    } else {
      values[name] = typed;
    }
  }
  return { values, types, pending, passed, problems };
}

/**
 * Warns about values and defaults that contain a placeholder. Values are substituted only once, so the placeholder
 * stays literal (S2.6). Intended for user-written lists. `path` is the field path of the list.
 */
export function warnAboutLiteralPlaceholders(entries: readonly Parameter[], path: string): Problem[] {
  return entries.flatMap((entry, index): Problem[] => {
    const isDefault = entry.value === undefined || entry.value === null;
    const found = placeholderIn(isDefault ? entry.default : entry.value);
    if (found === undefined) return [];
    return [
      {
        severity: 'warning',
        path: `${path}[${index}].${isDefault ? 'default' : 'value'}`,
        reason: 'LiteralPlaceholder',
        message: asWarning('LiteralPlaceholder', describeLiteralPlaceholder(entry.name, found)),
      },
    ];
  });
}

/** The first placeholder in a value. */
export function placeholderIn(value: Scalar | null | undefined): string | undefined {
  return typeof value === 'string' ? findPlaceholders(value).placeholders[0]?.text : undefined;
}

/** The warning message for a parameter whose value contains a placeholder. */
export const describeLiteralPlaceholder = (name: string, placeholder: string): string =>
  `the value of parameter "${name}" contains ${placeholder}, which stays literal because values are not rendered; set the actual value, or put the placeholder where the parameter is used`;

function applyEntry(
  candidates: Map<string, Candidate>,
  entry: Parameter,
  path: string,
  declares: boolean,
): void {
  const previous = candidates.get(entry.name);
  const next: Candidate = previous ?? { path, required: false, valuePath: path };
  candidates.set(entry.name, next);
  if (declares) next.type = entry.type ?? next.type;
  if (entry.required === true) next.required = true;
  if (hasValueFrom(entry)) {
    next.pending = true;
    next.from = entry.valueFrom?.stageOutput;
    // The value of a lower level must not stand in for a missing output.
    next.value = entry.default ?? undefined;
    next.valuePath = `${path}.default`;
    return;
  }
  const value = entry.value ?? entry.default;
  if (value === undefined || value === null) return;
  next.pending = false;
  next.value = value;
  next.valuePath = entry.value === undefined || entry.value === null ? `${path}.default` : `${path}.value`;
}

function applyItem(candidates: Map<string, Candidate>, { name, value }: ItemParameter, path: string): void {
  const item = value === undefined ? { pending: true } : { pending: false, value };
  candidates.set(name, { path, required: false, ...candidates.get(name), ...item, valuePath: path });
}

const valueFromInWorkflowProblem = (name: string, path: string): Problem => ({
  severity: 'error',
  path: `${path}.valueFrom`,
  reason: 'UnsupportedField',
  message: `parameter "${name}" is declared here and cannot take its value from an object; use valueFrom in a plan's globalParams or params, or in an execution`,
});

function invalidParameterProblem(name: string, value: Scalar, candidate: Candidate): Problem {
  const type = candidate.type ?? 'string';
  const shown = JSON.stringify(
    typeof value === 'string' && value.length > 100 ? `${value.slice(0, 100)}…` : value,
  );
  const allowed = Object.hasOwn(ALLOWED_VALUES, type)
    ? ALLOWED_VALUES[type]
    : 'a known type: string, number or boolean';
  return {
    severity: 'error',
    path: candidate.valuePath,
    reason: 'InvalidParameter',
    message: `parameter "${name}" is declared as ${type}, but its value is ${shown}; expected ${allowed}`,
  };
}

function missingParameterProblem(name: string, candidate: Candidate, at: MergeOptions['at']): Problem {
  const empty = candidate.value === '' ? 'its value is empty' : 'it has no value at any level';
  return {
    severity: at === 'plan' ? 'warning' : 'error',
    path: candidate.path,
    reason: 'MissingParameter',
    message: asWarning(
      'MissingParameter',
      `parameter "${name}" is required, but ${empty}; set it in the plan, the stage or spec.params of the execution`,
    ),
  };
}
