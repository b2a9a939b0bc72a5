import { idempotencyKey, nestedExecutionName } from '../../../api/plan/naming.js';
import { effectOwnerOf } from '../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';

/** The name and the idempotency key of the run that an action creates in a round. All parts of a chain agree on them. */
export function identifyNestedRun({ run, at, name, direction, round }: ActionTask): {
  name: string;
  key: string;
} {
  const owner = effectOwnerOf(run);
  const key = idempotencyKey({ uid: owner.uid, at, direction, round });
  return { key, name: nestedExecutionName({ executionName: owner.name, actionName: name, key }) };
}
