/** The PlacementDecision or PlacementRule, which determines where the workload runs (P3.2, P20, I3). */
import { canonicalJson } from '../../api/core/json.js';
import {
  DECISION_MANAGER,
  OCM_APIS,
  PLACEMENT_ANNOTATIONS,
  RAMEN_LABELS,
  RETAINED_FOR_FAILOVER,
  placementDecisionName,
} from '../../api/placement/names.js';
import { compareFencingTokens } from '../../api/placement/token.js';
import type { Placement, PlacementDecision } from '../../api/placement/types.js';
import type { ObjectKey, TypedObject } from '../../kube/object.js';
import type { WriteResult } from '../../workflows/placement/contract/activities.js';
import type { HubFacts } from '../../workflows/placement/contract/observation.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from './hub.js';
import { retryHubWrite } from './retry-write.js';
import { ALLOW_EDIT_ANNOTATION } from '../../api/placement/decision-guard.js';
import {
  RETAINED_ANNOTATION,
  decisionOfRule,
  isPlacementRule,
  retainedAnnotationFor,
  type PlacementRule,
} from '../../api/placement/placement-rule.js';

/** The desired decisions of a Placement. */
export interface WantedDecision {
  current: string | null;
  retained: readonly string[];
}

/**
 * Replaces all decisions, writing the token first and then the decisions. A writer with an older token cannot get in
 * between, because the resourceVersion has changed.
 */
export function writePlacementDecision(
  hub: PlacementHubClient,
  place: { namespace: string; name: string },
  { wanted, token }: { wanted: WantedDecision; token: string },
): Promise<WriteResult> {
  return retryHubWrite(async () => {
    const [placement, [found, ...strays]] = await Promise.all([
      hub.placement(place),
      listDecisionsOwnFirst(hub, place),
    ]);
    if (placement === undefined)
      return { kind: 'Missing', message: `Placement ${place.namespace}/${place.name} does not exist` };
    if (isPlacementRule(placement))
      return findHigherToken(placement, token) ?? updateRule(hub, { rule: placement, place, wanted, token });
    if (found === undefined) {
      await hub.kube.create(buildEmptyDecision(placement, place, token));
      return 'again';
    }
    if (found.metadata.deletionTimestamp !== undefined)
      return {
        kind: 'Deleting',
        message: `PlacementDecision ${place.namespace}/${found.metadata.name} is being deleted`,
      };
    return findHigherToken(found, token) ?? updateDecision(hub, { found, strays, place, wanted, token });
  });
}

const tokenOf = ({ metadata }: PlacementDecision | PlacementRule): string | undefined =>
  metadata.annotations?.[PLACEMENT_ANNOTATIONS.token];

function findHigherToken(object: PlacementDecision | PlacementRule, token: string): WriteResult | undefined {
  const current = tokenOf(object);
  return current !== undefined && compareFencingTokens(current, token) > 0
    ? { kind: 'Superseded', token: current }
    : undefined;
}

/** The annotations of every write. An override of the guard ends with it (P26.2). */
const writeAnnotations = (token: string): Record<string, string | null> => ({
  [PLACEMENT_ANNOTATIONS.token]: token,
  [ALLOW_EDIT_ANNOTATION]: null,
});

/** The field manager identifies Drover's writes to the guard and to the bridge. */
const patchAsDrover = <T>(
  hub: PlacementHubClient,
  key: ObjectKey,
  body: object,
  subresource?: 'status',
): Promise<T> => hub.kube.patch(key, body, { kind: 'merge', fieldManager: DECISION_MANAGER, subresource });

async function updateRule(
  hub: PlacementHubClient,
  {
    rule,
    place,
    wanted,
    token,
  }: { rule: PlacementRule } & Pick<DecisionUpdate, 'place' | 'wanted' | 'token'>,
): Promise<WriteResult> {
  const key = HUB_OBJECT_KEYS.placement(place, rule.kind);
  const decisions = toStatusDecisions(wanted);
  const isSame = canonicalJson(decisionOfRule(rule).status?.decisions) === canonicalJson(decisions);
  if (tokenOf(rule) === token && isSame) return { kind: 'Unchanged' };
  const marked = await patchAsDrover<PlacementRule>(hub, key, {
    metadata: {
      resourceVersion: rule.metadata.resourceVersion,
      annotations: { ...writeAnnotations(token), [RETAINED_ANNOTATION]: retainedAnnotationFor(rule, wanted) },
    },
  });
  const status = {
    decisions: decisions.map(({ clusterName }) => ({ clusterName, clusterNamespace: clusterName })),
  };
  const metadata = { resourceVersion: marked.metadata.resourceVersion };
  const written = await patchAsDrover<PlacementRule>(hub, key, { metadata, status }, 'status');
  return { kind: 'Written', decision: decisionFacts([decisionOfRule(written)]) };
}

interface DecisionUpdate {
  found: PlacementDecision;
  strays: readonly PlacementDecision[];
  place: { namespace: string; name: string };
  wanted: WantedDecision;
  token: string;
}

async function updateDecision(
  hub: PlacementHubClient,
  { found, strays, place, wanted, token }: DecisionUpdate,
): Promise<WriteResult> {
  const isMarked = tokenOf(found) === token;
  const decisions = toStatusDecisions(wanted);
  const key = { ...HUB_OBJECT_KEYS.decision(place), name: found.metadata.name };
  const isSame = canonicalJson(found.status?.decisions ?? []) === canonicalJson(decisions);
  if (isMarked && isSame && !strays.some(hasDecisions)) return { kind: 'Unchanged' };
  let own = found;
  if (!isMarked) {
    const { resourceVersion } = own.metadata;
    own = await patchAsDrover(hub, key, {
      metadata: {
        resourceVersion,
        labels: { [RAMEN_LABELS.placement]: place.name },
        annotations: writeAnnotations(token),
      },
    });
  }
  if (!isSame) {
    const { resourceVersion } = own.metadata;
    own = await patchAsDrover(hub, key, { metadata: { resourceVersion }, status: { decisions } }, 'status');
  }
  // A second PlacementDecision with its own decisions would place the workload twice.
  for (const stray of strays.filter(hasDecisions))
    await patchAsDrover(
      hub,
      { ...key, name: stray.metadata.name },
      { metadata: { resourceVersion: stray.metadata.resourceVersion }, status: { decisions: [] } },
      'status',
    );
  return { kind: 'Written', ...(strays.length === 0 && { decision: decisionFacts([own]) }) };
}

const hasDecisions = ({ status }: PlacementDecision): boolean => (status?.decisions ?? []).length > 0;

/** Merges the decisions of all PlacementDecisions. */
export function decisionFacts(decisions: readonly PlacementDecision[]): HubFacts['decision'] {
  const all = decisions.flatMap(({ status }) => status?.decisions ?? []);
  const current = all.filter(({ reason }) => reason !== RETAINED_FOR_FAILOVER);
  const token = decisions
    .map(tokenOf)
    .filter((each) => each !== undefined)
    .sort(compareFencingTokens)
    .at(-1);
  return {
    ...(current[0] !== undefined && { current: current[0].clusterName }),
    retained: all
      .filter(({ reason }) => reason === RETAINED_FOR_FAILOVER)
      .map(({ clusterName }) => clusterName),
    ...(token !== undefined && { token }),
    stray: decisions.filter(hasDecisions).length > 1 || current.length > 1,
  };
}

export const toStatusDecisions = ({
  current,
  retained,
}: WantedDecision): { clusterName: string; reason: string }[] => [
  ...(current === null ? [] : [{ clusterName: current, reason: '' }]),
  ...retained
    .filter((cluster) => cluster !== current)
    .map((clusterName) => ({ clusterName, reason: RETAINED_FOR_FAILOVER })),
];

async function listDecisionsOwnFirst(
  hub: PlacementHubClient,
  place: { namespace: string; name: string },
): Promise<PlacementDecision[]> {
  const own = placementDecisionName(place.name);
  const all = await hub.decisions(place);
  // Drover's own PlacementDecision is missing from the list if its label was removed.
  const first =
    all.find(({ metadata }) => metadata.name === own) ??
    (await hub.get<PlacementDecision>(HUB_OBJECT_KEYS.decision(place))) ??
    all[0];
  return first === undefined ? [] : [first, ...all.filter((each) => each !== first)];
}

const buildEmptyDecision = (
  placement: Placement,
  place: { namespace: string; name: string },
  token: string,
): TypedObject => ({
  apiVersion: OCM_APIS.placement,
  kind: 'PlacementDecision',
  metadata: {
    name: placementDecisionName(place.name),
    namespace: place.namespace,
    labels: { [RAMEN_LABELS.placement]: place.name, [RAMEN_LABELS.excludeFromBackup]: 'true' },
    annotations: { [PLACEMENT_ANNOTATIONS.token]: token },
    ownerReferences: [
      {
        apiVersion: OCM_APIS.placement,
        kind: 'Placement',
        controller: true,
        name: place.name,
        uid: placement.metadata.uid ?? '',
      },
    ],
  },
});
