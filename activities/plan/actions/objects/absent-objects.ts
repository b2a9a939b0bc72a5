/** Leaves the named objects that do not exist out of a Patch with `allowEmpty` (S8.13). */
import { formatTruncatedList } from '../../../../api/core/text.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey } from '../../../../kube/object.js';
import type { Attempt } from '../../attempt/handler.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { getObjectIfServed } from '../../objects/objects.js';
import type { ObjectPlan } from './object-handler.js';
import type { Workload } from '../../../../api/plan/workloads.js';

const MAX_NAMED = 10;

export async function withoutAbsentObjects(
  tasks: ObjectTask[],
  { kube, signal }: Attempt,
): Promise<ObjectPlan> {
  const found = await Promise.all(tasks.map(({ object }) => getObjectIfServed(kube, keyOf(object), signal)));
  const absent = tasks.filter((_, index) => found[index] === undefined);
  if (absent.length === 0) return { ok: true, tasks };
  const describe = (some: ObjectTask[]): string =>
    `not found, and so left out: ${formatTruncatedList(
      some.map(({ object }) => describeKey(keyOf(object))),
      MAX_NAMED,
    )}`;
  const starts = absent.filter(({ object }) => ((object as Workload).spec?.replicas ?? 0) > 0);
  return {
    ok: true,
    tasks: tasks.filter((task) => !absent.includes(task)),
    selection: describe(absent),
    notStarted: starts.length === 0 ? undefined : describe(starts),
  };
}
