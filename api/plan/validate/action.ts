import {
  blockOf,
  changesNothing,
  CLUSTER_EXECUTION_MODES,
  MAX_RETRY_INTERVAL_MS,
  MAX_TIMEOUT_MS,
  needsRollbackForPatch,
  operationOf,
  resolvePerClusterOptions,
  rollbackOf,
  timeoutOf,
  acceptsTarget,
} from '../actions/action-defaults.js';
import type { ActionDescriptor } from '../actions/descriptor.js';
import { checkRollbackInput } from '../actions/exec.js';
import {
  ACTION_TYPES,
  ACTIONS,
  descriptorOf,
  findDescriptor,
  isActionType,
  filterActionTypes,
} from '../actions/table.js';
import { isStepType, traitsOf } from '../actions/traits.js';
import { formatDuration, parseDuration } from '../../core/duration.js';
import { HOOK_TYPES, hookOf, isRollbackHook } from '../order/hooks.js';
import { isObject } from '../../core/json.js';
import type { Problem } from '../../core/problem.js';
import { rollbackSchema } from '../schema/actions/action.js';
import type { Action, ActionType, RetryPolicy } from '../types.js';
import { ROLLBACK_ADVICE } from '../undo/job-work.js';
import { checkWhen } from '../when/when.js';
import { error, readField, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { checkName } from './names.js';
import { isTemplated } from './sample.js';
import { checkResultExpressions } from './declared-outputs.js';
import { checkTargetAuth } from './cloud-auth.js';
import { lacksUndo } from '../undo/missing-undo.js';
import { checkAccept } from './consent.js';

const MAX_MULTIPLIER = 100;

/** Validates one action and its custom rollback. Names, order and references are validated with the workflow. */
export function checkAction(action: Action, path: string): Problem[] {
  return [
    ...checkStep(action, path),
    ...(action.when === undefined ? [] : checkCondition(action.when, `${path}.when`)),
    ...checkHookType(action, `${path}.hookType`),
    ...checkHookCleanup(action, `${path}.hookCleanup`),
    ...checkEmergency(action, `${path}.emergency`),
    ...checkRollback(action, path),
  ];
}

function checkEmergency({ emergency, type, name }: Action, path: string): Problem[] {
  if (emergency === undefined) return [];
  if (findDescriptor(type)?.asksUser !== true)
    return checkTimes({ name, type, timeout: emergency.timeout }, path);
  const message = `is not allowed on an action of type ${type}; to leave it out in an emergency, use when: runMode != "Emergency"`;
  return [error(path, 'UnsupportedField', message)];
}

function checkHookType({ hookType, type }: Action, path: string): Problem[] {
  if (isUnset(hookType)) return [];
  const hook = hookOf({ hookType });
  if (hook === undefined) {
    return [
      error(
        path,
        'InvalidField',
        `is ${formatFieldValue(hookType)}; must be one of ${HOOK_TYPES.join(', ')}`,
      ),
    ];
  }
  const descriptor = findDescriptor(type);
  if (hook.mode !== 'Rollback' || descriptor?.asksUser !== true) return [];
  const message = `is ${hookType}, but a revert cannot wait for a user, because it must not stop halfway; remove the ${descriptor.field}`;
  return [error(path, 'UnsupportedField', message)];
}

function checkHookCleanup(action: Action, path: string): Problem[] {
  if (isUnset(action.hookCleanup) || !isActionType(action.type)) return [];
  if (descriptorOf(action.type).creates !== true) {
    const message = `has no effect on an action of type ${action.type}, which creates no object`;
    return [warning(path, 'IgnoredField', message)];
  }
  const operation = operationOf(action);
  if (operation !== 'Patch' && operation !== 'Delete') return [];
  return [
    warning(path, 'IgnoredField', `has no effect with operation ${operation}, which creates no object`),
  ];
}

/** Validates the `when` of an action or a stage. */
export function checkCondition(when: string, path: string): Problem[] {
  return checkWhen(when).map((problem) => ({ ...problem, path }));
}

/** The checks common to an action and a custom rollback. */
function checkStep(action: Action, path: string): Problem[] {
  const { type } = action;
  const common = [
    ...checkAccept(action.accept, `${path}.accept`, 'action'),
    ...checkPerCluster(action, path),
    ...checkTarget(action, `${path}.target`),
    ...checkTargetAuth(action.target?.auth, `${path}.target.auth`),
    ...checkSite(action, `${path}.site`),
    ...checkTimes(action, path),
    ...checkRetry(action.retryPolicy, `${path}.retryPolicy`),
  ];
  if (!isActionType(type)) return [...common, ...checkUnknownType(type, path)];
  return [
    ...common,
    ...checkBlocks(action, type, path),
    ...checkOperation(action, type, path),
    ...checkResultExpressions(action, path),
  ];
}

function checkSite({ site, type }: Action, path: string): Problem[] {
  if (site === undefined) return [];
  const { fallbackAfter } = site;
  const ms = parseDuration(fallbackAfter ?? '') ?? 0;
  if (fallbackAfter !== undefined && (ms < 1000 || ms > MAX_TIMEOUT_MS)) {
    const message = `is ${formatFieldValue(fallbackAfter)}; must be a duration from 1s to 720h, such as 30s`;
    return [error(`${path}.fallbackAfter`, 'InvalidField', message)];
  }
  return isActionType(type) && isStepType(type)
    ? [
        warning(
          path,
          'IgnoredField',
          `has no effect on an action of type ${type}, which connects to nothing itself`,
        ),
      ]
    : [];
}

function checkUnknownType(type: string, path: string): Problem[] {
  const message = `is ${formatFieldValue(type)}; must be one of ${ACTION_TYPES.join(', ')}`;
  return [error(`${path}.type`, 'InvalidField', message)];
}

/** Warns if PerCluster has no effect. bcs-drplan-controller silently falls back to Global in these cases. */
function checkPerCluster(action: Action, path: string): Problem[] {
  const { clusterExecutionMode: mode, maxConcurrentClusters, type, waitReady } = action;
  const problems: Problem[] = [];
  const where = `${path}.clusterExecutionMode`;
  if (!isUnset(mode) && !CLUSTER_EXECUTION_MODES.includes(mode ?? '')) {
    const message = `is ${formatFieldValue(mode)}; must be one of ${CLUSTER_EXECUTION_MODES.join(', ')}`;
    problems.push(error(where, 'InvalidField', message));
  } else if (mode === 'PerCluster' && findDescriptor(type)?.perCluster !== true) {
    problems.push(
      warning(
        where,
        'IgnoredField',
        appliesOnlyTo(filterActionTypes(({ perCluster }) => perCluster === true)),
      ),
    );
  } else if (mode === 'PerCluster' && waitReady !== true) {
    const message =
      'applies only with waitReady: true; without it, one Subscription is written for all clusters';
    problems.push(warning(where, 'IgnoredField', message));
  }
  if (maxConcurrentClusters !== undefined && resolvePerClusterOptions(action) === undefined) {
    const message = 'applies only with clusterExecutionMode: PerCluster';
    problems.push(warning(`${path}.maxConcurrentClusters`, 'IgnoredField', message));
  }
  return problems;
}

const appliesOnlyTo = (types: readonly string[]): string =>
  `applies only to type${types.length === 1 ? '' : 's'} ${types.join(' and ')}`;

function checkTarget({ target, type }: Action, path: string): Problem[] {
  if (target === undefined) return [];
  if (isActionType(type) && descriptorOf(type).targetable !== true) {
    const allowed = filterActionTypes(({ targetable }) => targetable === true);
    const message = `is set, but an action of type ${type} acts only on its own cluster; only ${allowed.join(', ')} support a target: remove it`;
    return [error(path, 'UnsupportedField', message)];
  }
  return checkName(target.kubeconfigSecretRef.name, `${path}.kubeconfigSecretRef.name`, 'subdomain');
}

const isUnset = (value: unknown): boolean => value === undefined || value === null || value === '';

function checkBlocks(action: Action, type: ActionType, path: string): Problem[] {
  const descriptor = descriptorOf(type);
  const where = `${path}.${descriptor.field}`;
  const problems = [...new Set(Object.values<ActionDescriptor>(ACTIONS).map(({ field }) => field))]
    .filter((field) => field !== descriptor.field && (action as Record<string, unknown>)[field] !== undefined)
    .map((field) =>
      warning(`${path}.${field}`, 'IgnoredField', `is ignored because the action has type ${type}`),
    );
  if (action.waitReady === true && descriptor.waitsReady !== true) {
    const message = appliesOnlyTo(filterActionTypes(({ waitsReady }) => waitsReady === true).reverse());
    problems.push(warning(`${path}.waitReady`, 'IgnoredField.waitReady', message));
  }
  if (action.target !== undefined && descriptor.targetNeeds !== undefined && !acceptsTarget(action))
    problems.push(
      error(
        `${path}.target`,
        'UnsupportedField',
        `applies only with ${descriptor.field}.${descriptor.targetNeeds}; remove it`,
      ),
    );
  const block = blockOf(action);
  if (block === undefined) {
    problems.push(error(where, 'InvalidField', `is missing; an action of type ${type} needs it`));
    return problems;
  }
  return [...problems, ...descriptor.check(block, action, where)];
}

function checkOperation(action: Action, type: ActionType, path: string): Problem[] {
  const { field, operations: allowed } = descriptorOf(type);
  const operation = operationOf(action);
  if (allowed === undefined || operation === undefined || isTemplated(operation)) return [];
  if (allowed.includes(operation)) return [];
  const message = `is ${formatFieldValue(operation)}; must be one of ${allowed.join(', ')}`;
  return [error(`${path}.${field}.operation`, 'InvalidField', message)];
}

function checkTimes(action: Action, path: string): Problem[] {
  const problems: Problem[] = [];
  for (const field of ['timeout', 'totalTimeout'] as const) {
    const text = action[field];
    if (text === undefined) continue;
    const ms = parseDuration(text);
    const least = field === 'timeout' ? 0 : 1;
    if (ms === undefined || ms < least || ms > MAX_TIMEOUT_MS) {
      const none = field === 'timeout' ? ', or 0s for none' : '';
      const message = `is ${formatFieldValue(text)}; must be a duration above 0 and at most 720h, such as 30s, 5m or 1h30m${none}`;
      problems.push(error(`${path}.${field}`, 'InvalidField', message));
    }
  }
  const one = timeoutOf(action);
  const all = parseDuration(action.totalTimeout ?? '');
  if (all !== undefined && all < one) {
    const message = `is shorter than the timeout of one attempt (${formatDuration(one)}), which it cuts short`;
    problems.push(warning(`${path}.totalTimeout`, 'SuspectField.timing', message));
  }
  return problems;
}

function checkRetry(policy: RetryPolicy | undefined, path: string): Problem[] {
  if (policy === undefined) return [];
  const problems: Problem[] = [];
  const { interval, backoffMultiplier } = policy;
  const ms = interval === undefined ? undefined : parseDuration(interval);
  if (interval !== undefined && ms === undefined) {
    problems.push(
      error(
        `${path}.interval`,
        'InvalidField',
        `is ${formatFieldValue(interval)}; must be a duration such as 500ms, 5s or 1m`,
      ),
    );
  }
  if (ms !== undefined && ms > MAX_RETRY_INTERVAL_MS) {
    problems.push(
      warning(
        `${path}.interval`,
        'SuspectField.timing',
        `is ${formatFieldValue(interval)}; retry delays are capped at 5m`,
      ),
    );
  }
  if (backoffMultiplier !== undefined) {
    const number =
      typeof backoffMultiplier === 'string' && backoffMultiplier.trim() === ''
        ? NaN
        : Number(backoffMultiplier);
    if (!(number >= 1 && number <= MAX_MULTIPLIER)) {
      const message = `is ${formatFieldValue(backoffMultiplier)}; must be a number from 1 to ${MAX_MULTIPLIER}`;
      problems.push(error(`${path}.backoffMultiplier`, 'InvalidField', message));
    }
  }
  return problems;
}

/** Validates the custom rollback (S5.47). */
function checkRollback(action: Action, path: string): Problem[] {
  const where = `${path}.rollback`;
  if (action.rollback === undefined) return checkMissingRollback(action, path);
  const read = readField(rollbackSchema, action.rollback, where);
  if (!read.ok) return read.problems;
  const rollback = rollbackOf({ ...action, rollback: read.value });
  if (rollback === undefined) return [];
  const problems = checkStep({ ...rollback, outputs: undefined, secretOutputs: undefined }, where);
  problems.push(...checkRollbackInput(action.exec, rollback.exec, where));
  if (action.resource?.onConflict !== undefined) {
    const message = 'applies only to the automatic undo, which the rollback replaces';
    problems.push(warning(`${path}.resource.onConflict`, 'IgnoredField', message));
  }
  if (findDescriptor(rollback.type)?.asksUser === true) {
    const message = `is ${rollback.type}; a rollback cannot wait for a user, because a revert must not stop halfway`;
    problems.push(error(`${where}.type`, 'UnsupportedField', message));
  }
  for (const field of [
    'rollback',
    'when',
    'dependsOn',
    'hookType',
    'hookCleanup',
    'outputs',
    'secretOutputs',
    'drill',
    'emergency',
  ]) {
    if (!isObject(action.rollback) || isUnset(action.rollback[field])) continue;
    problems.push(warning(`${where}.${field}`, 'IgnoredField.inRollback', 'has no effect inside a rollback'));
  }
  return problems;
}

function checkMissingRollback(action: Action, path: string): Problem[] {
  const { type } = action;
  if (!isActionType(type)) return [];
  const descriptor = descriptorOf(type);
  const operation = operationOf(action);
  const isWrite = type !== 'Approval' && blockOf(action) !== undefined && !isRollbackHook(action);
  if (isWrite && lacksUndo(action, changesNothing(action))) {
    const message = `has no undo, so a revert or a rollback stops here instead of undoing earlier steps; ${ROLLBACK_ADVICE}`;
    return [
      {
        ...warning(path, 'NoRollback', message),
        ...(traitsOf(type).noInverse === undefined && { isAdvice: true }),
      },
    ];
  }
  if (operation !== undefined) {
    if (!needsRollbackForPatch(action)) return [];
    const where = `${path}.${descriptor.field}.operation`;
    if (operation === 'Patch') {
      return [
        error(
          where,
          'MissingRollback',
          'is Patch, which needs a rollback in the action: add one that undoes the patch',
        ),
      ];
    }
    if (isTemplated(operation)) {
      return [
        warning(
          where,
          'MissingRollback',
          'may render to Patch, which is rejected at run time without a rollback; add one',
        ),
      ];
    }
  }
  return [];
}
