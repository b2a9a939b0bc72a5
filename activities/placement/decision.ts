/** The decision of a Placement: where the workload is put (P3.2, I3). */
import { canonicalJson } from '../../api/core/json.js';
import {
  OCM_APIS,
  PLACEMENT_ANNOTATIONS,
  RAMEN_LABELS,
  RETAINED,
  decisionName,
} from '../../api/placement/names.js';
import { compareTokens } from '../../api/placement/token.js';
import type { Placement, PlacementDecision } from '../../api/placement/types.js';
import type { TypedObject } from '../../kube/object.js';
import type { WriteResult } from '../../workflows/placement/contract-activities.js';
import { KEYS, type Hub } from './hub.js';
import { retried } from './retried.js';

/** What the decisions of a Placement are to be. */
export interface WantedDecision {
  current: string | null;
  retained: readonly string[];
}

/**
 * Writes the decisions, whole: first the token, then what it is of. Who holds an older token cannot come in between: the
 * version of the object has changed.
 */
export function writeDecision(
  hub: Hub,
  place: { namespace: string; name: string },
  { wanted, token }: { wanted: WantedDecision; token: string },
): Promise<WriteResult> {
  return retried(async () => {
    const placement = await hub.placement(place);
    if (placement === undefined)
      return { kind: 'Missing', message: `Placement ${place.namespace}/${place.name} does not exist` };
    const [found, ...strays] = await ownFirst(hub, place);
    if (found === undefined) {
      await hub.kube.create(emptyDecision(placement, place, token));
      return 'again';
    }
    if (found.metadata.deletionTimestamp !== undefined)
      return {
        kind: 'Deleting',
        message: `PlacementDecision ${place.namespace}/${found.metadata.name} is being deleted`,
      };
    const current = found.metadata.annotations?.[PLACEMENT_ANNOTATIONS.token];
    if (current !== undefined && compareTokens(current, token) > 0)
      return { kind: 'Superseded', token: current };
    return writeOwn(hub, { found, strays, place, wanted, token, isMarked: current === token });
  });
}

interface OwnWrite {
  found: PlacementDecision;
  strays: readonly PlacementDecision[];
  place: { namespace: string; name: string };
  wanted: WantedDecision;
  token: string;
  isMarked: boolean;
}

async function writeOwn(
  hub: Hub,
  { found, strays, place, wanted, token, isMarked }: OwnWrite,
): Promise<WriteResult> {
  const decisions = decisionsOf(wanted);
  const key = { ...KEYS.decision(place), name: found.metadata.name };
  const isSame = canonicalJson(found.status?.decisions ?? []) === canonicalJson(decisions);
  const stray = strays.find(({ status }) => (status?.decisions ?? []).length > 0);
  if (isMarked && isSame && stray === undefined) return { kind: 'Unchanged' };
  let { resourceVersion } = found.metadata;
  if (!isMarked) {
    const marked = await hub.kube.patch<PlacementDecision>(
      key,
      { metadata: { resourceVersion, annotations: { [PLACEMENT_ANNOTATIONS.token]: token } } },
      { kind: 'merge' },
    );
    resourceVersion = marked.metadata.resourceVersion;
  }
  if (!isSame)
    await hub.kube.patch(
      key,
      { metadata: { resourceVersion }, status: { decisions } },
      { kind: 'merge', subresource: 'status' },
    );
  // A second object with decisions of its own would place the workload twice.
  if (stray !== undefined)
    await hub.kube.patch(
      { ...key, name: stray.metadata.name },
      { metadata: { resourceVersion: stray.metadata.resourceVersion }, status: { decisions: [] } },
      { kind: 'merge', subresource: 'status' },
    );
  return { kind: 'Written' };
}

/** The decisions as they stand in status. */
export const decisionsOf = ({
  current,
  retained,
}: WantedDecision): { clusterName: string; reason: string }[] => [
  ...(current === null ? [] : [{ clusterName: current, reason: '' }]),
  ...retained
    .filter((cluster) => cluster !== current)
    .map((clusterName) => ({ clusterName, reason: RETAINED })),
];

async function ownFirst(hub: Hub, place: { namespace: string; name: string }): Promise<PlacementDecision[]> {
  const own = decisionName(place.name);
  const all = await hub.decisions(place);
  const index = Math.max(
    0,
    all.findIndex(({ metadata }) => metadata.name === own),
  );
  const first = all[index];
  return first === undefined ? [] : [first, ...all.filter((each) => each !== first)];
}

const emptyDecision = (
  placement: Placement,
  place: { namespace: string; name: string },
  token: string,
): TypedObject => ({
  ...{ apiVersion: OCM_APIS.placement, kind: 'PlacementDecision' },
  metadata: {
    ...{ name: decisionName(place.name), namespace: place.namespace },
    labels: { [RAMEN_LABELS.placement]: place.name, [RAMEN_LABELS.excludeFromBackup]: 'true' },
    annotations: { [PLACEMENT_ANNOTATIONS.token]: token },
    ownerReferences: [
      {
        ...{ apiVersion: OCM_APIS.placement, kind: 'Placement', controller: true },
        ...{ name: place.name, uid: placement.metadata.uid ?? '' },
      },
    ],
  },
});
