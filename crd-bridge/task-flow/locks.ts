/**
 * A run locks an object by writing an annotation on it, conditional on the resourceVersion at which the object was idle
 * (F8.2). A workflow writes a flow's status before the flow's first task, and every task reads the annotation, so the
 * run and the object's own workflow never work at the same time.
 */
import { isTerminating } from '../../api/task-flow/context.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { getLockHolder, flowAnnotationKey } from '../../api/task-flow/annotations.js';
import { ARCHIVED, FLOW_SIGNALS } from '../../workflows/task-flow/contract.js';
import type { FlowNotice } from '../../workflows/task-flow/contract.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { enqueueOn } from '../core/controller.js';
import type { WatchHandler } from '../core/controller.js';
import { isFinishedOrAbandoned } from './entity-kind.js';
import { annotationsWithout, readAndCache } from './parts.js';
import type { FlowBridge, ServedKind } from './parts.js';
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';

/**
 * Locks all objects that a run needs, in the same order for all runs.
 * @returns the reason if an object cannot be locked
 */
export async function acquireRunLocks(
  bridge: FlowBridge,
  runs: ServedKind,
  run: FlowObject,
): Promise<FlowNotice | undefined> {
  const { definition } = runs;
  const { namespace, uid = '' } = run.metadata;
  const wanted = (definition.run?.takes?.(run.spec) ?? []).toSorted((a, b) =>
    `${a.type.kind}/${a.name}`.localeCompare(`${b.type.kind}/${b.name}`, 'en'),
  );
  const reference = `${definition.kind.kind}/${run.metadata.name}/${uid}`;
  for (const { type, name, force = false, supersedes } of wanted) {
    const served = bridge.served.get(type.kind);
    const object = served && (await readAndCache(bridge, served.cache, { namespace, name }));
    const busy = (why: string): FlowNotice => ({
      reason: `${type.kind}Busy`,
      message: `${type.kind} "${name}" ${why}`,
    });
    if (served === undefined || object === undefined) return busy('does not exist');
    await releaseStaleLock(bridge, served, object);
    const { kind, idle } = served.definition;
    const superseded = supersedes && (await supersedeHolder(bridge, runs, object, { reference, supersedes }));
    let obstacle: string | undefined;
    const result = await bridge.writer.metadata(served.cache, refOf(object), (current) => {
      const holder = getLockHolder(kind, current);
      const status = current.status?.status ?? '';
      if (holder?.uid === uid) return undefined;
      if (holder !== undefined && holder.uid !== superseded)
        obstacle = `is locked by ${holder.kind} "${holder.name}"; wait for it to finish, cancel it, or abandon it with "drover flow abandon"`;
      else if (isTerminating(current)) obstacle = 'is being deleted';
      else if (!force && !idle.includes(status))
        obstacle = `has the status "${status}"; try again when it is "${idle[0]}"`;
      if (obstacle !== undefined) return undefined;
      return {
        annotations: {
          ...current.metadata.annotations,
          [flowAnnotationKey(kind, 'taken-by')]: reference,
        },
      };
    });
    if (obstacle !== undefined || result.kind === 'gone') return busy(obstacle ?? 'does not exist');
  }
  return undefined;
}

/**
 * Marks the run that holds a lock as superseded, if it may be. The mark is stored before the lock changes hands, and that
 * run reads it before each side effect (F8.9).
 *
 * @returns the uid of that run
 */
async function supersedeHolder(
  bridge: FlowBridge,
  { cache, definition: { kind, flows } }: ServedKind,
  locked: FlowObject,
  { reference, supersedes }: { reference: string; supersedes: (holder: unknown) => boolean },
): Promise<string | undefined> {
  const holder = getLockHolder(kind, locked);
  if (holder?.kind !== kind.kind || reference.endsWith(holder.uid) || isTerminating(locked)) return undefined;
  const run = await readAndCache(bridge, cache, { namespace: locked.metadata.namespace, name: holder.name });
  if (run?.metadata.uid !== holder.uid || !supersedes(run.spec)) return undefined;
  await bridge.writer.metadata(cache, refOf(run), ({ metadata }) => ({
    annotations: { ...metadata.annotations, [flowAnnotationKey(kind, 'superseded-by')]: reference },
  }));
  // An attempt may wait minutes for a dead peer. Without `onCut`, a cancellation would hold the run instead of ending it.
  const { workflowId } = parseEpochAnnotation(run.metadata) ?? {};
  if (
    workflowId !== undefined &&
    flows.some(({ name, onCut }) => onCut && name === run.status?.operationContext?.name)
  )
    await bridge.workflows.signal(workflowId, FLOW_SIGNALS.cancel);
  return holder.uid;
}

/** Unlocks an object whose lock holder has finished, was archived or no longer exists. */
export async function releaseStaleLock(
  bridge: FlowBridge,
  { cache, definition: { kind } }: ServedKind,
  object: FlowObject,
): Promise<void> {
  const holder = getLockHolder(kind, object);
  if (holder === undefined) return;
  const served = bridge.served.get(holder.kind);
  if (served !== undefined) {
    const run = await readAndCache(bridge, served.cache, {
      namespace: object.metadata.namespace,
      name: holder.name,
    });
    if (
      run?.metadata.uid === holder.uid &&
      !isFinishedOrAbandoned(served, run) &&
      run.status?.status !== ARCHIVED
    )
      return;
  }
  await bridge.writer.metadata(cache, refOf(object), (current) =>
    getLockHolder(kind, current)?.uid === holder.uid
      ? { annotations: annotationsWithout(current, flowAnnotationKey(kind, 'taken-by')) }
      : undefined,
  );
}

/** Enqueues the objects that a run has locked whenever that run changes. */
export const lockHolderHandlers = (
  bridge: FlowBridge,
  { cache, definition: { kind } }: ServedKind,
): WatchHandler[] =>
  [...bridge.served.values()]
    .filter(({ definition }) => definition.run?.takes !== undefined)
    .map((runs) =>
      enqueueOn(runs.cache, ({ object: run }) =>
        cache
          .list()
          .filter((object) => getLockHolder(kind, object)?.uid === run.metadata.uid)
          .map(keyOf),
      ),
    );
