/** Checks whether a manifest matches what would be written now for the same replication state. Pure. */
import { canonicalJson } from '../../../api/core/json.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../../api/placement/names.js';
import type { VolumeReplicationGroup } from '../../../api/placement/types.js';
import { evaluateVrgProtection } from '../../../api/placement/protected.js';
import { hasVolSync } from '../../../api/placement/volsync.js';
import type { VrgWant } from '../../../workflows/placement/contract/observation.js';
import { EMPTY_CLASS_SELECTORS, buildVrg } from './manifest.js';
import type { VrgManifestSources } from './sources.js';

/** Extracts the desired state from a manifest, that is, the `VrgWant` that would leave it unchanged. */
export const vrgWantOf = ({ metadata, spec }: VolumeReplicationGroup): VrgWant => {
  const test = metadata.annotations?.[RAMEN_ANNOTATIONS.testFailover];
  return {
    replicationState: spec.replicationState === 'primary' ? 'primary' : 'secondary',
    action: spec.action === 'Failover' || spec.action === 'Relocate' ? spec.action : '',
    prepareForFinalSync: spec.prepareForFinalSync === true,
    runFinalSync: spec.runFinalSync === true,
    dryRun: spec.dryRun === true,
    ...((test === 'true' || test === 'false') && { test }),
  };
};

/**
 * Whether a manifest needs no rewrite. One that cannot be built needs none.
 *
 * @param primary the application's primary VRG, as its cluster last reported it
 */
export function isVrgManifestCurrent(
  sources: VrgManifestSources & { before: VolumeReplicationGroup },
  primary: VolumeReplicationGroup | undefined,
): boolean {
  const { before } = sources;
  const token = before.metadata.annotations?.[PLACEMENT_ANNOTATIONS.token] ?? '';
  const built = buildVrg(sources, vrgWantOf(before), token);
  if (built.kind !== 'built' || isSameVrgManifest(built.vrg, before)) return true;
  // Earlier releases disabled VolSync and omitted empty selectors. Neither harms an application that is protected
  // without VolSync, so an upgrade gives its VRGs no new generation (P18.8).
  const { async: regional, volSync } = before.spec;
  const isUnaffected =
    primary === undefined || (!hasVolSync(primary) && evaluateVrgProtection(primary, { isAsync: true }).ok);
  if (regional === undefined || volSync?.disabled !== true || !isUnaffected) return false;
  return isSameVrgManifest(
    { ...built.vrg, spec: { ...built.vrg.spec, volSync: { ...built.vrg.spec.volSync, disabled: true } } },
    { ...before, spec: { ...before.spec, async: { ...EMPTY_CLASS_SELECTORS, ...regional } } },
  );
}

/** Whether two manifests have the same content, including labels and annotations that others added. */
export const isSameVrgManifest = (a: VolumeReplicationGroup, b: VolumeReplicationGroup): boolean =>
  canonicalJson(contentOf(a)) === canonicalJson(contentOf(b));

const contentOf = ({ metadata, spec }: VolumeReplicationGroup): unknown => ({
  name: metadata.name,
  namespace: metadata.namespace,
  labels: metadata.labels ?? {},
  annotations: withoutEmpty(metadata.annotations),
  spec,
});

const withoutEmpty = (annotations: Record<string, string> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(annotations).filter(([, value]) => value !== ''));
