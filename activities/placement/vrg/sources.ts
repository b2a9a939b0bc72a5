import type { RamenSettings } from '../../../api/placement/settings.js';
import type {
  DRCluster,
  DRPlacementControl,
  DRPolicy,
  VolumeReplicationGroup,
} from '../../../api/placement/types.js';

/** Everything from which a VRG's manifest is built. */
export interface VrgManifestSources {
  drpc: DRPlacementControl;
  vrgNamespace: string;
  cluster: string;
  /** Undefined if it was deleted. Its values are then taken from the existing manifest. */
  policy: DRPolicy | undefined;
  drClusters: readonly DRCluster[];
  /** The existing manifest. */
  before?: VolumeReplicationGroup;
  /** The other cluster's manifest. */
  peer?: VolumeReplicationGroup;
  /** The VRG as the cluster last reported it. */
  live?: VolumeReplicationGroup;
  /** Undefined if they cannot be read. */
  settings?: Pick<RamenSettings, 'volSyncDisabled' | 'multiNamespaceVolSync' | 'opsNamespace'>;
}
