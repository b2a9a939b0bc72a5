/** Detects the features of a VolumeReplicationGroup that Drover does not support (P2.8, P18.3). Pure. */
import { objectsInList } from './managed-objects.js';
import { RAMEN_LABELS } from './names.js';
import type { VolumeReplicationGroup } from './types.js';

/** Describes the first unsupported feature of a VRG from a view, a manifest or an S3 store. */
export function findUnsupportedFeature(vrg: VolumeReplicationGroup): string | undefined {
  if (vrg.metadata.labels?.[RAMEN_LABELS.globalVgr] !== undefined)
    return `label ${RAMEN_LABELS.globalVgr}: the VRG belongs to a group that spans applications`;
  const pvc = objectsInList(vrg.status?.protectedPVCs).find(
    ({ protectedByVolSync }) => protectedByVolSync === true,
  );
  if (pvc !== undefined) return `PVC ${pvc.name ?? ''} is protected by VolSync`;
  // A secondary lists its VolSync claims only in its spec.
  const field = (['rdSpec', 'rsSpec'] as const).find((name) => {
    const entries = vrg.spec.volSync?.[name];
    return Array.isArray(entries) && entries.length > 0;
  });
  return field === undefined ? undefined : `spec.volSync.${field} lists claims that are protected by VolSync`;
}
