/** Finds the permissions that a step needs and lacks. A dry run proves only those of its own request. */
import { keyOf } from '../../../kube/client.js';
import { isKindNotFound } from '../../../kube/error.js';
import type { ObjectKey } from '../../../kube/object.js';
import { warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';
import type { ObjectOperation, ObjectTask } from '../objects/object-task.js';
import { getObjectIfServed } from '../objects/objects.js';

export interface Need {
  verbs: readonly string[];
  on: Omit<ObjectKey, 'name'> & { name?: string | undefined };
  subresource?: string | undefined;
  by: 'the action' | 'its undo';
}

const VERBS: Record<ObjectOperation, { forward: string[]; undo: string[] }> = {
  Create: { forward: ['create'], undo: ['get', 'delete'] },
  Apply: { forward: ['get', 'patch'], undo: [] },
  Patch: { forward: ['get', 'patch'], undo: [] },
  Replace: { forward: ['get', 'update'], undo: ['patch'] },
  Delete: { forward: ['get', 'delete'], undo: ['create'] },
};

export async function listNeeds(
  { operation, object, subresource }: ObjectTask,
  { action, kube, signal }: Attempt,
): Promise<Need[]> {
  const on = keyOf(object);
  if (action.type === 'Job')
    return [{ verbs: ['create', 'get', 'list', 'watch', 'delete'], on, by: 'the action' }];
  if (subresource !== undefined) return [{ verbs: ['patch'], on, subresource, by: 'the action' }];
  // Without the permission to read, the first need below is the finding.
  const creates =
    operation === 'Apply' && (await getObjectIfServed(kube, on, signal).catch(() => null)) === undefined;
  const forward = [...VERBS[operation].forward];
  if (creates) forward.push('create');
  if (Object.values(action.hookCleanup ?? {}).includes(true)) forward.push('get', 'delete');
  const undo = action.rollback === undefined ? VERBS[creates ? 'Create' : operation].undo : [];
  return [
    { verbs: [...new Set(forward)], on, by: 'the action' },
    { verbs: undo.filter((verb) => !forward.includes(verb)), on, by: 'its undo' },
  ];
}

export type PermissionCheck = (need: Need, attempt: Attempt) => Promise<PreflightFinding[]>;

/** The check asks each question once. It throws KubeError if the API server does not answer one. */
export function createPermissionCheck(): PermissionCheck {
  const answers = new Map<string, boolean>();
  async function isAllowed(
    resourceAttributes: object,
    { kube, identity, signal }: Attempt,
  ): Promise<boolean> {
    const id = JSON.stringify([kube.server, identity, resourceAttributes]);
    if (!answers.has(id)) {
      const { status } = await kube.raw<{ status?: { allowed?: boolean } }>({
        method: 'POST',
        path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
        body: {
          apiVersion: 'authorization.k8s.io/v1',
          kind: 'SelfSubjectAccessReview',
          spec: { resourceAttributes },
        },
        signal,
      });
      answers.set(id, status?.allowed === true);
    }
    return answers.get(id) === true;
  }
  return async ({ verbs, on, subresource, by }, attempt) => {
    const type = await attempt.kube
      .resolve(on.apiVersion, on.kind, { signal: attempt.signal })
      .catch((error: unknown) => {
        // The dry run has reported it.
        if (isKindNotFound(error)) return undefined;
        throw error;
      });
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
      warningFinding(
        'failed',
        'Forbidden',
        `${by} needs ${missing.join(', ')} on ${resource}; grant that to ${attempt.identity}`,
      ),
    ];
  };
}
