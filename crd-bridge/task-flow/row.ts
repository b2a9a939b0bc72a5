/**
 * The controller for one definition: keeps a workflow running for each object and signals it when something changes.
 */
import { annotatedEpoch } from '../../api/core/epoch-annotation.js';
import { canonicalJson } from '../../api/core/json.js';
import { isGoing } from '../../api/task-flow/context.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { isAbandoned, markOf } from '../../api/task-flow/marks.js';
import { protectionFinalizerOf } from '../../api/task-flow/operator.js';
import type { SignalResult } from '../../client/runs/calls.js';
import { ENTITY_SIGNALS } from '../../workflows/core/contract-entity.js';
import { FLOW_SIGNALS } from '../../workflows/task-flow/contract.js';
import { createEntityController } from '../core/entity-controller.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { objectOf, wakeOn } from '../core/row.js';
import type { Work } from '../core/row.js';
import { flowEntityKind, isOver } from './entity-kind.js';
import type { FlowBridge, Served } from './parts.js';
import { statusDigest } from './status.js';
import { freeIfDone, takenWakes } from './taking.js';
import { watchesOf } from './watches.js';

/** Changes to watched objects within this interval are merged into one refresh signal. */
const MERGE_MS = 300;

/** What has been signaled to a workflow. Losing this record only costs an extra signal. */
interface Told {
  wishes?: string;
  lookedAt: number;
  needsLook?: boolean;
}

/**
 * An operator has no seal keys. A workflow's input only names an object, and the object names the workflow that may act
 * for it (F1.6).
 */
const UNSEALED = { seal: () => '', verify: () => Promise.resolve({ kind: 'sealed' } as const) };

export function flowWork(bridge: FlowBridge, served: Served): Work {
  const { cache, known } = served;
  const controller = createEntityController({
    ...bridge,
    ...UNSEALED,
    cache,
    kind: flowEntityKind(bridge, served),
    onStart: () => undefined,
  });
  const memories = new Map<string, Told>();
  const toldOf = ({ metadata: { uid = '' } }: FlowObject): Told => {
    const told = memories.get(uid) ?? { lookedAt: 0 };
    memories.set(uid, told);
    return told;
  };
  const ownChanges = wakeOn(cache, ({ kind, object }) => {
    if (kind === 'set') return [keyOf(object)];
    const { uid = '' } = object.metadata;
    memories.delete(uid);
    known.delete(uid);
    controller.forget(uid);
    // A workflow that misses this signal finds out the next time it reads the object.
    signal(bridge, object, ENTITY_SIGNALS.retire).catch(() => undefined);
    return [];
  });
  const watches = watchesOf(bridge, served, (object) => {
    toldOf(object).needsLook = true;
  });
  return {
    wakes: [ownChanges, ...watches, ...takenWakes(bridge, served)],
    due: () => cache.list().map(keyOf),
    async reconcile(key) {
      const object = objectOf(cache, key);
      if (object === undefined || bridge.gate.closed() !== undefined) return undefined;
      await keepProtection(bridge, served, object);
      await freeIfDone(bridge, served, object);
      const again = await controller.reconcile(object);
      let isClosed = false;
      const sooner = await tell(served, object, toldOf(object), async (name) => {
        if ((await signal(bridge, object, name)) === 'notRunning') isClosed = true;
      });
      if (!isClosed) return sooner ?? again;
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
  const recorded = annotatedEpoch(metadata);
  return recorded && workflows.signal(recorded.workflowId, name);
}

/** @returns the milliseconds until a deferred refresh signal is due */
async function tell(
  served: Served,
  object: FlowObject,
  told: Told,
  send: (signal: string) => Promise<void>,
): Promise<number | undefined> {
  const { uid = '', generation, deletionTimestamp, annotations = {} } = object.metadata;
  const digest = statusDigest(object);
  if ((served.known.get(uid) ?? digest) !== digest) await send(FLOW_SIGNALS.repair);
  served.known.set(uid, digest);
  const own = Object.entries(annotations).filter(([key]) =>
    key.startsWith(`${served.definition.kind.group}/`),
  );
  const wishes = canonicalJson([generation, deletionTimestamp, own]);
  if (told.wishes === undefined ? !showsWishes(served, object) : told.wishes !== wishes)
    await send(ENTITY_SIGNALS.desired);
  told.wishes = wishes;
  if (told.needsLook !== true || isOver(served, object)) return undefined;
  const wait = told.lookedAt + MERGE_MS - Date.now();
  if (wait > 0) return wait;
  told.needsLook = false;
  told.lookedAt = Date.now();
  await send(ENTITY_SIGNALS.look);
  return undefined;
}

/** Whether the status is up to date, so that a bridge that has just started does not need to signal (F2.4). */
function showsWishes(served: Served, object: FlowObject): boolean {
  const { observedGeneration, conditions = [] } = object.status ?? {};
  const holds = (name: string): boolean =>
    conditions.some(({ type, status }) => type === name && status === 'True');
  const isPaused = markOf(served.definition.kind, object, 'pause-reconciling') === 'true';
  return (
    isOver(served, object) ||
    (observedGeneration === object.metadata.generation && holds('Ready') && holds('Paused') === isPaused)
  );
}

/**
 * Keeps a finalizer on a protected object, in case the admission webhook is unavailable to reject its deletion (F6.2).
 */
async function keepProtection(
  { operator, writer }: FlowBridge,
  { cache, definition: { kind } }: Served,
  object: FlowObject,
): Promise<void> {
  const finalizer = protectionFinalizerOf(operator);
  await writer.metadata(cache, refOf(object), (current) => {
    const { finalizers = [] } = current.metadata;
    const isProtected = markOf(kind, current, 'ignore-deletion') === 'true' && !isAbandoned(kind, current);
    if (isProtected === finalizers.includes(finalizer) || (isProtected && isGoing(current))) return undefined;
    return {
      finalizers: isProtected ? [...finalizers, finalizer] : finalizers.filter((name) => name !== finalizer),
    };
  });
}
