/** Who has requested the move in a spec, and when (P9.6, P9.7). Pure. */
import { isObject, parseJson, readPath } from '../core/json.js';
import { isFreshRequestTime } from '../core/request-age.js';
import { PLACEMENT_ANNOTATIONS } from './names.js';
import type { MoveOrigins } from './requests.js';
import type { DRPlacementControl } from './types.js';

type FieldOwner = NonNullable<DRPlacementControl['metadata']['managedFields']>[number];

const MOVE_FIELDS = ['action', 'failoverCluster', 'preferredCluster', 'dryRun'] as const;

/** Clients that write a whole manifest without a server-side apply. */
const MANIFEST_WRITERS =
  /^(kubectl-client-side-apply|kubectl-replace|argocd-controller|helm(-controller)?|kapp)$/;
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

const owns = ({ fieldsV1 }: FieldOwner, ...path: string[]): boolean =>
  readPath(fieldsV1, ...path) !== undefined;

export const appliesManifests = (owner: FieldOwner): boolean =>
  owner.operation === 'Apply' ||
  MANIFEST_WRITERS.test(owner.manager ?? '') ||
  owns(owner, 'f:metadata', 'f:annotations', `f:${LAST_APPLIED}`);

export const listFieldOwners = ({ metadata }: DRPlacementControl, field: keyof MoveOrigins): FieldOwner[] =>
  (metadata.managedFields ?? []).filter((owner) => owns(owner, 'f:spec', `f:${field}`));

function declaresAction({ metadata }: DRPlacementControl, owner: FieldOwner): boolean {
  if (owns(owner, 'f:spec', 'f:action')) return true;
  // A client-side apply does not own a field whose value it has not changed, but records its manifest.
  const applied = parseJson(metadata.annotations?.[LAST_APPLIED] ?? '');
  return owner.operation !== 'Apply' && isObject(applied) && isObject(applied.spec) && !!applied.spec.action;
}

/** Admission and the worker both decide from this. The API server records the owners, so it needs no webhook. */
export function findMoveOrigins(control: DRPlacementControl): MoveOrigins {
  const origins: MoveOrigins = {};
  for (const field of MOVE_FIELDS) {
    const owners = listFieldOwners(control, field);
    if (owners.length > 0 && owners.every(appliesManifests))
      origins[field] = owners.some((owner) => declaresAction(control, owner)) ? 'Manifest' : 'Leftover';
  }
  return origins;
}

/** The object's request time, unless it is too old or too far ahead to stand for a request. */
export function findFreshRequestTime({ metadata }: DRPlacementControl, now: number): string | undefined {
  const at = Date.parse(metadata.annotations?.[PLACEMENT_ANNOTATIONS.requestedAt] ?? '');
  return isFreshRequestTime(at, now) ? new Date(at).toISOString() : undefined;
}
