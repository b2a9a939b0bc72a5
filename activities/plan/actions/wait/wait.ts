import { formatDuration } from '../../../../api/core/duration.js';
import { findByPath, readJsonPath, toComparableText } from '../../../../api/core/json-path.js';
import { evaluateObjectCondition } from '../../../../api/core/object-condition.js';
import type { ConditionResult } from '../../../../api/core/object-condition.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { RenderScope } from '../../../../api/plan/template/render.js';
import type { WaitAction } from '../../../../api/plan/types.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import type { WatchPool } from '../../objects/watch-pool.js';
import type { Attempt, AttemptResult, Handler } from '../../attempt/handler.js';
import { cutText, printable } from '../../../../api/core/text.js';

/** Maximum number of characters of a value quoted in a message. */
const QUOTED_CHARACTERS = 120;
const DEADLINE_MARGIN_MS = 200;

/** Handles waits for objects. A wait for a duration is a workflow timer and never reaches this handler. */
export function createWaitHandler(watches: WatchPool): Handler {
  return {
    run: (attempt) => run(attempt, watches),
    undo: () =>
      Promise.resolve({ kind: 'skipped', reason: 'NothingToUndo', message: 'a wait changes nothing' }),
    settle: () =>
      Promise.resolve({
        kind: 'failed',
        reason: 'Interrupted',
        message: 'the wait was interrupted; it changes nothing',
        effect: 'None',
      }),
  };
}

/** Evaluates an object, which is null while it does not exist. */
type Evaluator = (object: KubeObject | null) => ConditionResult;

async function run(attempt: Attempt, watches: WatchPool): Promise<AttemptResult> {
  const { action, kube, signal, task } = attempt;
  const { wait } = action;
  const wanted = wait === undefined ? undefined : renderWaitTarget(wait, attempt);
  if (wait === undefined || wanted === undefined) {
    return {
      kind: 'failed',
      reason: 'InvalidAction',
      message: 'the action has no "wait.for" with a condition or a jsonPath; specify what to wait for',
      effect: 'None',
    };
  }
  const { key, evaluate, shown } = wanted;
  const { failWhen } = wait;
  // If the cluster does not respond to the first read, the error is reported and retried. Later outages are simply
  // waited out.
  let last = evaluate((await kube.get(key, { signal })) ?? null);
  let present = false;
  const check = (found: KubeObject | undefined): 'met' | 'failed' | undefined => {
    present = found !== undefined;
    last = evaluate(found ?? null);
    if (last.holds) return 'met';
    if (failWhen !== undefined && evaluateObjectCondition(failWhen, found ?? null).holds) return 'failed';
    return undefined;
  };
  // Stops just before the deadline, so that it can report the last observed state.
  const timeoutMs = attempt.deadline - Date.now() - DEADLINE_MARGIN_MS;
  const owner = { kube, id: `${attempt.identity} ${kube.server}` };
  try {
    switch (await watches.until(owner, key, check, { signal, timeoutMs })) {
      case 'met':
        return { kind: 'succeeded', message: `${describeKey(key)}: ${shown}` };
      case 'failed':
        return {
          kind: 'failed',
          reason: 'FailWhen',
          message: `${describeKey(key)} matches failWhen: ${shorten(failWhen ?? '')} (while waiting for: ${shown})`,
          effect: 'None',
        };
      case undefined:
    }
  } catch (error) {
    if (!signal.aborted) throw error;
    if (signal.reason !== 'timeout') return { kind: 'interrupted', effect: 'None' };
  }
  return {
    kind: 'failed',
    reason: 'Timeout',
    message: `${describeKey(key)} did not meet the condition within ${formatDuration(task.timeoutMs)}: ${shown}${describeLastState(present, last)}`,
    effect: 'None',
  };
}

/** Returns a suffix such as ` (it does not exist; …)`, or an empty string. */
function describeLastState(present: boolean, { why }: ConditionResult): string {
  const parts = [present ? undefined : 'it does not exist', why].filter((part) => part !== undefined);
  return parts.length === 0 ? '' : ` (${parts.join('; ')})`;
}

function renderWaitTarget(
  wait: WaitAction,
  { scope, task }: Attempt,
): { key: ObjectKey; evaluate: Evaluator; shown: string } | undefined {
  const evaluate = createEvaluator(wait, scope);
  if (wait.for === undefined || evaluate === undefined) return undefined;
  const namespace = renderString(wait.for.namespace ?? '', scope) || task.run.namespace;
  const key = {
    apiVersion: renderString(wait.for.apiVersion, scope),
    kind: renderString(wait.for.kind, scope),
    namespace,
    name: renderString(wait.for.name, scope),
  };
  return { key, ...evaluate };
}

const shorten = (text: string): string => cutText(printable(text), QUOTED_CHARACTERS, '…');

function createEvaluator(
  wait: WaitAction,
  scope: RenderScope,
): { evaluate: Evaluator; shown: string } | undefined {
  const { condition, jsonPath } = wait;
  if (condition !== undefined) {
    return {
      evaluate: (object) => evaluateObjectCondition(condition, object),
      shown: shorten(condition),
    };
  }
  if (jsonPath === undefined) return undefined;
  const path = readJsonPath(jsonPath);
  if (!path.ok) return undefined;
  const value = wait.value === undefined ? undefined : renderString(wait.value, scope);
  return {
    evaluate(object) {
      const found = findByPath(path.steps, object).map(toComparableText);
      if (value === undefined ? found.length > 0 : found.includes(value)) return { holds: true };
      const [first] = found;
      if (first === undefined) return { holds: false, why: 'there is no such field' };
      return {
        holds: false,
        why: `it is ${JSON.stringify(cutText(printable(first), QUOTED_CHARACTERS, '…'))}`,
      };
    },
    shown: value === undefined ? `has ${jsonPath}` : `${jsonPath} is ${JSON.stringify(value)}`,
  };
}
