/** The writes of F5, made by the activity of F4 (P6.2). */
import { canonicalJson } from '../../api/core/json.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import type { WriteResult, WriteTask } from '../../workflows/placement/contract/activities.js';
import { readDrpcContext } from './drpc-context.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from './hub.js';
import { writeNamespaceWork, writeVrgWork } from './works.js';

const isDone = ({ kind }: WriteResult): boolean => kind === 'Written' || kind === 'Unchanged';

/** Promotes the target if the hub has stored the decisions as asked. Whatever stops it is left to F5 to report. */
export async function promoteAfterDecision(
  hub: PlacementHubClient,
  { authority: { entity, desired }, site, mutation, promotion }: WriteTask,
  written: WriteResult,
): Promise<WriteResult> {
  if (promotion === undefined || mutation.kind !== 'decision' || written.kind !== 'Written') return written;
  const { current = null, retained, stray } = written.decision ?? {};
  if (
    canonicalJson([current, retained ?? null, stray ?? null]) !==
    canonicalJson([mutation.current, mutation.retained, false])
  )
    return written;
  const place = { namespace: entity.namespace, name: entity.name };
  const promote = async (): Promise<boolean> => {
    const scene = await readDrpcContext(hub, place, site);
    if (!isDone(await writeNamespaceWork(hub, scene, promotion.cluster))) return false;
    // A newer spec is evaluated before each write (P4.2).
    const latest = await hub.get<DRPlacementControl>(HUB_OBJECT_KEYS.drpc(place));
    return (
      latest?.metadata.generation === desired.generation && isDone(await writeVrgWork(hub, scene, promotion))
    );
  };
  // An error must not pass for a refusal of the decisions. Without `decision`, the workflow reads the hub again.
  return promote().then(
    (isPromoted): WriteResult => (isPromoted ? { ...written, isPromoted } : { kind: 'Written' }),
    (): WriteResult => ({ kind: 'Written' }),
  );
}
