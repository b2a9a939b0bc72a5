/** Detects the features of a VolumeReplicationGroup that Drover does not support (P2.8). Pure. */
import { RAMEN_LABELS } from './names.js';
import type { VolumeReplicationGroup } from './types.js';

/** Describes the unsupported feature of a VRG from a view or a manifest. */
export const findUnsupportedFeature = ({ metadata }: VolumeReplicationGroup): string | undefined =>
  metadata.labels?.[RAMEN_LABELS.globalVgr] === undefined
    ? undefined
    : `label ${RAMEN_LABELS.globalVgr}: the VRG belongs to a group that spans applications`;
