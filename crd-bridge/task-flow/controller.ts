/**
 * The controller for one definition: keeps a workflow running for each object and signals it when something changes.
 */
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import { canonicalJson } from '../../api/core/json.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { getFlowAnnotation } from '../../api/task-flow/annotations.js';
import type { SignalResult } from '../../temporal/calls.js';
import { ENTITY_SIGNALS } from '../../workflows/core/contract-entity.js';
import { FLOW_SIGNALS } from '../../workflows/task-flow/contract.js';
import { createEntityReconciler } from '../core/entity/reconciler.js';
import { keyOf } from '../core/object-ref.js';
import { getCachedObject, enqueueOn } from '../core/controller.js';
import type { Reconciler } from '../core/controller.js';
import { flowEntityKind, isFinishedOrAbandoned } from './entity-kind.js';
import type { FlowBridge, ServedKind } from './parts.js';
import { flowStatusDigest } from './status.js';
import { releaseStaleLock, lockHolderHandlers } from './locks.js';
import { createFlowWatchHandlers } from './watches.js';
import { syncProtectionFinalizer } from './protection.js';

/** Changes to watched objects within this interval are merged into one refresh signal. */
const MERGE_MS = 300;

/** What has been signaled to a workflow. Losing this record only costs an extra signal. */
interface SignalRecord {
  desiredDigest?: string;
  refreshedAt: number;
  needsRefresh?: boolean;
}

/**
 * An operator has no seal keys. A workflow's input only names an object, and the object names the workflow that may act
 * for it (F1.6).
 */
const UNSEALED = { seal: () => '', verify: () => Promise.resolve({ kind: 'sealed' } as const) };

export function createFlowController(bridge: FlowBridge, served: ServedKind): Reconciler {
  const { cache, statusDigests } = served;
  const controller = createEntityReconciler({
    ...bridge,
    ...UNSEALED,
    cache,
    kind: flowEntityKind(bridge, served),
    onStart: () => undefined,
  });
  const records = new Map<string, SignalRecord>();
  const recordFor = ({ metadata: { uid = '' } }: FlowObject): SignalRecord => {
    const record = records.get(uid) ?? { refreshedAt: 0 };
    records.set(uid, record);
    return record;
  };
  const ownChanges = enqueueOn(cache, ({ kind, object }) => {
    if (kind === 'set') return [keyOf(object)];
    const { uid = '' } = object.metadata;
    records.delete(uid);
    statusDigests.delete(uid);
    controller.forget(uid);
    // A workflow that misses this signal finds out the next time it reads the object.
    signal(bridge, object, ENTITY_SIGNALS.retire).catch(() => undefined);
    return [];
  });
  const watches = createFlowWatchHandlers(bridge, served, (object) => {
    recordFor(object).needsRefresh = true;
  });
  return {
    watches: [ownChanges, ...watches, ...lockHolderHandlers(bridge, served)],
    resyncKeys: () => cache.list().map(keyOf),
    async reconcile(key) {
      const object = getCachedObject(cache, key);
      if (object === undefined || bridge.gate.closed() !== undefined) return undefined;
      const recheckMs = await syncProtectionFinalizer(bridge, served, object);
      await releaseStaleLock(bridge, served, object);
      const requeueMs = await controller.reconcile(object);
      let isClosed = false;
      const refreshMs = await signalChanges(served, object, recordFor(object), async (name) => {
        if ((await signal(bridge, object, name)) === 'notRunning') isClosed = true;
      });
      if (!isClosed) return refreshMs ?? recheckMs ?? requeueMs;
      // The workflow was closed externally. Reconcile now instead of waiting for the next periodic check.
      controller.forget(object.metadata.uid ?? '');
      return 0;
    },
  };
}

async function signal(
  { workflows }: FlowBridge,
  { metadata }: FlowObject,
  name: string,
): Promise<SignalResult | undefined> {
  const recorded = parseEpochAnnotation(metadata);
  return recorded && workflows.signal(recorded.workflowId, name);
}

/** @returns the milliseconds until a deferred refresh signal is due */
async function signalChanges(
  served: ServedKind,
  object: FlowObject,
  record: SignalRecord,
  send: (signal: string) => Promise<void>,
): Promise<number | undefined> {
  const { uid = '', generation, deletionTimestamp, annotations = {} } = object.metadata;
  const digest = flowStatusDigest(object);
  if ((served.statusDigests.get(uid) ?? digest) !== digest) await send(FLOW_SIGNALS.repair);
  served.statusDigests.set(uid, digest);
  const own = Object.entries(annotations).filter(([key]) =>
    key.startsWith(`${served.definition.kind.group}/`),
  );
  const desiredDigest = canonicalJson([generation, deletionTimestamp, own]);
  if (
    record.desiredDigest === undefined
      ? !isStatusCurrent(served, object)
      : record.desiredDigest !== desiredDigest
  )
    await send(ENTITY_SIGNALS.desired);
  record.desiredDigest = desiredDigest;
  if (record.needsRefresh !== true || isFinishedOrAbandoned(served, object)) return undefined;
  const wait = record.refreshedAt + MERGE_MS - Date.now();
  if (wait > 0) return wait;
  record.needsRefresh = false;
  record.refreshedAt = Date.now();
  await send(ENTITY_SIGNALS.look);
  return undefined;
}

/** Whether the status is up to date, so that a bridge that has just started does not need to signal (F2.4). */
function isStatusCurrent(served: ServedKind, object: FlowObject): boolean {
  const { observedGeneration, conditions = [] } = object.status ?? {};
  const holds = (name: string): boolean =>
    conditions.some(({ type, status }) => type === name && status === 'True');
  const isPaused = getFlowAnnotation(served.definition.kind, object, 'pause-reconciling') === 'true';
  const lacksRecord = served.definition.edits !== undefined && object.status?.edits === undefined;
  return (
    isFinishedOrAbandoned(served, object) ||
    (observedGeneration === object.metadata.generation &&
      holds('Ready') &&
      holds('Paused') === isPaused &&
      !lacksRecord)
  );
}
