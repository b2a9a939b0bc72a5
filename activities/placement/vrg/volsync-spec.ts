/** Builds `spec.volSync` of a VRG manifest (P19). Pure. */
import { canonicalJson } from '../../../api/core/json.js';
import { objectsInList } from '../../../api/placement/managed-objects.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS, volSyncSecretName } from '../../../api/placement/names.js';
import { isMetro } from '../../../api/placement/policy.js';
import type {
  ProtectedPvc,
  VolSyncEntry,
  VolumeReplicationGroup,
  VrgSpec,
} from '../../../api/placement/types.js';
import { claimKeyOf, volSyncClaimsOf, volSyncDestinationsOf } from '../../../api/placement/volsync.js';
import type { VrgWant } from '../../../workflows/placement/contract/observation.js';
import type { VrgManifestSources } from './sources.js';

type VolSyncSpec = NonNullable<VrgSpec['volSync']>;

/** Keeps `rdSpec` in every state: a promotion restores exactly its claims, and a secondary deletes all others (P19.7). */
export function buildVolSyncSpec(sources: VrgManifestSources, want: VrgWant): VolSyncSpec {
  const { drpc, before, live } = sources;
  const { disabled: _, rsSpec, moverConfig: present, ...kept } = (before ?? live)?.spec.volSync ?? {};
  // Ramen never removes a moverConfig, and a takeover must not change its manifest.
  const isRamens = before?.metadata.annotations?.[PLACEMENT_ANNOTATIONS.token] === undefined;
  const wanted = isSynchronous(sources) ? [] : objectsInList(drpc.spec.volSyncSpec?.moverConfig);
  const moverConfig = wanted.length > 0 ? wanted : isRamens ? present : undefined;
  return {
    ...kept,
    ...(isVolSyncDisabled(sources) && { disabled: true }),
    ...(want.replicationState === 'primary' && rsSpec !== undefined && { rsSpec }),
    ...(moverConfig !== undefined && { moverConfig }),
  };
}

const isSynchronous = ({ policy, before, peer }: VrgManifestSources): boolean =>
  policy === undefined ? (before ?? peer)?.spec.sync !== undefined : isMetro(policy);

/** P19.1. Unreadable settings change nothing. */
function isVolSyncDisabled(sources: VrgManifestSources): boolean {
  const { drpc, settings, before, peer } = sources;
  if (isSynchronous(sources)) return true;
  if (settings === undefined) return (before ?? peer)?.spec.volSync?.disabled === true;
  const isDiscovered = drpc.metadata.namespace === settings.opsNamespace;
  return settings.volSyncDisabled || (isDiscovered && !settings.multiNamespaceVolSync);
}

/**
 * Adds what the peer reports to a manifest: a secondary gets a destination for each claim of the primary (P19.4), and a
 * primary gets the address of each destination (P19.6). Returns the same object if nothing changes.
 */
export function addVolSyncEntries(
  manifest: VolumeReplicationGroup,
  peer: VolumeReplicationGroup | undefined,
): VolumeReplicationGroup {
  const { replicationState, dryRun } = manifest.spec;
  // Test data must never reach the primary cluster (P19.12).
  if (peer === undefined || peer.spec.replicationState === replicationState || dryRun || peer.spec.dryRun)
    return manifest;
  return replicationState === 'secondary'
    ? mergeEntries(manifest, 'rdSpec', volSyncClaimsOf(peer).map(toDestination))
    : mergeEntries(manifest, 'rsSpec', listSources(manifest, peer));
}

function toDestination(claim: ProtectedPvc): VolSyncEntry {
  const {
    conditions: _c,
    lastSyncTime: _t,
    lastSyncDuration: _d,
    lastSyncBytes: _b,
    ...protectedPVC
  } = claim;
  return { protectedPVC };
}

function listSources({ metadata }: VolumeReplicationGroup, peer: VolumeReplicationGroup): VolSyncEntry[] {
  if (metadata.annotations?.[RAMEN_ANNOTATIONS.submariner] !== 'false') return [];
  const tlsSecretRef = { name: volSyncSecretName(metadata.name) };
  return objectsInList(peer.status?.rdInfo).flatMap(({ protectedPVC, rsyncTLS }) =>
    protectedPVC === undefined || !rsyncTLS?.address
      ? []
      : [{ protectedPVC, rsyncTLS: { address: rsyncTLS.address, tlsSecretRef } }],
  );
}

/** Existing entries keep their order, so that a manifest with the same claims stays as it is. */
function mergeEntries(
  manifest: VolumeReplicationGroup,
  field: 'rdSpec' | 'rsSpec',
  wanted: readonly VolSyncEntry[],
): VolumeReplicationGroup {
  const { spec } = manifest;
  const existing = objectsInList(spec.volSync?.[field]);
  const byClaim = new Map([...existing, ...wanted].map((entry) => [claimKeyOf(entry.protectedPVC), entry]));
  const merged = [...byClaim.values()];
  if (canonicalJson(merged) === canonicalJson(existing)) return manifest;
  return { ...manifest, spec: { ...spec, volSync: { ...spec.volSync, [field]: merged } } };
}

/** Removes claims from `rdSpec`. The operator tells an absent list from an empty one, so an empty one is omitted. */
export function removeVolSyncDestinations(
  manifest: VolumeReplicationGroup,
  claims: readonly string[],
): VolumeReplicationGroup {
  const { rdSpec: _, ...others } = manifest.spec.volSync ?? {};
  const rdSpec = volSyncDestinationsOf(manifest).filter(
    ({ protectedPVC }) => !claims.includes(claimKeyOf(protectedPVC)),
  );
  return {
    ...manifest,
    spec: { ...manifest.spec, volSync: { ...others, ...(rdSpec.length > 0 && { rdSpec }) } },
  };
}
