/** Action defaults, applied once when a run is compiled (bcs-drplan-controller: Action, RetryPolicy; S3.1, S3.3). */
import { DEFAULT_RETRY, isDefaultRetry } from './default-retry.js';
import { parseDuration } from '../../core/duration.js';
import { isObject } from '../../core/json.js';
import type { PerCluster, Retry } from '../snapshot/run.js';
import type { Action, ActionType, RetryPolicy, RollbackAction } from '../types.js';
import { descriptorOf, findDescriptor } from './table.js';

/** Default timeout of one attempt: 5 minutes. */
export const DEFAULT_TIMEOUT_MS = 300_000;
/** The maximum timeout, also used for `0s` (no limit): 30 days. A larger value is most likely a typo. */
export const MAX_TIMEOUT_MS = 30 * 24 * 3_600_000;
/** Maximum delay between two attempts. */
export const MAX_RETRY_INTERVAL_MS = DEFAULT_RETRY.maxIntervalMs;

/**
 * The timeout of one attempt, in milliseconds. The default depends on the type (usually 5 minutes); `0s` means 30 days.
 */
export function timeoutOf(action: Pick<Action, 'timeout' | 'type'>): number {
  const written = parseDuration(action.timeout ?? '');
  if (written === 0) return MAX_TIMEOUT_MS;
  return written ?? findDescriptor(action.type)?.timeoutMs ?? DEFAULT_TIMEOUT_MS;
}

/** The backoff multiplier: at least 1, default 2. */
export function multiplierOf(policy: RetryPolicy | undefined): number {
  const value = Number(policy?.backoffMultiplier ?? DEFAULT_RETRY.backoffMultiplier);
  return Number.isFinite(value) ? Math.max(1, value) : DEFAULT_RETRY.backoffMultiplier;
}

/**
 * Returns the action's retry policy with defaults applied.
 *
 * For a type with its own backoff (Job), the policy reruns a failure only if it differs from {3, 5s, 2.0}.
 * bcs-drplan-controller stored that default on every action, so it does not express the author's intent. `rerunJob`
 * records which case applies. API errors are retried either way.
 */
export function resolveRetryPolicy(action: Pick<Action, 'retryPolicy'>, type: ActionType): Retry {
  const policy = action.retryPolicy;
  const retry: Retry = {
    limit: policy?.limit ?? DEFAULT_RETRY.limit,
    intervalMs: parseDuration(policy?.interval ?? '') ?? DEFAULT_RETRY.intervalMs,
    backoffMultiplier: multiplierOf(policy),
    maxIntervalMs: MAX_RETRY_INTERVAL_MS,
  };
  if (descriptorOf(type).hasOwnBackoff !== true) return retry;
  return isDefaultRetry(retry) ? retry : { ...retry, rerunJob: true };
}

/**
 * The action's type-specific block, such as `http` or `job`. Undefined if the block is missing or the type is unknown.
 */
export function blockOf(action: Action | RollbackAction): unknown {
  const field = findDescriptor(action.type)?.field;
  return field === undefined ? undefined : (action as Record<string, unknown>)[field];
}

/**
 * The operation of an action that writes objects, unrendered (it may contain placeholders). Defaults to Create.
 * Undefined for types without operations.
 */
export function operationOf(action: Action | RollbackAction): string | undefined {
  if (findDescriptor(action.type)?.operations === undefined) return undefined;
  const block = blockOf(action) as { operation?: string } | undefined;
  return block?.operation || 'Create';
}

/**
 * Whether the prior state is captured before the action runs. True for any operation except a literal Create (S3.15).
 */
export function needsCapture(action: Action): boolean {
  const operation = operationOf(action);
  return operation === undefined ? findDescriptor(action.type)?.captures === true : operation !== 'Create';
}

/** Whether the action needs a custom rollback if its operation is Patch (S3.53). */
export const needsRollbackForPatch = (action: Action): boolean =>
  findDescriptor(action.type)?.undoesPatch !== true;

/** Whether the action has no side effects, and so nothing to undo. */
export function changesNothing(action: Action): boolean {
  const block = blockOf(action);
  return block !== undefined && findDescriptor(action.type)?.changesNothing?.(block) === true;
}

/** Whether an action or its custom rollback writes objects with its own field manager. */
export const managesFields = (action: Action): boolean =>
  [action.type, rollbackOf(action)?.type].some((type) => findDescriptor(type)?.operations !== undefined);

export function acceptsTarget(action: Action | RollbackAction): boolean {
  const [{ targetable, targetNeeds } = {}, block] = [findDescriptor(action.type), blockOf(action)];
  return (
    targetable === true &&
    (targetNeeds === undefined || (isObject(block) && block[targetNeeds] !== undefined))
  );
}

export function isInterruptible(action: Action): boolean {
  const block = blockOf(action);
  return (
    action.interruptible ?? (block === undefined || findDescriptor(action.type)?.runsToEnd?.(block) !== true)
  );
}

/** Values of `clusterExecutionMode`, as in bcs-drplan-controller. */
export const CLUSTER_EXECUTION_MODES: readonly string[] = ['Global', 'PerCluster'];

/**
 * Returns the options for running an action separately in each cluster, or undefined if it runs once for all clusters.
 * Per-cluster execution requires `clusterExecutionMode: PerCluster`, `waitReady` and a type that supports it
 * (Subscription, as in bcs-drplan-controller). Hooks in one cluster neither wait for hooks in another cluster nor stop
 * when those fail.
 */
export function resolvePerClusterOptions(action: Action): PerCluster | undefined {
  const { clusterExecutionMode: mode, type, waitReady, maxConcurrentClusters: limit } = action;
  if (mode !== 'PerCluster' || findDescriptor(type)?.perCluster !== true || waitReady !== true)
    return undefined;
  const isHook = Boolean(action.hookType) || action.hookCleanup !== undefined;
  return { ...(limit !== undefined && { limit }), ...(isHook && { independent: true }) };
}

/**
 * Returns an action's custom rollback as a standalone action. `type` defaults to the action's type, `name` is derived
 * from the action's name, and `target` defaults to the action's target if the rollback's type supports one (S5.47).
 */
export function rollbackOf(action: Action): Action | undefined {
  if (!isObject(action.rollback)) return undefined;
  const rollback = action.rollback as RollbackAction;
  const type = rollback.type ?? action.type;
  const target =
    rollback.target ?? (action.target && acceptsTarget({ ...rollback, type }) ? action.target : undefined);
  return {
    ...rollback,
    name: rollback.name ?? `${action.name}-rollback`,
    type,
    ...(target !== undefined && { target }),
    ...(action.secrets !== undefined && { secrets: { ...action.secrets, ...rollback.secrets } }),
  };
}
