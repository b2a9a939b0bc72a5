import { formatDuration } from '../../../../api/core/duration.js';
import { readJsonPath } from '../../../../api/core/json-path.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { RenderScope } from '../../../../api/plan/template/render.js';
import type { WaitAction } from '../../../../api/plan/types.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import type { WatchPool } from '../../objects/watch-pool.js';
import type { Attempt, AttemptResult, Handler } from '../../attempt/handler.js';
import { createConditionEvaluator, createPathEvaluator, shortenValue } from './wait-condition.js';
import type { Evaluator, WaitResult } from './wait-condition.js';

const REPORT_INTERVAL_MS = 1000;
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
  const fails = failWhen === undefined ? undefined : createConditionEvaluator(failWhen, wait);
  // If the cluster does not respond to the first read, the error is reported and retried. Later outages are simply
  // waited out.
  let last = evaluate((await kube.get(key, { signal })) ?? null);
  let present = false;
  const check = (found: KubeObject | undefined): 'met' | 'failed' | undefined => {
    present = found !== undefined;
    last = evaluate(found ?? null);
    if (last.holds) return 'met';
    const failure = fails?.(found ?? null);
    if (failure?.isHeld === true) last = failure;
    return failure?.holds === true ? 'failed' : undefined;
  };
  // Stops just before the deadline, so that it can report the last observed state.
  const timeoutMs = attempt.deadline - Date.now() - DEADLINE_MARGIN_MS;
  const owner = { kube, id: `${attempt.identity} ${kube.server}` };
  const stopReporting = reportWhileHeld(attempt, `waiting for ${describeKey(key)}: ${shown}`, () => last);
  try {
    switch (await watches.until(owner, key, check, { signal, timeoutMs })) {
      case 'met':
        return { kind: 'succeeded', message: `${describeKey(key)}: ${shown}` };
      case 'failed':
        return {
          kind: 'failed',
          reason: 'FailWhen',
          message: `${describeKey(key)} matches failWhen: ${shortenValue(failWhen ?? '')} (while waiting for: ${shown})`,
          effect: 'None',
        };
      case undefined:
    }
  } catch (error) {
    if (!signal.aborted) throw error;
    if (signal.reason !== 'timeout') return { kind: 'interrupted', effect: 'None' };
  } finally {
    stopReporting();
  }
  return {
    kind: 'failed',
    reason: 'Timeout',
    message: `${describeKey(key)} did not meet the condition within ${formatDuration(task.timeoutMs)}: ${shown}${describeLastState(present, last)}`,
    effect: 'None',
  };
}

/** Returns a suffix such as ` (it does not exist; …)`, or an empty string. */
function describeLastState(present: boolean, { why }: WaitResult): string {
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

function createEvaluator(
  wait: WaitAction,
  scope: RenderScope,
): { evaluate: Evaluator; shown: string } | undefined {
  const { condition, jsonPath } = wait;
  if (condition !== undefined) {
    return { evaluate: createConditionEvaluator(condition, wait), shown: shortenValue(condition) };
  }
  if (jsonPath === undefined) return undefined;
  const path = readJsonPath(jsonPath);
  if (!path.ok) return undefined;
  const value = wait.value === undefined ? undefined : renderString(wait.value, scope);
  return {
    evaluate: createPathEvaluator(path.steps, value, wait),
    shown: value === undefined ? `has ${jsonPath}` : `${jsonPath} is ${JSON.stringify(value)}`,
  };
}

/**
 * Keeps status informed while the wait is held. It polls, because a report that closely follows another is dropped.
 *
 * @returns a function that stops reporting
 */
function reportWhileHeld(attempt: Attempt, waitingFor: string, latest: () => WaitResult): () => void {
  let wasHeld = false;
  const timer = setInterval(() => {
    const { isHeld = false, why } = latest();
    wasHeld ||= isHeld;
    if (wasHeld) attempt.reportProgress(isHeld ? `${waitingFor} (${why})` : waitingFor);
  }, REPORT_INTERVAL_MS);
  return () => clearInterval(timer);
}
