/** Decides which changes to other objects trigger a refresh of a workflow (F2.4). */
import { canonicalJson } from '../../api/core/json.js';
import type { FlowObject, Resource, ResourceType } from '../../api/task-flow/kind.js';
import { ownerLabelOf } from '../../api/task-flow/operator.js';
import type { Informer } from '../../kube/informer.js';
import { keyOf } from '../core/object-ref.js';
import type { WatchHandler } from '../core/controller.js';
import type { FlowBridge, ServedKind } from './parts.js';

/** The parts of an operator's object that matter to other objects. Excludes task progress and messages. */
function relevantStateDigest({ metadata, status }: Resource & Pick<FlowObject, 'status'>): string {
  return canonicalJson([
    metadata.uid,
    metadata.generation,
    metadata.deletionTimestamp,
    { ...status, operationContext: null, conditions: null },
    status?.conditions?.map(({ type, status: holds, reason }) => [type, holds, reason]),
  ]);
}

/**
 * Creates the watch handlers for `owns` and `watch`.
 * @param onChange called for each object that needs a refresh
 */
export function createFlowWatchHandlers(
  bridge: FlowBridge,
  { cache, definition }: ServedKind,
  onChange: (object: FlowObject) => void,
): WatchHandler[] {
  function watch(
    { apiVersion, kind }: ResourceType,
    labelSelector: string | undefined,
    findAffected: (changed: Resource) => FlowObject[],
  ): WatchHandler {
    const own = apiVersion === cache.apiVersion ? bridge.served.get(kind)?.cache : undefined;
    const watched: Informer<Resource> = own ?? bridge.cache<Resource>({ apiVersion, kind, labelSelector });
    return {
      connect(queue) {
        // Ignore the initial list. The sweep finds changes that happened while no bridge was watching.
        let isListening = false;
        watched.onChange((change) => {
          if (!isListening) return;
          if (
            own !== undefined &&
            change.kind === 'set' &&
            change.previous !== undefined &&
            relevantStateDigest(change.previous) === relevantStateDigest(change.object)
          )
            return;
          for (const object of findAffected(change.object)) {
            onChange(object);
            queue.add(keyOf(object));
          }
        });
        isListening = true;
      },
    };
  }

  const ownersOf = ({ metadata: { namespace, ownerReferences = [] } }: Resource): FlowObject[] =>
    ownerReferences.flatMap(({ name, uid }) => {
      const owner = cache.get(namespace, name);
      return owner?.metadata.uid === uid ? [owner] : [];
    });
  return [
    ...(definition.owns ?? []).map((type) => watch(type, ownerLabelOf(bridge.operator), ownersOf)),
    ...(definition.watch ?? []).map(({ type, concerns }) =>
      watch(type, undefined, (changed) =>
        cache
          .list()
          .filter(
            (object) => object.metadata.namespace === changed.metadata.namespace && concerns(changed, object),
          ),
      ),
    ),
  ];
}
