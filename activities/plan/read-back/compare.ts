/** Compares one object with the writes of a run (S14.1). Pure. All lists of writes are oldest first. */
import { isObject } from '../../../api/core/json.js';
import { formatTruncatedList } from '../../../api/core/text.js';
import type { Comparison } from '../../../api/plan/read-back/types.js';
import { hasContents } from '../../../api/plan/undo/contents.js';
import { SWITCHED_TYPES } from '../../../api/plan/workloads.js';
import type { KubeObject } from '../../../kube/object.js';
import { findRecreatingController } from '../actions/objects/recreated.js';
import { findFieldManager, isAutoscaler, toFieldPath } from './field-path.js';
import { isSame, isTerminating, listChanges, listRequested, REPLICAS } from './recorded-write.js';
import type { LiveObject, RecordedWrite, WriteOf } from './recorded-write.js';
import { hasFieldEnded } from '../../../api/plan/effects/ends.js';

const MAX_NAMED_FIELDS = 3;
const IGNORED: Comparison = { result: 'Ignored' };
const HOLDS: Comparison = { result: 'Holds' };

export const describeFields = (fields: readonly { field: string }[], limit = MAX_NAMED_FIELDS): string =>
  formatTruncatedList(
    fields.map(({ field }) => field),
    limit,
  );

/** Each field counts for the last write that changed it. */
export function compareWithWritten(
  writes: readonly RecordedWrite[],
  live: LiveObject | undefined,
): Comparison[] {
  return writes.map((write, index) => {
    const later = writes.slice(index + 1);
    if (isTransient(write) || later.some(({ kind }) => kind !== 'Changed')) return IGNORED;
    if ([write, ...later].some((one) => hasEnded(one))) return IGNORED;
    if (write.source.isEarlierAttempt === true && later.every(({ source }) => source.isEarlierAttempt))
      return IGNORED;
    if (write.kind === 'Deleted') return compareDeleted(write, live);
    if (write.kind === 'Created')
      return compareCreated(write, live, later.length > 0 || hasEnded(write, REPLICAS));
    return compareChanged(write, live, later as WriteOf<'Changed'>[]);
  });
}

/** Whether running the write again would overwrite a later one, or do nothing: a repeated Delete spares a new object. */
export function isUnrepeatable(write: RecordedWrite, later: readonly RecordedWrite[]): boolean {
  if (write.kind !== 'Changed') return write.kind === 'Deleted' || later.length > 0;
  const listFields = (one: WriteOf<'Changed'>): string[] =>
    listRequested(one, { object: one.prior.object }).map(({ field }) => field);
  const own = listFields(write);
  return (
    own.some((field) => hasEnded(write, field)) ||
    later.some((one) => one.kind !== 'Changed' || listFields(one).some((field) => own.includes(field)))
  );
}

/**
 * Whether the old site may run or write again once the write is undone. A change of a role cannot be told from any other
 * change, so only a start and a new object that cuts nothing off are ruled out.
 */
export function mayFence(write: RecordedWrite): boolean {
  if (write.action.emergency?.catchUp === true || write.kind === 'Deleted') return true;
  if (write.action.workloads?.operation === 'Start') return false;
  if (write.kind === 'Created') return /(Policy|Fence)$/.test(write.key.kind);
  return !listRequested(write, { object: write.prior.object }).some(
    ({ field, requested }) => field === REPLICAS && isPositive(requested),
  );
}

/**
 * Shows whether each run's writes still held when a newer run changed the object, or else whether they hold now. A write
 * that may not have happened is no evidence of a repair.
 */
export function compareWithFound(
  writes: readonly RecordedWrite[],
  live: LiveObject | undefined,
): Comparison[] {
  const hasChanged = (write: RecordedWrite): boolean =>
    write.source.isUndone !== true &&
    (write.kind !== 'Changed' || listChanges(write, { object: write.prior.object }).length > 0);
  return writes.map((write) => {
    const own = writes.filter(({ source }) => source.execution === write.source.execution);
    const next = writes.slice(writes.findLastIndex((one) => own.includes(one)) + 1).find(hasChanged);
    const finished = own.map((one) => ({ ...one, source: { ...one.source, isUnfinished: undefined } }));
    const comparison = compareWithWritten(finished, next === undefined ? live : foundBy(next))[
      own.indexOf(write)
    ];
    const isInDoubt = comparison?.result === 'Undone' && write.source.isUnfinished === true;
    return comparison === undefined || isInDoubt ? IGNORED : comparison;
  });
}

function foundBy(write: RecordedWrite): LiveObject | undefined {
  if (write.kind === 'Created') return undefined;
  const { object, part } = write.prior;
  return { object, scale: part?.subresource === 'scale' ? { ...object, ...part.value } : undefined };
}

/** Without a field, it answers for the object's existence. Any later write ends a deletion. */
function hasEnded({ kind, key, source: { ends = [], at } }: RecordedWrite, field?: string): boolean {
  const all = kind === 'Deleted' ? ends.map((end) => ({ ...end, fields: [[]] })) : ends;
  return hasFieldEnded(all, at, key, field === undefined ? undefined : toFieldPath(field));
}

/** Whether the write is not meant to last, or may not have happened. */
export function isTransient({ key, source, action, ...write }: RecordedWrite): boolean {
  return (
    (source.isUnfinished ?? source.isUndone) === true ||
    action.hookType !== undefined ||
    action.resource?.readBack === false ||
    (write.kind === 'Created' && (key.kind === 'Job' || key.kind === 'Pod')) ||
    (write.kind === 'Changed' && write.prior.startsOnDemand === true) ||
    // A controller owns the status.
    (write.kind === 'Changed' && write.prior.part?.subresource === 'status')
  );
}

export const replicasOf = (object: KubeObject | undefined): unknown =>
  isObject(object?.spec) ? object.spec.replicas : undefined;
const isPositive = (count: unknown): boolean => typeof count === 'number' && count > 0;

export const hasController = ({ metadata }: KubeObject): boolean =>
  metadata.ownerReferences?.some(({ controller }) => controller) === true;

function compareDeleted({ prior }: WriteOf<'Deleted'>, live: LiveObject | undefined): Comparison {
  if (live === undefined || isTerminating(live)) return HOLDS;
  // A plan usually deletes these objects in order to get new ones.
  if (['Pod', 'PersistentVolumeClaim'].includes(prior.key.kind)) return IGNORED;
  if (hasController(live.object) || findRecreatingController(prior, live.object) !== undefined)
    return { result: 'Changed', detail: 'it was deleted, and its controller has created it again' };
  const endsRecovery = isPositive(replicasOf(live.object)) || undefined;
  return { result: 'Undone', detail: 'it was deleted, and is back', endsRecovery };
}

const CUSTOM_GROUP = /^[^/]*\.[^/]*(?<!\.k8s\.io)\//;
/** A field such as `ttl` or `ttlStrategy`, but not the end of an annotation's name. */
const TTL_FIELD = /(^|[\s{,"])ttl\w*"?\s*:/;

/** Only a custom resource can expire. A Create records no document, so the manifest's text must do. */
const mayExpire = ({ key, action }: RecordedWrite): boolean =>
  CUSTOM_GROUP.test(key.apiVersion) && TTL_FIELD.test(action.resource?.manifest ?? '');

function compareCreated(
  write: WriteOf<'Created'>,
  live: LiveObject | undefined,
  isChangedLater: boolean,
): Comparison {
  const { uid, intent } = write;
  if (live === undefined || isTerminating(live)) {
    if (mayExpire(write)) return IGNORED;
    const detail = `it was created, and is ${live === undefined ? 'gone' : 'being deleted'}`;
    return { result: 'Undone', detail, endsRecovery: true };
  }
  if (!isChangedLater && isPositive(replicasOf(intent)) && replicasOf(live.object) === 0)
    return stopped(live);
  return live.object.metadata.uid === uid
    ? HOLDS
    : { result: 'Changed', detail: 'another object has its name' };
}

function stopped(live: LiveObject): Comparison {
  const manager = findFieldManager(live.object, REPLICAS);
  if (manager === undefined ? live.scalesToZero === true : isAutoscaler(manager) || /^keda\b/.test(manager))
    return { result: 'Changed', detail: 'an autoscaler has scaled it to zero' };
  return {
    result: 'Undone',
    detail: `it was started, and has no replicas${setBy(live, REPLICAS)}`,
    endsRecovery: true,
  };
}

function setBy({ object }: LiveObject, field: string): string {
  const manager = findFieldManager(object, field);
  return manager === undefined ? '' : `, set by "${manager}"`;
}

/** Argo CD removes these requests when it has answered them. */
const isConsumed = ({ key }: RecordedWrite, field: string): boolean =>
  key.apiVersion.startsWith('argoproj.io/') &&
  /^(operation\b|metadata\.annotations\["argocd\.argoproj\.io\/refresh"\])/.test(field);

function compareChanged(
  write: WriteOf<'Changed'>,
  live: LiveObject | undefined,
  later: readonly WriteOf<'Changed'>[],
): Comparison {
  const { prior, source } = write;
  const known = live ?? { object: prior.object };
  const replaced = new Set(later.flatMap((one) => listChanges(one, known)).map(({ field }) => field));
  const repeated = new Set(later.flatMap((one) => listRequested(one, known)).map(({ field }) => field));
  const counts = ({ field }: { field: string }): boolean =>
    !replaced.has(field) &&
    !isConsumed(write, field) &&
    ![write, ...later].some((one) => hasEnded(one, field)) &&
    (source.isEarlierAttempt !== true || repeated.has(field));
  // The request counts here, because a mutating webhook can keep the count from being stored.
  const scaled = listRequested(write, known).find(
    (one) => one.field === REPLICAS && counts(one) && !repeated.has(one.field),
  );

  const isOther = live !== undefined && live.object.metadata.uid !== prior.object.metadata.uid;
  if ((live === undefined || isOther) && (prior.selectedBy !== undefined || prior.key.kind === 'Pod'))
    return IGNORED;
  if (live === undefined || isTerminating(live))
    // With allowEmpty, the author expects that a release may remove the workload.
    return isPositive(scaled?.requested) && write.action.resource?.allowEmpty !== true
      ? { result: 'Undone', detail: 'it was started, and is gone', endsRecovery: true }
      : { result: 'Changed', detail: 'it is gone' };
  if (isPositive(scaled?.requested) && scaled?.found === 0) return stopped(live);
  if (scaled?.requested === 0 && isPositive(scaled.found))
    return {
      result: 'Undone',
      detail: `it was stopped, and has replicas${setBy(live, REPLICAS)}`,
      endsRecovery: true,
    };
  const comparison = compareFields(listChanges(write, live).filter(counts), live);
  return comparison.result !== 'Holds' && isResumedByMove(write) ? IGNORED : comparison;
}

/** A team suspends a CronJob or pauses an autoscaler at its live site as it likes, which moves nothing back. */
const isResumedByMove = ({ action: { workloads }, key }: RecordedWrite): boolean =>
  workloads?.operation === 'Start' &&
  workloads.application !== undefined &&
  SWITCHED_TYPES.some(({ kind }) => kind === key.kind);

function compareFields(fields: ReturnType<typeof listChanges>, live: LiveObject): Comparison {
  const different = fields.filter(({ found, written }) => !isSame(found, written));
  const undone = different.filter(
    ({ field, found, prior }) =>
      isSame(found, prior) && !(field === REPLICAS && isAutoscaler(findFieldManager(live.object, field))),
  );
  const [first] = undone.length > 0 ? undone : different;
  if (first === undefined) return fields.length === 0 ? IGNORED : HOLDS;
  const by = setBy(live, first.field);
  return undone.length > 0
    ? {
        result: 'Undone',
        detail: `the prior value is back in ${describeFields(undone)}${by}`,
        isPartial: undone.length < fields.length || undefined,
      }
    : { result: 'Changed', detail: `another value is in ${describeFields(different)}${by}` };
}

/** An undo that scales a StatefulSet down sets this value itself (S16.2). */
const keepsClaims = (field: string, value: unknown): boolean =>
  field === 'spec.persistentVolumeClaimRetentionPolicy.whenScaled' && value === 'Retain';

/**
 * Finds the writes that still hold after their undo. An object counts only if the automatic undo has handled all its
 * writes, because a custom rollback can leave any state on purpose.
 */
export function compareWithPrior(
  writes: readonly RecordedWrite[],
  live: LiveObject | undefined,
): Comparison[] {
  const [first] = writes;
  if (first === undefined || writes.some(({ source, action }) => source.isUndone !== true || action.rollback))
    return writes.map(() => IGNORED);
  const firstPriors = new Map<string, unknown>();
  const holds = (detail: string): Comparison => ({ result: 'Holds', detail });
  return writes.map((write) => {
    if (write.kind === 'Created') {
      // An undo succeeds without deleting one that it cannot show to be empty.
      if (hasContents(write.key) && live !== undefined) return IGNORED;
      const isLeft = write === first && live !== undefined && live.object.metadata.uid === write.uid;
      return isLeft && !isTerminating(live) ? holds('it still exists') : { result: 'Undone' };
    }
    if (first.kind === 'Created' || write.key.kind === 'Pod') return IGNORED;
    if (write.kind === 'Deleted')
      return live === undefined || isTerminating(live) ? holds('it is gone again') : { result: 'Undone' };
    if (live === undefined || write.prior.part?.subresource === 'status') return IGNORED;
    if (write.prior.selectedBy !== undefined && live.object.metadata.uid !== write.prior.object.metadata.uid)
      return IGNORED;
    const changes = listChanges(write, live);
    for (const { field, prior } of changes) if (!firstPriors.has(field)) firstPriors.set(field, prior);
    const left = changes.filter(
      ({ field, found, written }) =>
        isSame(found, written) && !isSame(found, firstPriors.get(field)) && !keepsClaims(field, found),
    );
    return left[0] === undefined
      ? { result: 'Undone' }
      : holds(`the run's value is in ${describeFields(left)}${setBy(live, left[0].field)}`);
  });
}
