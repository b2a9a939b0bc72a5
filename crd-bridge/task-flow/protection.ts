/** Keeps a finalizer on a protected object, in case the admission webhook is unavailable to reject its deletion (F6.2). */
import { isAbandoned, isProtected } from '../../api/task-flow/annotations.js';
import { isTerminating } from '../../api/task-flow/context.js';
import type { Definition, DeletionContext } from '../../api/task-flow/definition.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { protectionFinalizerOf } from '../../api/task-flow/operator.js';
import { parseFlowSpec } from '../../api/task-flow/read-spec.js';
import { keyOf, refOf } from '../core/object-ref.js';
import type { FlowBridge, ServedKind } from './parts.js';

const CHECK_TIMEOUT_MS = 5000;
const RECHECK_MS = 5000;

/** @returns the messages of the kind's `validateDelete` */
export async function runDeletionCheck(
  definition: Definition,
  object: FlowObject,
  reader: Pick<DeletionContext, 'get' | 'list' | 'signal' | 'request'>,
): Promise<string[]> {
  const validate = definition.admission?.validateDelete;
  if (validate === undefined) return [];
  const { spec } = parseFlowSpec(definition, object);
  return (await validate({ ...reader, object, name: object.metadata.name, spec })).map(
    ({ message }) => message,
  );
}

export function listDeletionRefusals(
  bridge: FlowBridge,
  { definition }: ServedKind,
  object: FlowObject,
): Promise<string[]> {
  const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
  const reader = bridge.createReader(object.metadata.namespace ?? '', signal);
  return runDeletionCheck(definition, object, { ...reader, signal });
}

/** A check that fails keeps the object, and does not stop the rest of the reconcile. */
const isDeletionRefused = (bridge: FlowBridge, served: ServedKind, object: FlowObject): Promise<boolean> =>
  listDeletionRefusals(bridge, served, object).then(
    (refusals) => refusals.length > 0,
    (error: unknown) => {
      bridge.log.warn({ object: keyOf(object), err: error }, 'validateDelete failed; the finalizer stays');
      return true;
    },
  );

/**
 * A kind with `validateDelete` always has the finalizer, because the check can read anything, and so can begin to refuse
 * at any time.
 * @returns the milliseconds until the check of a held deletion is due again
 */
export async function syncProtectionFinalizer(
  bridge: FlowBridge,
  served: ServedKind,
  object: FlowObject,
): Promise<number | undefined> {
  const { kind, admission } = served.definition;
  const finalizer = protectionFinalizerOf(bridge.operator);
  const isGuarded = isTerminating(object)
    ? await isDeletionRefused(bridge, served, object)
    : admission?.validateDelete !== undefined;
  await bridge.writer.metadata(served.cache, refOf(object), (current) => {
    const { finalizers = [] } = current.metadata;
    const isHeld = finalizers.includes(finalizer);
    const isNeeded = (isProtected(kind, current) || isGuarded) && !isAbandoned(kind, current);
    if (isNeeded === isHeld || (isNeeded && isTerminating(current))) return undefined;
    return {
      finalizers: isNeeded ? [...finalizers, finalizer] : finalizers.filter((name) => name !== finalizer),
    };
  });
  return isGuarded && isTerminating(object) ? RECHECK_MS : undefined;
}
