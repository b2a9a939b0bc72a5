/** Finds the permissions that a step needs and lacks. A dry run proves only those of its own request. */
import { reviewOwnAccess } from '../../../kube/access-review.js';
import type { ResourceAttributes } from '../../../kube/access-review.js';
import { keyOf } from '../../../kube/client.js';
import { ignoring, isKindNotFound } from '../../../kube/error.js';
import { warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';
import type { ObjectTask } from '../objects/object-task.js';
import { getObjectIfServed } from '../objects/objects.js';
import { isUnknown } from './needs/need.js';
import type { Need } from './needs/need.js';
import { listWriteNeeds } from './needs/write-needs.js';

export async function listTaskNeeds(
  { operation, object, subresource }: ObjectTask,
  { action, kube, signal }: Attempt,
): Promise<Need[]> {
  const on = keyOf(object);
  // Without the permission to read, the first need is the finding.
  const mayBeAbsent =
    operation === 'Apply' && (await getObjectIfServed(kube, on, signal).catch(() => null)) === undefined;
  return listWriteNeeds({ operation, on, subresource, mayBeAbsent }, action);
}

/** The types that have no other way if they lack all verbs of a need. */
export const SURE_TYPES: ReadonlySet<string> = new Set(['KubernetesResource', 'Wait', 'Job', 'Exec', 'HTTP']);

export type PermissionCheck = (need: Need, attempt: Attempt) => Promise<PreflightFinding[]>;

/** The check asks each question once. It throws KubeError if the API server does not answer one. */
export function createPermissionCheck(): PermissionCheck {
  const answers = new Map<string, Promise<boolean>>();
  function isAllowed(
    resourceAttributes: ResourceAttributes,
    { kube, identity, signal }: Attempt,
  ): Promise<boolean> {
    const id = JSON.stringify([kube.server, identity, resourceAttributes]);
    const ask = (): Promise<boolean> => reviewOwnAccess(kube, resourceAttributes, { signal });
    // The step that asked first may have run out of time.
    const answer = answers.get(id)?.catch(ask) ?? ask();
    answers.set(id, answer);
    return answer;
  }
  return async ({ verbs, on, subresource, isForUndo, isOptional }, attempt) => {
    if (isOptional === true) return [];
    const type = await attempt.kube
      .resolve(on.apiVersion, on.kind, { signal: attempt.signal })
      // The dry run has reported it.
      .catch(ignoring(isKindNotFound));
    if (type === undefined) return [];
    const namespace = type.namespaced ? on.namespace : undefined;
    const group = on.apiVersion.split('/').at(-2) ?? '';
    const missing: string[] = [];
    for (const verb of verbs) {
      const all = { verb, group, resource: type.plural, subresource, namespace };
      if (!(await isAllowed(all, attempt)) && !(await isAllowed({ ...all, name: on.name }, attempt)))
        missing.push(verb);
    }
    if (missing.length === 0) return [];
    const resource = `${type.plural}${subresource === undefined ? '' : `/${subresource}`}${namespace === undefined ? '' : ` in namespace ${namespace}`}`;
    return [
      {
        ...warningFinding(
          'failed',
          'Forbidden',
          `${isForUndo === true ? 'its undo' : 'the action'} needs ${missing.join(', ')} on ${resource}; grant that to ${attempt.identity}`,
        ),
        isHarmless: isForUndo,
        // An action does not use each verb in every run, and a Role may allow the name that only a run knows.
        isSure:
          SURE_TYPES.has(attempt.action.type) &&
          isForUndo !== true &&
          missing.length === verbs.length &&
          !isUnknown(on.name) &&
          (subresource === undefined || on.name !== undefined),
      },
    ];
  };
}
