/**
 * Waits for the workloads that an undo has scaled. Its next step may start the old site, so the pods that it stops must
 * have ended by then, or both sites would write.
 */
import { formatDuration } from '../../../../../api/core/duration.js';
import { isObject } from '../../../../../api/core/json.js';
import { countOf, formatTruncatedList } from '../../../../../api/core/text.js';
import { positionOf } from '../../../../../api/plan/undo/undo.js';
import { keyOf } from '../../../../../kube/client.js';
import { describeKey } from '../../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { pollUntil } from '../../../../../runtime/poll.js';
import type { Attempt } from '../../../attempt/handler.js';
import type { ObjectTask } from '../../../objects/object-task.js';
import { timeLeftToWait } from '../../../objects/object-wait.js';
import { CONCURRENT_REQUESTS, getObjectIfServed } from '../../../objects/objects.js';
import type { AfterDocument } from '../../../objects/prior.js';
import { isOperatorKind } from '../losses/claims.js';
import type { RecordedObject } from '../written-fields.js';
import { isPodOfWorkload, listOwnedPods, listRunningPods } from './owned-pods.js';
import { mapWithLimit } from '../../../../../runtime/concurrency.js';

export const SCALABLE_KINDS: ReadonlySet<string> = new Set(['Deployment', 'StatefulSet', 'ReplicaSet']);

/** The fields of `spec` in which operators keep the number of a resource's pods. */
const COUNT_FIELDS = ['replicas', 'instances', 'numberOfInstances'];

const POLL_MS = 1000;
const NAMED_PODS = 5;

/** A workload that the undo returns to `replicas`. */
export interface ScaledWorkload {
  key: ObjectKey;
  replicas: number;
  stops: boolean;
  /** For a custom resource that is stopped without its scale: the field that has the count. */
  field?: string;
}

/** Why a workload is not known to be at its count. */
export type ScaleResult =
  /** It is not at its count yet, but that makes no second writer. */
  | { kind: 'late'; message: string }
  | { kind: 'running'; message: string }
  | { kind: 'unconfirmed'; message: string; place: string };

export const adviseOnRunningPods = ({ task }: Attempt): string =>
  `the undo stops here, so that no second writer starts; revert again when they have stopped, or revert with --skip ${positionOf(task.at)}`;

const numberAt = (map: unknown, field: string): number | undefined =>
  isObject(map) && typeof map[field] === 'number' ? map[field] : undefined;

function findStoppedResource(key: ObjectKey, stops: (field: string) => boolean): ScaledWorkload | undefined {
  const field = key.namespace === undefined ? undefined : COUNT_FIELDS.find(stops);
  return field === undefined ? undefined : { key, replicas: 0, stops: true, field };
}

/** Returns undefined unless the action changed the replica count of a workload. */
export function findScaledWorkload(
  prior: RecordedObject,
  after: AfterDocument | undefined,
): ScaledWorkload | undefined {
  const isScale = prior.part?.subresource === 'scale';
  if (prior.operation === 'Delete' || after?.untouched === true) return undefined;
  if (prior.part === undefined && isOperatorKind(prior.key)) {
    const { spec } = after?.object ?? prior.intent;
    return findStoppedResource(
      prior.key,
      (field) => numberAt(prior.object.spec, field) === 0 && (numberAt(spec, field) ?? 0) > 0,
    );
  }
  if (!isScale && (prior.part !== undefined || !SCALABLE_KINDS.has(prior.key.kind))) return undefined;
  const replicas = numberAt((prior.part?.value ?? prior.object).spec, 'replicas');
  const written = numberAt((after?.part ?? after?.object ?? prior.intent).spec, 'replicas');
  if (replicas === undefined || written === undefined || replicas === written) return undefined;
  return { key: prior.key, replicas, stops: replicas < written };
}

/** Returns undefined unless a custom rollback's write scales a workload to zero. */
export function findStoppedWorkload({
  operation,
  object,
  subresource,
}: ObjectTask): ScaledWorkload | undefined {
  const key = keyOf(object);
  if (subresource === undefined && operation !== 'Delete' && isOperatorKind(key))
    return findStoppedResource(key, (field) => numberAt(object.spec, field) === 0);
  const hasCount = subresource === undefined ? SCALABLE_KINDS.has(key.kind) : subresource === 'scale';
  const stops = hasCount && operation !== 'Delete' && numberAt(object.spec, 'replicas') === 0;
  return stops ? { key, replicas: 0, stops } : undefined;
}

/** Returns a result for each workload that has not reached its count. The workloads of one action share the timeout. */
export async function waitForScaledWorkloads(
  workloads: readonly ScaledWorkload[],
  timeoutMs: number,
  attempt: Attempt,
): Promise<ScaleResult[]> {
  const limitMs = Math.min(timeoutMs, timeLeftToWait(attempt));
  const end = Date.now() + limitMs;
  const results = await mapWithLimit(workloads, CONCURRENT_REQUESTS, async (workload) => {
    // The undo has left this workload, or another client has scaled it since an earlier attempt.
    const { field = 'replicas', replicas } = workload;
    if ((numberAt((await readCounts(workload, attempt))?.spec, field) ?? 0) !== replicas) return [];
    const read = async (): Promise<ScaleResult | undefined> => {
      const found = await readScale(workload, attempt);
      if (isPending(found)) attempt.reportProgress(`waiting: ${found?.message}`);
      return found;
    };
    const options = { timeoutMs: end - Date.now(), everyMs: POLL_MS, signal: attempt.signal };
    const result = await pollUntil(read, (found) => !isPending(found), options);
    const waited = isPending(result) ? `after ${formatDuration(limitMs)}, ` : '';
    return result === undefined ? [] : [{ ...result, message: waited + result.message }];
  });
  return results.flat();
}

const isPending = (result: ScaleResult | undefined): boolean =>
  result !== undefined && result.kind !== 'unconfirmed';

/** Reads a workload, or the Scale of a custom resource, which can keep its counts and its selector in any field. */
async function readCounts(
  { key, field }: ScaledWorkload,
  { kube, signal }: Attempt,
): Promise<KubeObject | undefined> {
  const object = await getObjectIfServed(kube, key, signal);
  if (object === undefined || field !== undefined || SCALABLE_KINDS.has(key.kind)) return object;
  return kube.get(keyOf(object), { subresource: 'scale', signal });
}

async function readScale(workload: ScaledWorkload, attempt: Attempt): Promise<ScaleResult | undefined> {
  const { key, replicas, stops } = workload;
  const counts = await readCounts(workload, attempt);
  if (replicas === 0 && (counts === undefined || workload.field !== undefined))
    return readOwnedPods(workload, counts, attempt);
  // An autoscaler can choose another count. A workload that must stop is awaited even if it is scaled up again.
  if (counts === undefined || (replicas > 0 && numberAt(counts.spec, 'replicas') !== replicas))
    return undefined;
  if (stops) return readStop(workload, counts, attempt);
  const ready = numberAt(counts.status, counts.kind === 'Scale' ? 'replicas' : 'readyReplicas') ?? 0;
  const message = `${describeKey(key)} has ${ready} of ${replicas} replicas ready`;
  return ready >= replicas ? undefined : { kind: 'late', message };
}

async function readStop(
  { key, replicas }: ScaledWorkload,
  counts: KubeObject,
  attempt: Attempt,
): Promise<ScaleResult | undefined> {
  const shown = describeKey(key);
  const kind = replicas === 0 ? 'running' : 'late';
  const labelSelector = readSelector(counts);
  const { namespace } = key;
  const selected =
    labelSelector === undefined ? undefined : await listRunningPods({ namespace, labelSelector }, attempt);
  // A selector can also match the pods of another workload, such as a Job with the same labels.
  const pods = selected?.filter((pod) => !SCALABLE_KINDS.has(key.kind) || isPodOfWorkload(key, pod));
  if (pods !== undefined) {
    const message = `${shown} is scaled to ${replicas}, but these pods are still running: ${formatPods(pods)}`;
    return pods.length <= replicas ? undefined : { kind, message };
  }
  const terminating = key.kind === 'StatefulSet' ? 0 : numberAt(counts.status, 'terminatingReplicas');
  const running = (numberAt(counts.status, 'replicas') ?? 0) + (terminating ?? 0);
  if (running > replicas)
    return { kind, message: `${shown} is scaled to ${replicas}, but still has ${countOf(running, 'pod')}` };
  // Only a StatefulSet counts terminating pods among its replicas.
  if (terminating !== undefined || replicas > 0) return undefined;
  // No controller has ever seen this workload, so it has had no pods.
  if (counts.kind !== 'Scale' && numberAt(counts.status, 'observedGeneration') === undefined)
    return undefined;
  const cause =
    labelSelector === undefined
      ? 'its scale has no selector'
      : `${attempt.identity} may not list pods in namespace ${key.namespace}`;
  const message = `StopUnconfirmed: ${shown} is scaled to 0, but ${cause}; make sure that its pods have stopped`;
  return { kind: 'unconfirmed', message, place: `pod of ${shown}` };
}

/** For an object whose own status cannot show its pods, because it is deleted or has no scale. */
async function readOwnedPods(
  { key, field }: ScaledWorkload,
  object: KubeObject | undefined,
  attempt: Attempt,
): Promise<ScaleResult | undefined> {
  const shown = describeKey(key);
  const { pods, isComplete } = await listOwnedPods(key, attempt, object && readSelector(object));
  if (pods.length > 0)
    return {
      kind: 'running',
      message: `${shown} is stopped, but these pods are still running: ${formatPods(pods)}`,
    };
  if (isComplete || field === undefined) return undefined;
  const message = `StopUnconfirmed: ${shown} is scaled to 0, but ${attempt.identity} may not list the pods in namespace ${key.namespace} or read their owners; make sure that its pods have stopped`;
  return { kind: 'unconfirmed', message, place: `pod of ${shown}` };
}

export const formatPods = (pods: readonly KubeObject[]): string =>
  formatTruncatedList(
    pods.map(({ metadata }) => metadata.name),
    NAMED_PODS,
  );

/** The labels alone select a superset of a workload's pods, which their owners then narrow. */
function readSelector({ kind, spec, status }: KubeObject): string | undefined {
  if (!SCALABLE_KINDS.has(kind ?? ''))
    return isObject(status) && typeof status.selector === 'string' && status.selector !== ''
      ? status.selector
      : undefined;
  const labels = isObject(spec) && isObject(spec.selector) ? spec.selector.matchLabels : undefined;
  return Object.entries(isObject(labels) ? labels : {})
    .map(([label, value]) => `${label}=${String(value)}`)
    .join(',');
}
