/** Deletes an object without its cleanup (F6.9). Needs neither Temporal nor a worker. */
import { flowAnnotationKey, isProtected } from '../../api/task-flow/annotations.js';
import { finalizerOf } from '../../api/task-flow/definition.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { protectionFinalizerOf } from '../../api/task-flow/operator.js';
import { isForbidden } from '../../kube/error.js';
import type { FlowNotice } from '../../workflows/task-flow/contract.js';
import { refOf } from '../core/object-ref.js';
import { annotationsWithout, type FlowBridge, type ServedKind } from './parts.js';
import { listDeletionRefusals } from './protection.js';

export async function abandon(
  bridge: FlowBridge,
  served: ServedKind,
  target: FlowObject,
): Promise<{ refusal?: FlowNotice; note?: string }> {
  // With the mark, the check can allow a deletion that only the cleanup would make harmful.
  const annotations = { ...target.metadata.annotations, ...buildMark(served, target) };
  const marked = { ...target, metadata: { ...target.metadata, annotations } };
  // A check that fails must not block the last resort.
  const refusals = await listDeletionRefusals(bridge, served, marked).catch(() => []);
  const refusal = refusals.length > 0 ? refusals.join('; ') : await requestDeletion(bridge, served, target);
  if (refusal !== undefined) return { refusal: { reason: 'DeletionRefused', message: refusal } };
  const { cache, definition } = served;
  const ours = [finalizerOf(definition), protectionFinalizerOf(bridge.operator)];
  const foreign = ({ metadata }: FlowObject): string[] =>
    metadata.finalizers?.filter((one) => !ours.includes(one)) ?? [];
  await bridge.writer.metadata(cache, refOf(target), (current) => ({
    annotations: { ...current.metadata.annotations, ...buildMark(served, target) },
    finalizers: foreign(current),
  }));
  const notes = [
    ...(definition.deletion?.childrenHoldData === true
      ? ['its children stay, because they hold data; delete them when that is safe']
      : []),
    ...(foreign(target).length === 0
      ? []
      : [`other finalizers still block the deletion: ${foreign(target).join(', ')}`]),
  ];
  return notes.length === 0 ? {} : { note: notes.join('; ') };
}

const buildMark = ({ definition }: ServedKind, { metadata }: FlowObject): Record<string, string> => ({
  [flowAnnotationKey(definition.kind, 'abandoned')]: metadata.uid ?? '',
});

/** @returns why the API server has refused it. The object is then as it was. */
async function requestDeletion(
  { kube, writer }: FlowBridge,
  served: ServedKind,
  target: FlowObject,
): Promise<string | undefined> {
  const {
    cache,
    definition: { kind, deletion },
  } = served;
  const { namespace, name, uid = '' } = target.metadata;
  const [mark, protection] = [
    flowAnnotationKey(kind, 'abandoned'),
    flowAnnotationKey(kind, 'ignore-deletion'),
  ];
  const orphans = deletion?.childrenHoldData === true;
  // The mark prevents the cleanup. It would also release a terminating object before its children are orphaned.
  await writer.metadata(cache, refOf(target), (current) => ({
    annotations: {
      ...(isProtected(kind, current)
        ? annotationsWithout(current, protection)
        : current.metadata.annotations),
      ...(!(orphans && current.metadata.deletionTimestamp !== undefined) && buildMark(served, target)),
    },
  }));
  const propagationPolicy = orphans ? 'Orphan' : 'Background';
  try {
    await kube.delete(
      { apiVersion: kind.apiVersion, kind: kind.kind, namespace, name },
      { uid, propagationPolicy },
    );
    return undefined;
  } catch (error) {
    if (!isForbidden(error)) throw error;
    const wasProtected = isProtected(kind, target);
    await writer.metadata(cache, refOf(target), (current) => ({
      annotations: { ...annotationsWithout(current, mark), ...(wasProtected && { [protection]: 'true' }) },
    }));
    return (error as Error).message;
  }
}
