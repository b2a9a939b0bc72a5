/**
 * Tests one action's writes with server-side dry runs, taking into account what earlier actions of the run would have
 * done.
 */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../api/core/json.js';
import { formatTruncatedList } from '../../../api/core/text.js';
import { findDescriptor } from '../../../api/plan/actions/table.js';
import { isNamedList } from '../../../api/core/documents/named-lists.js';
import { asWarning } from '../../../api/core/warning.js';
import { keyOf } from '../../../kube/client.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { describeKey } from '../../../kube/object.js';
import type { KubeObject } from '../../../kube/object.js';
import { findCrdSpec } from '../actions/objects/documents.js';
import { findCreatingDrill } from '../actions/objects/drill-objects.js';
import { dryRunWrite } from '../actions/objects/dry-run.js';
import { isClaim, readIfAllowed } from '../actions/objects/losses/claims.js';
import { checkStaleClaim, decideReuse, describeRewrite } from '../actions/objects/losses/kept-objects.js';
import { buildLossRefusal, buildTaskCheck, previewTasks } from '../actions/objects/losses/tasks.js';
import { CONCURRENT_REQUESTS, isSameKey } from '../objects/objects.js';
import { acceptedFinding, untriedFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';
import { refusesMistakes } from '../attempt/mistakes.js';
import { withMarks } from '../objects/marks.js';
import { readPriorDocuments } from '../actions/objects/object-capture.js';
import { patchBody } from '../actions/objects/object-body.js';
import { mayCreate, type ObjectTask } from '../objects/object-task.js';
import { checkPriorStateSize } from '../objects/prior-store.js';
import { explainAway, listLatestWrites, predictTask } from './predicted.js';
import type { PredictedWrite } from './predicted.js';
import { mapWithLimit } from '../../../runtime/concurrency.js';

/** Dry-runs an action's writes, and adds the results to `findings`. */
export async function dryRunActionWrites(
  tasks: readonly ObjectTask[],
  attempt: Attempt,
  findings: PreflightFinding[],
  earlier: readonly PredictedWrite[],
): Promise<void> {
  const predicted = [...earlier];
  const objects = tasks.map(({ object }) => object);
  const losses = await findLosses(tasks, attempt, predicted);
  const trials = tasks.map((task) => {
    const own = predictTask(task, attempt.action);
    const before = [...predicted, ...own.slice(0, -1)];
    predicted.push(...own);
    return { task, before };
  });
  const results = await mapWithLimit(trials, CONCURRENT_REQUESTS, async ({ task, before }) => [
    ...(await tryWrite(task, objects, attempt, before)),
    ...findPlannedConflicts(task, before),
  ]);
  findings.push(...results.flat(), ...losses);
  const tooLarge = await findTooLarge(tasks, attempt);
  if (tooLarge !== undefined) findings.push(tooLarge);
}

/** What the action would refuse for lack of consent, and the retention policies that it would set. */
async function findLosses(
  tasks: readonly ObjectTask[],
  attempt: Attempt,
  predicted: readonly PredictedWrite[],
): Promise<PreflightFinding[]> {
  const deletesFirst = attempt.action.hookCleanup?.beforeCreate === true;
  const gone = predicted.filter(({ operation }) => operation === 'Delete').map(({ object }) => object);
  const isPresent = ({ object }: ObjectTask): boolean =>
    !gone.some((one) => isSameKey(keyOf(one), keyOf(object)));
  try {
    const check = buildTaskCheck(tasks, attempt, gone);
    const checked = await previewTasks(tasks.filter(isPresent), attempt, check, { deletesFirst });
    return checked.flatMap((one): PreflightFinding[] => {
      if (one.losses.length === 0)
        return one.note === undefined
          ? []
          : [{ level: 'warning', reason: 'KeepsClaims', message: asWarning('KeepsClaims', one.note) }];
      const { reason, message, outputs } = buildLossRefusal([one]);
      return [{ level: 'problem', reason, message, ...outputs }];
    });
  } catch (error) {
    // The dry runs make the same requests, and report their errors.
    if (attempt.signal.aborted || !(error instanceof KubeError)) throw error;
    return [];
  }
}

async function tryWrite(
  task: ObjectTask,
  objects: KubeObject[],
  attempt: Attempt,
  predicted: PredictedWrite[],
): Promise<PreflightFinding[]> {
  const key = keyOf(task.object);
  const marked: ObjectTask = { ...task, object: withMarks(task.object, attempt) };
  const hasMarks = task.operation !== 'Delete' && task.subresource === undefined;
  const found =
    (await findStaleClaim(task, attempt)) ??
    (await dryRunWrite(hasMarks ? marked : task, {
      kube: attempt.kube,
      identity: attempt.identity,
      manager: attempt.manager,
      signal: attempt.signal,
      replaceDeletes: findDescriptor(attempt.task.type)?.recreates === true,
      refusesMistakes: refusesMistakes(attempt),
    }));
  const [{ level, reason, message }] = found;
  if (level !== 'problem') return found;
  const existing = reason === 'AlreadyExists' ? await readIfAllowed(key, attempt) : undefined;
  const reuse = typeof existing === 'object' ? decideReuse(existing, task.object, attempt) : undefined;
  if (reuse === 'use')
    return [acceptedFinding(`${describeKey(key)} is left from an earlier run, and would be used as it is`)];
  if (reuse === 'rewrite' && typeof existing === 'object') {
    const tried = await tryWrite(
      { ...task, operation: 'Patch', patchType: 'merge' },
      objects,
      attempt,
      predicted,
    );
    const warning = asWarning('TakesOver.kept', `${describeKey(key)} is ${describeRewrite(existing)}`);
    return tried[0]?.level === 'problem'
      ? tried
      : [{ level: 'warning', reason: 'TakesOver', message: warning }];
  }
  if (reason === 'KindNotFound' && findCrdSpec(task.object, objects) !== undefined)
    return [untriedFinding(`${describeKey(key)}: its kind is defined by the same manifest`)];
  const last = listLatestWrites(key, predicted).at(-1);
  if (
    task.operation === 'Apply' &&
    message.includes('Required value') &&
    last !== undefined &&
    last.operation !== 'Delete'
  )
    return [untriedFinding(`${describeKey(key)} is complete only after ${last.by}`)];
  // The dry run of a Create validates only the new object, so no deletion can make it valid.
  if (reason === 'Invalid' && (task.operation === 'Create' || !IMMUTABLE.test(message))) return found;
  const why = explainAway(reason, task, predicted) ?? (await explainReplacement(reason, task, attempt));
  if (why !== undefined) return [untriedFinding(why)];
  const lacksNamespace = reason === 'NotFound' && mayCreate(task) && task.operation !== 'Replace';
  const object = lacksNamespace ? { kind: 'Namespace', name: key.namespace } : key;
  return found.map((one) => ({ ...one, object }));
}

async function findStaleClaim(task: ObjectTask, attempt: Attempt): Promise<[PreflightFinding] | undefined> {
  if (!isClaim(task.object) || !mayCreate(task)) return undefined;
  try {
    const existing = await readIfAllowed(keyOf(task.object), attempt);
    const stale = typeof existing === 'object' ? checkStaleClaim(existing, task) : undefined;
    return stale && [{ level: 'problem', ...stale }];
  } catch (error) {
    // The dry run reports an API server that fails.
    if (attempt.signal.aborted || !(error instanceof KubeError)) throw error;
    return undefined;
  }
}

/** A Create or an Apply waits for an object that is being deleted, and replaces one that a drill has created. */
async function explainReplacement(
  reason: string,
  { operation, object }: ObjectTask,
  { kube, signal, task }: Attempt,
): Promise<string | undefined> {
  const mayReplace = ['Create', 'Apply'].includes(operation) && task.run.runMode !== 'Drill';
  if (!mayReplace || !['AlreadyExists', 'Conflict', 'Invalid'].includes(reason)) return undefined;
  const key = keyOf(object);
  const found = await kube.get(key, { signal }).catch((error: unknown) => {
    // An account that only creates objects need not read them.
    if (signal.aborted || !(error instanceof KubeError)) throw error;
    return undefined;
  });
  if (found?.metadata.deletionTimestamp !== undefined) return `${describeKey(key)} is being deleted`;
  return found && findCreatingDrill(found) && `${describeKey(key)} is a drill's, which a run replaces`;
}

/** How the API server refuses a change that a new object could have. */
const IMMUTABLE = /immutable|forbidden|may not change|can ?not (?:be )?change/i;

/**
 * Finds fields that an earlier action of the plan applies with a different value. A dry run cannot detect this, because
 * that action has not run.
 */
function findPlannedConflicts(
  { operation, object, force }: ObjectTask,
  predicted: readonly PredictedWrite[],
): PreflightFinding[] {
  if (operation !== 'Apply') return [];
  const key = keyOf(object);
  const latest = new Map<string, string>();
  for (const earlier of listLatestWrites(key, predicted)) {
    if (earlier.operation !== 'Apply') continue;
    for (const field of findDifferingFields(patchBody(earlier.object), patchBody(object), ''))
      latest.set(field, earlier.by);
  }
  return [...new Set(latest.values())].map((by): PreflightFinding => {
    const fields = formatTruncatedList(
      [...latest].flatMap(([field, owner]) => (owner === by ? [field] : [])),
      MAX_FIELDS,
    );
    return force === false
      ? {
          level: 'problem',
          reason: 'Conflict',
          message: `${describeKey(key)} would not be applied: ${by} sets ${fields} earlier, and force is false`,
        }
      : {
          level: 'warning',
          reason: 'TakesOver',
          message: asWarning(
            'TakesOver',
            `${describeKey(key)}: takes ownership of fields that ${by} sets earlier: ${fields}`,
          ),
        };
  });
}

const MAX_FIELDS = 8;

/**
 * Lists the fields that two bodies set to different values. Lists of unnamed items are skipped, because it is unknown
 * whether they are merged.
 */
function findDifferingFields(one: unknown, other: unknown, path: string): string[] {
  if (isNamedList(one) && isNamedList(other)) {
    return one.flatMap((item) => {
      const same = other.find(({ name }) => name === item.name);
      return same === undefined
        ? []
        : findDifferingFields(item, same, `${path}[name=${JSON.stringify(item.name)}]`);
    });
  }
  if (Array.isArray(one) || Array.isArray(other)) return [];
  if (!isObject(one) || !isObject(other)) return isDeepStrictEqual(one, other) ? [] : [path];
  return Object.entries(one).flatMap(([key, value]) =>
    Object.hasOwn(other, key)
      ? findDifferingFields(value, other[key], path === '' ? key : `${path}.${key}`)
      : [],
  );
}

/** Reports a problem if the prior state would be too large to record. */
async function findTooLarge(
  tasks: readonly ObjectTask[],
  attempt: Attempt,
): Promise<PreflightFinding | undefined> {
  if (tasks.every(({ operation }) => operation === 'Create')) return undefined;
  try {
    const { reason, message } = checkPriorStateSize(await readPriorDocuments(tasks, attempt)) ?? {};
    return reason === undefined || message === undefined ? undefined : { level: 'problem', reason, message };
  } catch (error) {
    // Read errors have already been reported.
    if (attempt.signal.aborted || !(error instanceof KubeError)) throw error;
    return undefined;
  }
}

/** The first Kubernetes version with strict field validation. */
const MIN_FIELD_VALIDATION_VERSION = { major: 1, minor: 25 };

/** Whether an API server of this version supports strict field validation. */
export function supportsFieldValidation({
  major = '',
  minor = '',
}: {
  major?: string;
  minor?: string;
}): boolean {
  const [one, two] = [Number.parseInt(major, 10), Number.parseInt(minor, 10)];
  if (Number.isNaN(one) || Number.isNaN(two)) return true;
  return (
    one > MIN_FIELD_VALIDATION_VERSION.major ||
    (one === MIN_FIELD_VALIDATION_VERSION.major && two >= MIN_FIELD_VALIDATION_VERSION.minor)
  );
}

/** Warns that an API server ignores strict field validation, once for each server. */
export async function warnIfNoFieldValidation(
  tasks: readonly ObjectTask[],
  { kube, signal }: { kube: KubeClient; signal: AbortSignal },
  checkedServers: Set<string>,
): Promise<PreflightFinding | undefined> {
  const isStrict = tasks.some(
    ({ operation, fieldValidation }) => operation !== 'Delete' && fieldValidation !== 'Warn',
  );
  if (!isStrict || checkedServers.has(kube.server)) return undefined;
  checkedServers.add(kube.server);
  try {
    const version = await kube.raw<{ major?: string; minor?: string; gitVersion?: string }>({
      method: 'GET',
      path: '/version',
      signal,
    });
    if (supportsFieldValidation(version)) return undefined;
    const message = `the API server ${kube.server} is ${version.gitVersion ?? 'older than v1.25'}, which does not validate fields: a misspelled field in a Create, Patch or Replace is silently dropped; v1.25 and later reject it`;
    return { level: 'warning', reason: 'NotChecked', message: asWarning('NotChecked.fields', message) };
  } catch (error) {
    // Only a hint, and some API servers do not let service accounts read /version.
    if (signal.aborted || !(error instanceof KubeError)) throw error;
    return undefined;
  }
}
