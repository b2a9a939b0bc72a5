/**
 * A run locks an object by writing an annotation on it, conditional on the resourceVersion at which the object was idle
 * (F8.2). A workflow writes a flow's status before the flow's first task, and every task reads the annotation, so the
 * run and the object's own workflow never work at the same time.
 */
import { isTerminating } from '../../api/task-flow/context.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { getLockHolder, flowAnnotationKey } from '../../api/task-flow/annotations.js';
import { ARCHIVED } from '../../workflows/task-flow/contract.js';
import type { FlowNotice } from '../../workflows/task-flow/contract.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { enqueueOn } from '../core/controller.js';
import type { WatchHandler } from '../core/controller.js';
import { isFinishedOrAbandoned } from './entity-kind.js';
import { annotationsWithout, readAndCache } from './parts.js';
import type { FlowBridge, ServedKind } from './parts.js';

/**
 * Locks all objects that a run needs, in the same order for all runs.
 * @returns the reason if an object cannot be locked
 */
export async function acquireRunLocks(
  bridge: FlowBridge,
  { definition }: ServedKind,
  run: FlowObject,
): Promise<FlowNotice | undefined> {
  const { namespace, uid = '' } = run.metadata;
  const wanted = (definition.run?.takes?.(run.spec) ?? []).toSorted((a, b) =>
    `${a.type.kind}/${a.name}`.localeCompare(`${b.type.kind}/${b.name}`, 'en'),
  );
  for (const { type, name, force = false } of wanted) {
    const served = bridge.served.get(type.kind);
    const object = served && (await readAndCache(bridge, served.cache, { namespace, name }));
    const busy = (why: string): FlowNotice => ({
      reason: `${type.kind}Busy`,
      message: `${type.kind} "${name}" ${why}`,
    });
    if (served === undefined || object === undefined) return busy('does not exist');
    await releaseStaleLock(bridge, served, object);
    const { kind, idle } = served.definition;
    let obstacle: string | undefined;
    const result = await bridge.writer.metadata(served.cache, refOf(object), (current) => {
      const holder = getLockHolder(kind, current);
      const status = current.status?.status ?? '';
      if (holder?.uid === uid) return undefined;
      if (holder !== undefined)
        obstacle = `is locked by ${holder.kind} "${holder.name}"; wait for it to finish, cancel it, or abandon it with "drover flow abandon"`;
      else if (isTerminating(current)) obstacle = 'is being deleted';
      else if (!force && !idle.includes(status))
        obstacle = `has the status "${status}"; try again when it is "${idle[0]}"`;
      if (obstacle !== undefined) return undefined;
      return {
        annotations: {
          ...current.metadata.annotations,
          [flowAnnotationKey(kind, 'taken-by')]: `${definition.kind.kind}/${run.metadata.name}/${uid}`,
        },
      };
    });
    if (obstacle !== undefined || result.kind === 'gone') return busy(obstacle ?? 'does not exist');
  }
  return undefined;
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
