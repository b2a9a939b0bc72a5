/** Evaluates a Wait's condition or JSONPath, and rejects status that describes an older spec (S3.62, S3.63). */
import { isObject } from '../../../../api/core/json.js';
import { isMissingFieldError } from '../../../../api/core/expressions/cel.js';
import { findByPath, toComparableText } from '../../../../api/core/expressions/json-path.js';
import type { JsonPathStep } from '../../../../api/core/expressions/json-path.js';
import { evaluateObjectCondition } from '../../../../api/core/object-condition.js';
import type { ConditionResult } from '../../../../api/core/object-condition.js';
import { quoteLiveText, quoteLiveValue } from '../../../../api/plan/quote-live-value.js';
import type { WaitAction } from '../../../../api/plan/types.js';
import type { KubeObject } from '../../../../kube/object.js';

/**
 * `isHeld` means that the object appears to match, so status must show `why` the wait continues. `isTerminal` means
 * that it will never match. `isDisputed` means that it reports readiness, and also the opposite. `doubt` is why a result
 * that holds proves little.
 */
export type WaitResult = ConditionResult & {
  isHeld?: true;
  isTerminal?: true;
  isDisputed?: true;
  doubt?: string;
};

/** Evaluates an object, which is null while it does not exist. */
export type Evaluator = (object: KubeObject | null) => WaitResult;

const MAX_ERROR_CHARACTERS = 300;

/** CEL's errors can quote the value that they are about. A missing key is safe to show if the condition names it. */
function evaluateCondition(expression: string, subject: unknown, wait: WaitAction): ConditionResult {
  const { holds, why } = evaluateObjectCondition(expression, subject);
  if (why === undefined) return { holds };
  const missingKey = isMissingFieldError(why) ? why.split(': ').slice(1).join(': ') : undefined;
  const isHidden =
    wait.for?.kind === 'Secret' && (missingKey === undefined || !expression.includes(missingKey));
  return {
    holds,
    why: isHidden
      ? 'it cannot be evaluated, and the error is hidden because it may quote the Secret'
      : quoteLiveText(why, MAX_ERROR_CHARACTERS),
  };
}

/** Creates the evaluator of a CEL condition. */
export function createConditionEvaluator(expression: string, wait: WaitAction): Evaluator {
  const checksGeneration = wait.ignoreGeneration !== true && /\bstatus\b/.test(expression);
  return (object) => {
    const result = evaluateCondition(expression, object, wait);
    if (!result.holds || !checksGeneration || object === null) return result;
    const { status, metadata } = object;
    if (isBehind(status, metadata.generation)) return heldAsStale([status], object);
    // The condition depends on a stale entry if it stops holding once that entry's fields cannot be read.
    const stale: Observed[] = [];
    const masked = maskStaleConditions(status, metadata.generation, stale);
    const isCurrent =
      stale.length === 0 || evaluateObjectCondition(expression, { ...object, status: masked }).holds;
    if (isCurrent) return result;
    const named = stale.filter(({ type }) => expression.includes(String(type)));
    return heldAsStale(named.length > 0 ? named : stale, object);
  };
}

/** Evaluates a CEL condition on `objects`. It does not hold while a status that it may have read is stale. */
export function evaluateListCondition(
  expression: string,
  objects: readonly KubeObject[],
  wait: WaitAction,
): WaitResult {
  const result = evaluateCondition(expression, objects, wait);
  if (!result.holds || wait.ignoreGeneration === true || !/\bstatus\b/.test(expression)) return result;
  const stale = objects.find(({ status, metadata }) => isBehind(status, metadata.generation));
  if (stale === undefined) return result;
  const held = heldAsStale([stale.status as Observed], stale);
  return { ...held, why: `${stale.metadata.name}: ${held.why}` };
}

/** Creates the evaluator of a JSONPath. Without a `value`, any value matches. */
export function createPathEvaluator(
  steps: readonly JsonPathStep[],
  value: string | undefined,
  { match = defaultMatch(steps), ignoreGeneration, for: watched }: WaitAction,
): Evaluator {
  const isMatch = ({ found }: Branch): boolean =>
    found !== undefined && (value === undefined || toComparableText(found) === value);
  return (object) => {
    const branches = followPath(steps, object, []);
    const matches = branches.filter(isMatch);
    const other = branches.find((branch) => !isMatch(branch));
    if (object === null || matches.length === 0)
      return { holds: false, why: describeMismatch(branches, watched?.kind) };
    if (match === 'All' && other !== undefined) {
      const why = `only ${matches.length} of ${branches.length} entries match, and for another ${describeMismatch([other], watched?.kind)}; set wait.match to Any if one is enough`;
      return { holds: false, isHeld: true, why };
    }
    const generation = ignoreGeneration === true ? undefined : object.metadata.generation;
    const stale = matches.flatMap(({ parents }) => parents.find((one) => isBehind(one, generation)) ?? []);
    const isCurrent = match === 'All' ? stale.length === 0 : stale.length < matches.length;
    return isCurrent ? { holds: true } : heldAsStale(stale, object);
  };
}

/** A path such as `.status.conditions[*].type` asks whether an entry exists. */
function defaultMatch(steps: readonly JsonPathStep[]): 'All' | 'Any' {
  const [list, last] = [steps.at(-2), steps.at(-1)];
  const isOfEntry = list?.kind === 'all' || list?.kind === 'filter';
  return isOfEntry && last?.kind === 'field' && ['type', 'name'].includes(last.name) ? 'Any' : 'All';
}

/** Where a path leads for one list entry. */
interface Branch {
  /** Undefined if the entry lacks the field, which must count as a mismatch. */
  found: unknown;
  /** The values along the path, starting at the object. */
  parents: unknown[];
}

function followPath([step, ...rest]: readonly JsonPathStep[], value: unknown, parents: unknown[]): Branch[] {
  const passed = [...parents, value];
  if (step === undefined) return [{ found: value, parents: passed }];
  const next = findByPath([step], value);
  if (next.length === 0) return [{ found: undefined, parents }];
  return next.flatMap((item) => followPath(rest, item, passed));
}

function describeMismatch(branches: readonly Branch[], kind: string | undefined): string {
  const first = branches.find(({ found }) => found !== undefined);
  if (first === undefined) return 'there is no such field';
  return `it is ${quoteLiveValue(first.found, { kind })}`;
}

/** A status or one of its conditions. */
interface Observed {
  observedGeneration: number;
  type?: unknown;
}

/** Some controllers write the generation as text. Others write a hash, which cannot be compared. */
export const isOlderGeneration = (observed: unknown, generation = 0): boolean =>
  /^-?\d+$/.test(String(observed)) && Number(observed) < generation;

const isBehind = (value: unknown, generation: number | undefined): value is Observed =>
  isObject(value) && generation !== undefined && isOlderGeneration(value.observedGeneration, generation);

/** Reduces each stale entry of a `conditions` list to its type, and adds the entry to `stale`. */
function maskStaleConditions(value: unknown, generation: number | undefined, stale: Observed[]): unknown {
  const descend = (item: unknown): unknown => maskStaleConditions(item, generation, stale);
  const mask = (item: unknown): unknown => {
    if (!isBehind(item, generation)) return item;
    stale.push(item);
    return { type: item.type };
  };
  if (Array.isArray(value)) return value.map(descend);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [
      key,
      key === 'conditions' && Array.isArray(item) ? item.map(mask) : descend(item),
    ]),
  );
}

function heldAsStale([first]: readonly Observed[], { status, metadata }: KubeObject): WaitResult {
  const what =
    first === status || typeof first?.type !== 'string'
      ? 'its status'
      : `its condition ${quoteLiveText(first.type)}`;
  const why = `${what} is stale: observedGeneration is ${first?.observedGeneration}, but metadata.generation is ${metadata.generation}; set wait.ignoreGeneration if its controller does not update that field`;
  return { holds: false, isHeld: true, why };
}
