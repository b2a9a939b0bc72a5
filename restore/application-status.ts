/** Restores what an application's status knows and no survey can find again (O13.9). */
import { FIELD_MANAGER } from '../api/core/group.js';
import { canonicalJson } from '../api/core/json.js';
import { HOLD_MS } from '../api/plan/application/losses.js';
import { forgetSurvey } from '../api/plan/application/runs.js';
import type { DRApplication, DRApplicationStatus } from '../api/plan/application/schema.js';
import { keyOf, type KubeClient } from '../kube/client.js';
import { ignoring, isConflict } from '../kube/error.js';
import type { KubeObject } from '../kube/object.js';

const timeOf = (time: string | undefined): number => Date.parse(time ?? '') || 0;

/**
 * The cluster may have the application already, with a later move or inventory of its own.
 *
 * @returns undefined if the archive adds nothing
 */
export function mergeApplicationStatus(
  { metadata, status: current = {} }: DRApplication,
  archived: DRApplicationStatus,
  now: number,
): DRApplicationStatus | undefined {
  const hasLaterMove = timeOf(archived.move?.startTime) > timeOf(current.move?.startTime);
  // The first inventory of a new copy may have recorded the disaster.
  const isEstablished =
    now - timeOf(metadata.creationTimestamp) >= HOLD_MS ||
    timeOf(current.move?.startTime) > timeOf(archived.move?.startTime);
  const hasOwnInventory =
    isEstablished && timeOf(current.inventory?.takenAt) >= timeOf(archived.inventory?.takenAt);
  const merged = {
    ...current,
    activeSite: hasLaterMove ? archived.activeSite : (current.activeSite ?? archived.activeSite),
    move: hasLaterMove ? archived.move : current.move,
    inventory: hasOwnInventory ? current.inventory : (archived.inventory ?? current.inventory),
    gaps: current.surveyedAt === undefined ? (current.gaps ?? archived.gaps) : current.gaps,
  };
  return canonicalJson(merged) === canonicalJson(current) ? undefined : forgetSurvey(merged);
}

export async function restoreApplicationStatus(kube: KubeClient, archived: KubeObject): Promise<void> {
  const key = keyOf(archived);
  for (;;) {
    const current = await kube.get<DRApplication>(key);
    // The original knows more than its archive.
    if (current === undefined || current.metadata.uid === archived.metadata.uid) return;
    const status = mergeApplicationStatus(
      current,
      (archived as unknown as DRApplication).status ?? {},
      kube.now(),
    );
    if (status === undefined) return;
    const operations = [
      { op: 'replace', path: '/metadata/resourceVersion', value: current.metadata.resourceVersion },
      { op: 'add', path: '/status', value: status },
    ];
    // A bridge may be updating the application at the same time.
    const written = await kube
      .patch(key, operations, { kind: 'json', subresource: 'status', fieldManager: FIELD_MANAGER })
      .catch(ignoring(isConflict));
    if (written !== undefined) return;
  }
}
