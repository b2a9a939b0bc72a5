/** Reports objects of a kind that the operator does not serve, which would otherwise look accepted (F1.10). */
import type { UnservedKind } from '../../api/task-flow/operator.js';
import { enqueueOn, getCachedObject } from '../core/controller.js';
import type { Reconciler } from '../core/controller.js';
import { keyOf } from '../core/object-ref.js';
import type { FlowBridge } from './parts.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';

/**
 * Events expire, and their writes are best-effort. An Event's name follows from its object and reason, so repeating the
 * write replaces a lost Event and never adds a second one.
 */
const REPEAT_MS = 600_000;

export function createUnservedController(
  { cache: createCache, events, gate, operator }: Pick<FlowBridge, 'cache' | 'events' | 'gate' | 'operator'>,
  { type: { apiVersion, kind }, advice }: UnservedKind,
): Reconciler {
  const cache = createCache({ apiVersion, kind, isOptional: true });
  const cause = `the ${operator.name} operator does not serve the kind ${kind}, so nothing acts on this object`;
  const message = advice === undefined ? cause : `${cause}; ${advice}`;
  return {
    watches: [enqueueOn(cache, (change) => (change.kind === 'set' ? [keyOf(change.object)] : []))],
    resyncKeys: () => cache.list().map(keyOf),
    reconcile(key) {
      const object = getCachedObject(cache, key);
      // While the gate is closed, the replaced operator acts on the object. The gate enqueues every key when it opens.
      if (object === undefined || gate.closed() !== undefined) return Promise.resolve(undefined);
      events.record(object, { type: FAILURE_EVENT, action: 'Reconcile', reason: 'KindNotServed', message });
      return Promise.resolve(REPEAT_MS);
    },
  };
}
