/** What the earlier steps of a run will have done in one cluster. A dry run sees none of it. */
import type { Action } from '../../../api/plan/types.js';
import { keyOf } from '../../../kube/client.js';
import { describeKey } from '../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { isCrd } from '../../../api/plan/undo/contents.js';
import { findCrdSpec } from '../actions/objects/documents.js';
import { mayCreate, type ObjectTask } from '../objects/object-task.js';
import { isSameKey } from '../objects/objects.js';

export interface PredictedWrite extends Pick<ObjectTask, 'operation' | 'object'> {
  key: ObjectKey;
  /** Names the action, for messages. */
  by: string;
}

type Write = Pick<PredictedWrite, 'operation' | 'object'>;

const toPredictedWrite = ({ operation, object }: Write, action: string): PredictedWrite => ({
  operation,
  object,
  key: keyOf(object),
  by: `action "${action}"`,
});

/** The task's own write comes last, after the deletion that `hookCleanup.beforeCreate` makes. */
export const predictTask = (task: Write, { name, hookCleanup }: Action): PredictedWrite[] => [
  ...(hookCleanup?.beforeCreate === true && task.operation !== 'Patch'
    ? [toPredictedWrite({ ...task, operation: 'Delete' }, name)]
    : []),
  toPredictedWrite(task, name),
];

/** The writes of an object or of its namespace. */
const listWritesAround = (key: ObjectKey, earlier: readonly PredictedWrite[]): PredictedWrite[] =>
  earlier.filter(
    (one) => isSameKey(one.key, key) || (one.key.kind === 'Namespace' && one.key.name === key.namespace),
  );

/** The writes of an object since it was last deleted, that deletion first. */
export function listLatestWrites(key: ObjectKey, earlier: readonly PredictedWrite[]): PredictedWrite[] {
  const own = earlier.filter((one) => isSameKey(one.key, key));
  return own.slice(
    Math.max(
      0,
      own.findLastIndex(({ operation }) => operation === 'Delete'),
    ),
  );
}

export const listPredictedCrds = (earlier: readonly PredictedWrite[]): KubeObject[] =>
  earlier
    .filter(({ operation, object }) => operation !== 'Delete' && isCrd(object))
    .map(({ object }) => object);

/** Explains why the reason for which a dry run failed will not hold in the run. */
export function explainAway(
  reason: string,
  task: ObjectTask,
  earlier: readonly PredictedWrite[],
): string | undefined {
  const { object } = task;
  const key = keyOf(object);
  const shown = describeKey(key);
  switch (reason) {
    case 'KindNotFound': {
      const definer = earlier.find((one) => findCrdSpec(object, listPredictedCrds([one])) !== undefined);
      return definer && `${shown} is of a kind that ${definer.by} defines earlier`;
    }
    case 'NotFound': {
      // A new Namespace helps only a write that creates its object.
      const creator = listWritesAround(key, earlier).find(
        (one) => one.operation !== 'Delete' && (mayCreate(task) || isSameKey(one.key, key)),
      );
      return creator && `${shown} depends on an object that ${creator.by} creates earlier`;
    }
    case 'AlreadyExists':
    case 'Conflict':
    case 'Invalid': {
      const remover = listWritesAround(key, earlier).find(({ operation }) => operation === 'Delete');
      return remover && `${shown} exists until ${remover.by} deletes it`;
    }
    default:
      return undefined;
  }
}
