/** Kubernetes deletes the volumes of a namespace directly, so no finalizer of their owners can keep them (F6.2). */
import { errorMessage } from '../../api/core/errors.js';
import { describeProtection, isProtected } from '../../api/task-flow/annotations.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { Operator } from '../../api/task-flow/operator.js';
import { isKindNotFound } from '../../kube/error.js';
import { allowedResponse, forbiddenResponse, type ReviewResponse } from '../core/admission/review.js';
import { runDeletionCheck } from './protection.js';
import type { ReaderFactory } from './warnings.js';

type Reader = ReturnType<ReaderFactory>;

/** Below the webhook's timeout, after which the API server would allow the deletion. */
const MAX_CHECK_MS = 4000;

/** Refuses to delete a namespace if it would refuse to delete one of the objects in it. */
export async function reviewNamespaceDeletion(
  { definitions }: Operator,
  namespace: string,
  createReader: ReaderFactory,
): Promise<ReviewResponse> {
  const signal = AbortSignal.timeout(MAX_CHECK_MS);
  const reader = readEachOnce(createReader(namespace, signal));
  try {
    const refusals = (await Promise.all(definitions.map((one) => listRefusals(one, reader, signal)))).flat();
    return refusals.length === 0
      ? allowedResponse()
      : forbiddenResponse({ reason: 'Protected', message: [...new Set(refusals)].join('. ') });
  } catch (error) {
    // Unlike the check of one object, nothing repeats this one before the data is gone.
    return forbiddenResponse({
      reason: 'NotChecked',
      message: `the operator could not check namespace ${namespace} for protected objects: ${errorMessage(error)}; try again`,
    });
  }
}

async function listRefusals(definition: Definition, reader: Reader, signal: AbortSignal): Promise<string[]> {
  const { kind } = definition;
  const objects = await reader.list(kind).catch((error: unknown) => {
    if (isKindNotFound(error)) return [];
    throw error;
  });
  const refusals = objects.map(async (object) =>
    isProtected(kind, object)
      ? [describeProtection(kind, object)]
      : runDeletionCheck(definition, object, { ...reader, signal, request: 'namespace' }),
  );
  return (await Promise.all(refusals)).flat();
}

/** The checks of hundreds of children read the same few objects. */
function readEachOnce(reader: Reader): Reader {
  const results = new Map<string, Promise<unknown>>();
  function once<T>(key: unknown[], read: () => Promise<T>): Promise<T> {
    const id = JSON.stringify(key);
    if (!results.has(id)) results.set(id, read());
    return results.get(id) as Promise<T>;
  }
  return {
    get: (type, name) => once([type.apiVersion, type.kind, name], () => reader.get(type, name)),
    list: (type, labels = {}) => once([type.apiVersion, type.kind, labels], () => reader.list(type, labels)),
  };
}
