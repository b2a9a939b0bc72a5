import { API_VERSION } from '../../api/core/group.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { listAndWatch } from '../../kube/list-and-watch.js';

/** An event from watching one object. */
export type FollowedObjectEvent<T> =
  | { kind: 'state'; object: T }
  /** The object was deleted, or replaced by another with the same name. */
  | { kind: 'deleted' }
  /** The API server is not responding. The watch retries until it does. */
  | { kind: 'unreachable'; message: string };

type ObjectType = Pick<KubeObject, 'apiVersion' | 'kind'>;

/** Initial and maximum delay before retrying after an API server failure. */
export const FOLLOW_BACKOFF = { minMs: 250, maxMs: 5000 };

export type FollowedExecutionEvent =
  | { kind: 'state'; execution: DRPlanExecution }
  | Exclude<FollowedObjectEvent<DRPlanExecution>, { kind: 'state' }>;

/** {@link followObject} for one execution. */
export async function* followExecution(
  kube: KubeClient,
  key: { namespace: string; name: string; uid?: string },
  signal: AbortSignal,
): AsyncGenerator<FollowedExecutionEvent> {
  const type = { apiVersion: API_VERSION, kind: 'DRPlanExecution' };
  for await (const event of followObject<DRPlanExecution>(kube, { ...key, type }, signal))
    yield event.kind === 'state' ? { kind: 'state', execution: event.object } : event;
}

/**
 * Yields the current state of one object and every later state, until it is deleted or the signal aborts. Broken and
 * expired watches are reopened. An unreachable API server is reported once per outage.
 *
 * @throws KubeError for errors that a retry cannot fix, such as 403
 */
export async function* followObject<T extends { metadata: { uid?: string; resourceVersion?: string } }>(
  kube: KubeClient,
  { type, ...key }: { type: Required<ObjectType>; namespace: string | undefined; name: string; uid?: string },
  signal: AbortSignal,
): AsyncGenerator<FollowedObjectEvent<T>> {
  const selection = { namespace: key.namespace, fieldSelector: `metadata.name=${key.name}`, signal };
  let uid = key.uid;
  let lastVersion: string | undefined;
  let isUnreachable = false;
  const steps = listAndWatch({
    read: async () => {
      const { items, metadata } = await kube.list<T>(type, selection);
      return { present: items[0], version: metadata.resourceVersion };
    },
    watch: (version) => kube.watch<T>(type, { ...selection, resourceVersion: version }),
    backoff: FOLLOW_BACKOFF,
    signal,
  });
  for await (const step of steps) {
    if (step.kind === 'failed') {
      // Watches break routinely. The server counts as unreachable only if the list also fails.
      if (step.during === 'watch' || isUnreachable) continue;
      isUnreachable = true;
      yield { kind: 'unreachable', message: (step.error as KubeError).message };
      continue;
    }
    let found: T | undefined;
    let isGone = false;
    if (step.kind === 'read') found = step.state.present;
    else {
      const { event } = step;
      if (event.type === 'BOOKMARK') continue;
      found = event.object;
      isGone = event.type === 'DELETED';
    }
    uid ??= found?.metadata.uid;
    if (isGone || found === undefined || found.metadata.uid !== uid) {
      yield { kind: 'deleted' };
      return;
    }
    isUnreachable = false;
    if (found.metadata.resourceVersion === lastVersion) continue;
    lastVersion = found.metadata.resourceVersion;
    yield { kind: 'state', object: { ...type, ...found } };
  }
}
