import { getOwn } from '../../core/json.js';
import { formatTruncatedList } from '../../core/text.js';
import { removeEscapes } from './near-miss.js';
import { findPlaceholders, positionOf } from './placeholders.js';
import type { Placeholder } from './placeholders.js';
import type { Scalar } from '../schema/common.js';
import { describeTruncatedBody, hasTruncatedBody } from '../snapshot/body-excerpt.js';

/** The reasons why a template cannot be rendered. None of them is retryable. */
export type RenderReason =
  | 'InvalidPlaceholder'
  | 'UndefinedParameter'
  | 'UndefinedOutput'
  | 'OutputTruncated'
  | 'SecretOutputMissing'
  | 'UndefinedName'
  | 'InvalidManifest'
  | 'InvalidBody'
  | 'InvalidName'
  | 'InvalidURL'
  | 'InvalidSelector'
  | 'InvalidHeader';

/** Thrown when a template cannot be rendered. The message is user-facing. */
export class RenderError extends Error {
  override readonly name = 'RenderError';
  /** Stable CamelCase reason, for statuses. */
  readonly reason: RenderReason;

  constructor(reason: RenderReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** For checks that go on without a value that cannot be rendered. Returns undefined instead of a {@link RenderError}. */
export function tryRender<T>(render: () => T): T | undefined {
  try {
    return render();
  } catch (error) {
    if (error instanceof RenderError) return undefined;
    throw error;
  }
}

/** The values that placeholders are rendered from. */
export interface RenderScope {
  /** Merged parameters. */
  params: Record<string, Scalar>;
  /** The `params` that a condition also reads as a boolean or number (S2.15). */
  untyped?: readonly string[];
  /** Has a key for each parameter that an earlier stage supplies. */
  passed?: Readonly<Record<string, unknown>> | undefined;
  /** Absent outside a `finally` stage, where its placeholder is literal text. Null if it was not recorded. */
  runPhase?: string | null | undefined;
  planName: string;
  executionName: string;
  /** `Execute` or `Revert`. */
  operation: string;
  /** Absent if the execution sets no mode. */
  mode?: string;
  /** Outputs of the finished actions in the same workflow instance, each with its `phase`. */
  outputs: Readonly<Record<string, object>>;
  /** A truncated response body renders as its excerpt instead of failing. Only for text that people read. */
  allowsExcerpts?: true;
  /** Every output renders as this text. Only for checks before a run. */
  outputStandIn?: string;
  /** The values of the action's `secrets`. Only for the fields that may contain them. */
  secrets?: Readonly<Record<string, string>>;
  /** A list or an object needs no `toJson`. Only for a rollback, which can no longer be edited when it runs. */
  insertsStructures?: true;
}

/** A string split at its placeholders. `texts` has one more element than `placeholders`. */
export interface Template {
  source: string;
  texts: string[];
  placeholders: Placeholder[];
}

/** Splits a string at its placeholders. Throws `InvalidPlaceholder`. */
export function parseTemplate(
  source: string,
  { secrets, runPhase }: Pick<RenderScope, 'runPhase'> & { secrets?: object | undefined },
): Template {
  const { placeholders: found, problems } = findPlaceholders(source, secrets);
  // Outside a finally stage, this name is literal text.
  const placeholders = found.filter(
    ({ reference }) =>
      runPhase !== undefined || reference.kind !== 'builtIn' || reference.name !== 'runPhase',
  );
  const error = problems.find((problem) => problem.severity === 'error');
  if (error !== undefined) throw new RenderError('InvalidPlaceholder', error.message);
  const texts: string[] = [];
  let at = 0;
  for (const placeholder of placeholders) {
    texts.push(removeEscapes(source.slice(at, placeholder.start)));
    at = placeholder.end;
  }
  texts.push(removeEscapes(source.slice(at)));
  return { source, texts, placeholders };
}

/**
 * Returns the value of a placeholder. `| default` applies if the value is missing or empty. Throws
 * `UndefinedParameter`, `UndefinedOutput`, `OutputTruncated` or `UndefinedName`.
 */
export function resolvePlaceholder(template: Template, placeholder: Placeholder, scope: RenderScope): Scalar {
  const { fallback, isJson } = placeholder;
  const value = readValue(placeholder, scope);
  if (isJson === true && value !== undefined) return JSON.stringify(value);
  if ((value === undefined || value === null || value === '') && fallback !== undefined) return fallback;
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return value;
  return throwUndefinedValue(template, placeholder, value, scope);
}

/** The value of a placeholder that is a whole, unquoted JSON or YAML value. */
export function resolveWholeValue(template: Template, placeholder: Placeholder, scope: RenderScope): unknown {
  const value = readValue(placeholder, scope);
  const isStructure = scope.insertsStructures === true && typeof value === 'object' && value !== null;
  if (value !== undefined && (placeholder.isJson === true || isStructure)) return value;
  const scalar = resolvePlaceholder(template, placeholder, scope);
  return readsSecret(placeholder) ? scalar : inferYamlScalar(scalar);
}

function readValue(placeholder: Placeholder, scope: RenderScope): unknown {
  const { reference, text } = placeholder;
  switch (reference.kind) {
    case 'param':
      return (
        getOwn(scope.params, reference.name) ??
        (readsDeclaredOutput(placeholder, scope) ? scope.outputStandIn : undefined)
      );
    case 'output':
      return scope.outputStandIn ?? readOutput(reference, text, scope);
    case 'secret':
      return getOwn(scope.secrets, reference.name);
    case 'builtIn':
      return scope[reference.name];
  }
}

/** Whether a placeholder reads a declared output. Such a value is never trusted to contain syntax (S8.5). */
export const readsDeclaredOutput = ({ reference }: Placeholder, scope?: RenderScope): boolean =>
  reference.kind === 'param'
    ? Object.hasOwn(scope?.passed ?? {}, reference.name)
    : reference.kind === 'output' && reference.path[0] === 'values';

export const readsSecret = ({ reference }: Placeholder): boolean =>
  reference.kind === 'secret' || (reference.kind === 'output' && reference.path[0] === 'secrets');

function readOutput(
  { action, path }: { action: string; path: readonly string[] },
  placeholder: string,
  scope: RenderScope,
): unknown {
  const outputs = getOwn(scope.outputs, action) as object | undefined;
  const value = path.reduce<unknown>(getOwn, outputs);
  if (path.join('.') !== 'httpResponse.body' || !hasTruncatedBody(outputs)) return value;
  if (scope.allowsExcerpts === true) return `${typeof value === 'string' ? value : ''}…`;
  throw new RenderError('OutputTruncated', `${placeholder}: ${describeTruncatedBody(action)}`);
}

/**
 * Infers the YAML type of a value that fills a whole unquoted scalar. A string becomes a number or boolean only if it
 * round-trips exactly ("1.10" and "007" would change, so they stay strings). The result is never null, which would
 * delete a field in a patch.
 */
export function inferYamlScalar(value: Scalar): Scalar {
  if (typeof value !== 'string') return value;
  if (value === 'true') return true;
  if (value === 'false') return false;
  if (!/^-?[0-9]/.test(value) || value.length > 32) return value;
  const number = Number(value);
  return Number.isFinite(number) && String(number) === value ? number : value;
}

function throwUndefinedValue(
  template: Template,
  placeholder: Placeholder,
  found: unknown,
  scope: RenderScope,
): never {
  const { reference, text, start } = placeholder;
  const { line, column } = positionOf(template.source, start);
  const where = template.source.includes('\n') ? `${text} at line ${line}, column ${column}` : text;
  switch (reference.kind) {
    case 'param':
      if (readsDeclaredOutput(placeholder, scope))
        throw new RenderError(
          'UndefinedOutput',
          `${where}: the earlier stage has no value for parameter "${reference.name}"; set the parameter in the execution`,
        );
      throw new RenderError(
        'UndefinedParameter',
        `${where}: parameter "${reference.name}" has no value; known parameters: ${formatKeys(scope.params)}. Give it a value, or a default in the workflow`,
      );
    case 'output': {
      const action = `action "${reference.action}"`;
      if (!Object.hasOwn(scope.outputs, reference.action)) {
        throw new RenderError(
          'UndefinedOutput',
          `${where}: ${action} has no outputs here; finished actions in this workflow: ${formatKeys(scope.outputs)}`,
        );
      }
      const path = reference.path.join('.');
      const problem =
        typeof found === 'object' && found !== null
          ? `output "${path}" of ${action} is not a single value; use one of its fields: ${formatKeys(found)}; or add "| toJson"`
          : found === null
            ? `output "${path}" of ${action} is null; add a default to the placeholder`
            : `${action} has no output "${path}"; ${describeNearest(scope.outputs[reference.action] ?? {}, reference.path)}`;
      throw new RenderError('UndefinedOutput', `${where}: ${problem}`);
    }
    case 'secret':
      throw new RenderError('UndefinedName', `${where}: the secret has no value`);
    case 'builtIn':
      throw new RenderError(
        'UndefinedName',
        `${where}: the execution sets no ${reference.name}; set it, or add a default: {{ .${reference.name} | default "VALUE" }}`,
      );
  }
}

/** Lists the keys at the last step of a path that exists. */
function describeNearest(outputs: object, path: readonly string[]): string {
  for (let length = path.length - 1; length > 0; length -= 1) {
    const parent = path.slice(0, length);
    const value = parent.reduce<unknown>(getOwn, outputs);
    if (typeof value === 'object' && value !== null) return `${parent.join('.')} has ${formatKeys(value)}`;
  }
  return `it has ${formatKeys(outputs)}`;
}

const formatKeys = (object: object): string => formatTruncatedList(Object.keys(object), 20) || 'none';
