/**
 * A run takes an object by writing an annotation on it, under the resourceVersion at which the object was idle (F8.2). An entity
 * shows the status of a flow before the flow's first task, and every task reads the annotation: so the two never work at once.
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

/** Takes all that a run needs, in one order for all runs. @returns why that cannot be done */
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
        obstacle = `is taken by ${holder.kind} "${holder.name}"; wait for its end, cancel it, or give it up with "drover flow abandon"`;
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

/** Frees an object whose holder has ended, was archived or is gone. */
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

/** Brings up the objects that a run holds whenever that run changes. */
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
