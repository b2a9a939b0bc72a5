/** Who has requested the move in a spec, and when (P9.6, P9.7). Pure. */
import { isObject, parseJson } from '../core/json.js';
import { isFreshRequestTime } from '../core/request-age.js';
import { PLACEMENT_ANNOTATIONS } from './names.js';
import type { DRPlacementControl } from './types.js';

type FieldOwner = NonNullable<DRPlacementControl['metadata']['managedFields']>[number];

const MOVE_FIELDS = ['action', 'failoverCluster', 'preferredCluster', 'dryRun'] as const;
/** Clients that write a whole manifest without a server-side apply. */
export const MANIFEST_WRITERS =
  /^(kubectl-client-side-apply|kubectl-replace|argocd-controller|helm(-controller)?|kapp)$/;
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

const owns = ({ fieldsV1 }: FieldOwner, ...path: string[]): boolean =>
  path.reduce<unknown>((fields, key) => (isObject(fields) ? fields[key] : undefined), fieldsV1) !== undefined;

const appliesManifests = (owner: FieldOwner): boolean =>
  owner.operation === 'Apply' ||
  MANIFEST_WRITERS.test(owner.manager ?? '') ||
  owns(owner, 'f:metadata', 'f:annotations', `f:${LAST_APPLIED}`);

/** The fields of a move whose value only an apply has set. The API server records that, so it needs no webhook. */
export const listAppliedFields = ({ metadata }: DRPlacementControl): string[] =>
  MOVE_FIELDS.filter((field) => {
    const owners = (metadata.managedFields ?? []).filter((owner) => owns(owner, 'f:spec', `f:${field}`));
    return owners.length > 0 && owners.every(appliesManifests);
  });

/** A client-side apply does not own a field whose value it has not changed, but records its manifest. */
export function hasLastAppliedAction({ metadata }: Pick<DRPlacementControl, 'metadata'>): boolean {
  const applied = parseJson(metadata.annotations?.[LAST_APPLIED] ?? '');
  return isObject(applied) && isObject(applied.spec) && Boolean(applied.spec.action);
}

/** Whether the manifest that names the move's cluster declares the action too, which the CLI may have set first. */
export function isActionDeclared({ metadata, spec }: DRPlacementControl): boolean {
  const clusterField = spec.action === 'Failover' ? 'f:failoverCluster' : 'f:preferredCluster';
  const isInManifest = hasLastAppliedAction({ metadata });
  return (metadata.managedFields ?? [])
    .filter((owner) => appliesManifests(owner) && owns(owner, 'f:spec', clusterField))
    .some((owner) => owns(owner, 'f:spec', 'f:action') || (owner.operation !== 'Apply' && isInManifest));
}

/** The object's request time, unless it is too old or too far ahead to stand for a request. */
export function findFreshRequestTime({ metadata }: DRPlacementControl, now: number): string | undefined {
  const at = Date.parse(metadata.annotations?.[PLACEMENT_ANNOTATIONS.requestedAt] ?? '');
  return isFreshRequestTime(at, now) ? new Date(at).toISOString() : undefined;
}
