/**
 * A run locks an object by writing an annotation on it, conditional on the resourceVersion at which the object was idle
 * (F8.2). A workflow writes a flow's status before the flow's first task, and every task reads the annotation, so the
 * run and the object's own workflow never work at the same time.
 */
import { isGoing } from '../../api/task-flow/context.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { holderOf, markKey } from '../../api/task-flow/marks.js';
import { ARCHIVED } from '../../workflows/task-flow/contract.js';
import type { Notice } from '../../workflows/task-flow/contract.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { wakeOn } from '../core/row.js';
import type { Wake } from '../core/row.js';
import { isOver } from './entity-kind.js';
import { annotationsWithout, readLive } from './parts.js';
import type { FlowBridge, Served } from './parts.js';

/**
 * Locks all objects that a run needs, in the same order for all runs.
 * @returns the reason if an object cannot be locked
 */
export async function acquire(
  bridge: FlowBridge,
  { definition }: Served,
  run: FlowObject,
): Promise<Notice | undefined> {
  const { namespace, uid = '' } = run.metadata;
  const wanted = (definition.run?.takes?.(run.spec) ?? []).toSorted((a, b) =>
    `${a.type.kind}/${a.name}`.localeCompare(`${b.type.kind}/${b.name}`, 'en'),
  );
  for (const { type, name, force = false } of wanted) {
    const served = bridge.served.get(type.kind);
    const object = served && (await readLive(bridge, served.cache, { namespace, name }));
    const busy = (why: string): Notice => ({
      reason: `${type.kind}Busy`,
      message: `${type.kind} "${name}" ${why}`,
    });
    if (served === undefined || object === undefined) return busy('does not exist');
    await freeIfDone(bridge, served, object);
    const { kind, idle } = served.definition;
    let obstacle: string | undefined;
    const result = await bridge.writer.metadata(served.cache, refOf(object), (current) => {
      const holder = holderOf(kind, current);
      const status = current.status?.status ?? '';
      if (holder?.uid === uid) return undefined;
      if (holder !== undefined)
        obstacle = `is locked by ${holder.kind} "${holder.name}"; wait for it to finish, cancel it, or abandon it with "drover flow abandon"`;
      else if (isGoing(current)) obstacle = 'is being deleted';
      else if (!force && !idle.includes(status))
        obstacle = `has the status "${status}"; try again when it is "${idle[0]}"`;
      if (obstacle !== undefined) return undefined;
      return {
        annotations: {
          ...current.metadata.annotations,
          [markKey(kind, 'taken-by')]: `${definition.kind.kind}/${run.metadata.name}/${uid}`,
        },
      };
    });
    if (obstacle !== undefined || result.kind === 'gone') return busy(obstacle ?? 'does not exist');
  }
  return undefined;
}

/** Unlocks an object whose lock holder has finished, was archived or no longer exists. */
export async function freeIfDone(
  bridge: FlowBridge,
  { cache, definition: { kind } }: Served,
  object: FlowObject,
): Promise<void> {
  const holder = holderOf(kind, object);
  if (holder === undefined) return;
  const served = bridge.served.get(holder.kind);
  if (served !== undefined) {
    const run = await readLive(bridge, served.cache, {
      namespace: object.metadata.namespace,
      name: holder.name,
    });
    if (run?.metadata.uid === holder.uid && !isOver(served, run) && run.status?.status !== ARCHIVED) return;
  }
  await bridge.writer.metadata(cache, refOf(object), (current) =>
    holderOf(kind, current)?.uid === holder.uid
      ? { annotations: annotationsWithout(current, markKey(kind, 'taken-by')) }
      : undefined,
  );
}

/** Enqueues the objects that a run has locked whenever that run changes. */
export const takenWakes = (bridge: FlowBridge, { cache, definition: { kind } }: Served): Wake[] =>
  [...bridge.served.values()]
    .filter(({ definition }) => definition.run?.takes !== undefined)
    .map((runs) =>
      wakeOn(runs.cache, ({ object: run }) =>
        cache
          .list()
          .filter((object) => holderOf(kind, object)?.uid === run.metadata.uid)
          .map(keyOf),
      ),
    );
