/** Decides, from the objects that a Wait watches, whether it ends or continues. */
import { isMissingFieldError, isNoValueError } from '../../../../api/core/expressions/cel.js';
import { readJsonPath } from '../../../../api/core/expressions/json-path.js';
import { isObject } from '../../../../api/core/json.js';
import { readsObjectList } from '../../../../api/core/object-condition.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import { quoteLiveText, quoteLiveValue } from '../../../../api/plan/quote-live-value.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { RenderScope } from '../../../../api/plan/template/render.js';
import type { WaitAction } from '../../../../api/plan/types.js';
import type { KubeObject } from '../../../../kube/object.js';
import { evaluateReadiness } from './readiness.js';
import { createConditionEvaluator, createPathEvaluator, evaluateListCondition } from './wait-condition.js';
import type { Evaluator, WaitResult } from './wait-condition.js';

/** The state of a wait. `detail` follows the name of what is watched in a message. */
export type WaitVerdict =
  /** A `doubt` is shown as a warning. */
  | { kind: 'met'; note?: string; doubt?: string }
  | { kind: 'failed'; reason: 'FailWhen' | 'NeverReady'; detail: string }
  /** `isReported` means that status shows `why` while the wait continues, and not only after a timeout. */
  | { kind: 'waiting'; why: string | undefined; isReported: boolean };

export interface WaitJudge {
  /** What the wait tests, for messages. */
  shown: string;
  /** Evaluates the object, of which there is none while it does not exist, or all that the selector matches. */
  judge: (objects: readonly KubeObject[]) => WaitVerdict;
}

const NAMED_OBJECTS = 5;

interface JudgeOptions {
  /** Whether the watched kind has a status subresource. */
  expectsStatus: boolean;
  /** A run that an earlier release began takes evidence against as a mere doubt. */
  isLenient?: boolean;
}

export function createWaitJudge(written: WaitAction, scope: RenderScope, options: JudgeOptions): WaitJudge {
  // The kind decides what a message may show.
  const wait = {
    ...written,
    for: written.for && { ...written.for, kind: renderString(written.for.kind, scope) },
  };
  const { evaluate, shown } = createTest(wait, scope, options);
  const { isLenient = false } = options;
  const { failWhen } = wait;
  const fails = failWhen === undefined ? undefined : createConditionEvaluator(failWhen, wait);
  const failure = (which: string): WaitVerdict => ({
    kind: 'failed',
    reason: 'FailWhen',
    detail: `${which}matches failWhen: ${quoteLiveText(failWhen ?? '')} (while waiting for: ${shown})`,
  });
  const judge =
    wait.for?.selector === undefined
      ? judgeOne(wait, { evaluate, fails, failure, isLenient })
      : judgeAll(wait, { evaluate: memoize(evaluate), fails: fails && memoize(fails), failure, isLenient });
  const ignoresReplaced = wait.ready === true && wait.for?.selector !== undefined && failWhen === undefined;
  return { shown, judge: ignoresReplaced ? withoutReplacedPods(judge) : judge };
}

/** A ReplicaSet replaces an evicted pod under another name, and leaves the failed one until it is garbage-collected. */
function withoutReplacedPods(judge: WaitJudge['judge']): WaitJudge['judge'] {
  const isReplaced = ({ kind, metadata, status }: KubeObject): boolean =>
    kind === 'Pod' &&
    isObject(status) &&
    status.phase === 'Failed' &&
    metadata.ownerReferences?.some((owner) => owner.kind === 'ReplicaSet') === true;
  return (objects) => {
    const names = objects.filter(isReplaced).map(({ metadata }) => metadata.name);
    if (names.length === 0) return judge(objects);
    const listed = formatTruncatedList(names, NAMED_OBJECTS);
    if (names.length === objects.length)
      return stillWaiting(`the failed pods have not been replaced: ${listed}`);
    const verdict = judge(objects.filter((object) => !isReplaced(object)));
    return verdict.kind === 'met'
      ? { ...verdict, note: `ignoring failed pods of a ReplicaSet: ${listed}` }
      : verdict;
  };
}

interface Tests {
  evaluate: Evaluator;
  fails: Evaluator | undefined;
  failure: (which: string) => WaitVerdict;
  isLenient: boolean;
}

function judgeOne(wait: WaitAction, { evaluate, fails, failure, isLenient }: Tests): WaitJudge['judge'] {
  return ([object = null]) => {
    const result = evaluate(object);
    if (result.isTerminal) return neverReady('', result);
    const failed = fails?.(object);
    if (failed?.holds === true) return failure('');
    if (result.holds)
      return withGuardError({ kind: 'met', doubt: result.doubt }, object === null ? [] : [failed], isLenient);
    const { why, isHeld = false } = failed?.isHeld === true ? failed : result;
    const parts = [...(object === null ? ['it does not exist'] : []), ...(why === undefined ? [] : [why])];
    return { kind: 'waiting', why: parts.join('; ') || undefined, isReported: isHeld || wait.ready === true };
  };
}

function judgeAll(wait: WaitAction, { evaluate, fails, failure, isLenient }: Tests): WaitJudge['judge'] {
  const { condition = '', failWhen = '', allowEmpty = false } = wait;
  const judgeTest = (objects: readonly KubeObject[]): WaitVerdict => {
    if (condition !== '' && readsObjectList(condition)) {
      const { holds, why } = evaluateListCondition(condition, objects, wait);
      return holds ? { kind: 'met' } : stillWaiting(why ?? describeMatches(objects));
    }
    if (objects.length === 0)
      return allowEmpty ? { kind: 'met' } : stillWaiting('no object matches, and wait.allowEmpty is not set');
    const pending = objects.filter((object) => !evaluate(object).holds);
    const hopeless = pending.find((object) => evaluate(object).isTerminal);
    if (hopeless !== undefined)
      return neverReady(`includes ${hopeless.metadata.name}, which `, evaluate(hopeless));
    const names = pending.map((object) => withReason(object, evaluate(object)));
    const doubted = objects.find((object) => evaluate(object).doubt !== undefined);
    return pending.length === 0
      ? { kind: 'met', doubt: doubted && `${doubted.metadata.name}: ${evaluate(doubted).doubt}` }
      : stillWaiting(
          `${pending.length} of ${objects.length} not yet: ${formatTruncatedList(names, NAMED_OBJECTS)}`,
        );
  };
  return (objects) => {
    const verdict = judgeTest(objects);
    if (verdict.kind === 'failed' || fails === undefined) return verdict;
    if (readsObjectList(failWhen)) {
      const guard = evaluateListCondition(failWhen, objects, wait);
      return guard.holds ? failure('') : withGuardError(verdict, [guard], isLenient);
    }
    const failed = objects.find((object) => fails(object).holds);
    return failed === undefined
      ? withGuardError(verdict, objects.map(fails), isLenient)
      : failure(`includes ${failed.metadata.name}, which `);
  };
}

/** A field that reports an error is usually absent from a healthy object, but it may also be misspelled. */
function withGuardError(
  verdict: WaitVerdict,
  guards: readonly (WaitResult | undefined)[],
  isLenient: boolean,
): WaitVerdict {
  const errors = guards.flatMap((guard) => guard?.why ?? []);
  const why = errors.find((error) => !isNoValueError(error)) ?? errors[0];
  if (verdict.kind !== 'met' || why === undefined) return verdict;
  const held = guards.find((guard) => guard?.isHeld);
  if (held !== undefined) return stillWaiting(`wait.failWhen matches, but ${held.why}`);
  const text = `wait.failWhen could not be evaluated: ${why}`;
  if (!isNoValueError(why) && !isLenient) return stillWaiting(text);
  return isMissingFieldError(why) ? { ...verdict, note: text } : { ...verdict, doubt: text };
}

const stillWaiting = (why: string): WaitVerdict => ({ kind: 'waiting', why, isReported: true });

const neverReady = (which: string, { why }: WaitResult): WaitVerdict => ({
  kind: 'failed',
  reason: 'NeverReady',
  detail: `${which}will not become ready: ${why}`,
});

const withReason = ({ metadata }: KubeObject, { why }: WaitResult): string =>
  why === undefined ? metadata.name : `${metadata.name} (${why})`;

function describeMatches(objects: readonly KubeObject[]): string {
  const names = formatTruncatedList(
    objects.map(({ metadata }) => metadata.name),
    NAMED_OBJECTS,
  );
  return objects.length === 0 ? 'no object matches' : `${objects.length} match: ${names}`;
}

/** A change replaces one object of the list, so the others need not be evaluated again. */
function memoize(evaluate: Evaluator): Evaluator {
  const results = new WeakMap<KubeObject, WaitResult>();
  return (object) => {
    if (object === null) return evaluate(object);
    const result = results.get(object) ?? evaluate(object);
    results.set(object, result);
    return result;
  };
}

function createTest(
  wait: WaitAction,
  scope: RenderScope,
  { expectsStatus, isLenient }: JudgeOptions,
): { evaluate: Evaluator; shown: string } {
  const { condition, jsonPath, ready, ignoreGeneration = false } = wait;
  if (condition !== undefined)
    return { evaluate: createConditionEvaluator(condition, wait), shown: quoteLiveText(condition) };
  if (ready === true)
    return {
      evaluate(object) {
        const result = evaluateReadiness(object, { ignoreGeneration, expectsStatus });
        return result.isDisputed && isLenient === true ? { holds: true, doubt: result.why } : result;
      },
      shown: 'ready',
    };
  if (jsonPath === undefined) return { evaluate: (object) => ({ holds: object !== null }), shown: 'exists' };
  const path = readJsonPath(jsonPath);
  const value = wait.value === undefined ? undefined : renderString(wait.value, scope);
  return {
    evaluate: path.ok
      ? createPathEvaluator(path.steps, value, wait)
      : () => ({ holds: false, why: path.problem }),
    // Once the wait has passed, the wanted value is the live one.
    shown:
      value === undefined
        ? `has ${jsonPath}`
        : `${jsonPath} is ${quoteLiveValue(value, { kind: wait.for?.kind })}`,
  };
}
