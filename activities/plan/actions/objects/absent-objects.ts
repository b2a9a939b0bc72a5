/** Decides about the objects that a Delete or an action with `allowEmpty` does not find (S8.13, S8.22). */
import { formatTruncatedList } from '../../../../api/core/text.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { PermanentFailure, RetryableFailure } from '../../../core/attempt-failure.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt } from '../../attempt/handler.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { getObjectIfServed } from '../../objects/objects.js';
import { findNamespaceDoubt, needsNamespace } from './missing-namespace.js';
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

/** A namespace that the account may not read is no obstacle. */
export async function findMissingNamespace(
  objects: readonly KubeObject[],
  attempt: Attempt,
): Promise<PermanentFailure | RetryableFailure | undefined> {
  if (!needsNamespace(attempt)) return undefined;
  const names = new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? []));
  const doubts = await Promise.all([...names].map((name) => findNamespaceDoubt(name, attempt)));
  const [missing, unanswered] = ['missing', 'unanswered'].map((kind) =>
    doubts.find((one) => one?.kind === kind),
  );
  if (missing !== undefined)
    return refuseAction('NotFound', `${missing.message}, or add the Namespace to a manifest of the plan`);
  return (
    unanswered && {
      kind: 'retry',
      reason: 'Unreachable',
      message: unanswered.message,
      round: 'Unclear',
      effect: 'None',
    }
  );
}
