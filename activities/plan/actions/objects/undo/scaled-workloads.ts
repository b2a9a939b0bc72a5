/**
 * Waits for the workloads that an undo has scaled. Its next step may start the old site, so the pods that it stops must
 * have ended by then, or both sites would write.
 */
import { formatDuration } from '../../../../../api/core/duration.js';
import { isObject } from '../../../../../api/core/json.js';
import { countOf, formatTruncatedList } from '../../../../../api/core/text.js';
import { positionOf } from '../../../../../api/plan/undo/undo.js';
import { keyOf } from '../../../../../kube/client.js';
import { isForbidden } from '../../../../../kube/error.js';
import { describeKey } from '../../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { listPages } from '../../../../../kube/pages.js';
import { pollUntil } from '../../../../../runtime/poll.js';
import type { Attempt } from '../../../attempt/handler.js';
import type { ObjectTask } from '../../../objects/object-task.js';
import { timeLeftToWait } from '../../../objects/object-wait.js';
import { getObjectIfServed } from '../../../objects/objects.js';
import type { AfterDocument } from '../../../objects/prior.js';
import type { RecordedObject } from '../written-fields.js';

export const SCALABLE_KINDS: ReadonlySet<string> = new Set(['Deployment', 'StatefulSet', 'ReplicaSet']);

const POLL_MS = 1000;
const NAMED_PODS = 5;

/** A workload that the undo returns to `replicas`. */
export interface ScaledWorkload {
  key: ObjectKey;
  replicas: number;
  stops: boolean;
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

/** Returns undefined unless the action changed the replica count of a workload. */
export function findScaledWorkload(
  prior: RecordedObject,
  after: AfterDocument | undefined,
): ScaledWorkload | undefined {
  const isScale = prior.part?.subresource === 'scale';
  if (prior.operation === 'Delete' || after?.untouched === true) return undefined;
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
  const results: ScaleResult[] = [];
  for (const workload of workloads) {
    // The undo has left this workload, or another client has scaled it since an earlier attempt.
    if ((numberAt((await readCounts(workload, attempt))?.spec, 'replicas') ?? 0) !== workload.replicas)
      continue;
    const read = async (): Promise<ScaleResult | undefined> => {
      const found = await readScale(workload, attempt);
      if (isPending(found)) attempt.reportProgress(`waiting: ${found?.message}`);
      return found;
    };
    const options = { timeoutMs: end - Date.now(), everyMs: POLL_MS, signal: attempt.signal };
    const result = await pollUntil(read, (found) => !isPending(found), options);
    const waited = isPending(result) ? `after ${formatDuration(limitMs)}, ` : '';
    if (result !== undefined) results.push({ ...result, message: waited + result.message });
  }
  return results;
}

const isPending = (result: ScaleResult | undefined): boolean =>
  result !== undefined && result.kind !== 'unconfirmed';

/** Reads a workload, or the Scale of a custom resource, which can keep its counts and its selector in any field. */
async function readCounts(
  { key }: ScaledWorkload,
  { kube, signal }: Attempt,
): Promise<KubeObject | undefined> {
  const object = await getObjectIfServed(kube, key, signal);
  if (object === undefined || SCALABLE_KINDS.has(key.kind)) return object;
  return kube.get(keyOf(object), { subresource: 'scale', signal });
}

async function readScale(workload: ScaledWorkload, attempt: Attempt): Promise<ScaleResult | undefined> {
  const { key, replicas, stops } = workload;
  const counts = await readCounts(workload, attempt);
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
  const pods = labelSelector === undefined ? undefined : await listRunningPods(key, labelSelector, attempt);
  if (pods !== undefined) {
    const message = `${shown} is scaled to ${replicas}, but these pods are still running: ${formatTruncatedList(pods, NAMED_PODS)}`;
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

/** @returns undefined if pods may not be listed */
async function listRunningPods(
  key: RecordedObject['key'],
  labelSelector: string,
  { kube, signal }: Attempt,
): Promise<string[] | undefined> {
  const names: string[] = [];
  const options = { namespace: key.namespace, labelSelector, signal };
  try {
    for await (const { items } of listPages<KubeObject>(kube, { apiVersion: 'v1', kind: 'Pod' }, options))
      names.push(...items.filter((pod) => isRunningPodOf(key, pod)).map(({ metadata }) => metadata.name));
  } catch (error) {
    if (isForbidden(error)) return undefined;
    throw error;
  }
  return names;
}

export const hasPodEnded = ({ status }: KubeObject): boolean =>
  isObject(status) && (status.phase === 'Succeeded' || status.phase === 'Failed');

/** A selector can also match the pods of another workload, such as a Job with the same labels. */
function isRunningPodOf({ kind, name }: RecordedObject['key'], pod: KubeObject): boolean {
  const { metadata } = pod;
  if (hasPodEnded(pod)) return false;
  if (!SCALABLE_KINDS.has(kind)) return true;
  const owner = metadata.ownerReferences?.find(({ controller }) => controller === true);
  return kind === 'Deployment'
    ? owner?.kind === 'ReplicaSet' && owner.name === `${name}-${metadata.labels?.['pod-template-hash']}`
    : owner?.kind === kind && owner.name === name;
}

/** The labels alone select a superset of a workload's pods, which their owners then narrow. */
function readSelector({ kind, spec, status }: KubeObject): string | undefined {
  if (kind === 'Scale')
    return isObject(status) && typeof status.selector === 'string' && status.selector !== ''
      ? status.selector
      : undefined;
  const labels = isObject(spec) && isObject(spec.selector) ? spec.selector.matchLabels : undefined;
  return Object.entries(isObject(labels) ? labels : {})
    .map(([label, value]) => `${label}=${String(value)}`)
    .join(',');
}
