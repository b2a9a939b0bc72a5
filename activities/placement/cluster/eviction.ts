/** Gives a restored hub a day, and not an hour, before the work agents delete what has no ManifestWork yet (P21.8). */
import type { KubeObject } from '../../../kube/object.js';
import type { PlacementHubClient } from '../hub.js';

const RESTORE = { apiVersion: 'cluster.open-cluster-management.io/v1beta1', kind: 'Restore' };
const KLUSTERLET_CONFIG = {
  apiVersion: 'config.open-cluster-management.io/v1alpha1',
  kind: 'KlusterletConfig',
};
/** The KlusterletConfig that applies to every cluster. */
const GLOBAL = 'global';
/** As Ramen sets it. */
const GRACE_PERIOD = '24h';

interface Restore extends KubeObject {
  spec?: { veleroManagedClustersBackupName?: string };
}

const restoresClusters = ({ spec }: Restore): boolean =>
  !['', 'skip'].includes((spec?.veleroManagedClustersBackupName ?? '').trim().toLowerCase());

/** A finished Restore counts too, because Drover may start after it. A period that is set already stays. */
export async function extendEvictionPeriod(hub: PlacementHubClient): Promise<void> {
  if (!(await hub.list<Restore>(RESTORE)).some(restoresClusters)) return;
  const key = { ...KLUSTERLET_CONFIG, name: GLOBAL };
  const found = await hub.get<KubeObject & { spec?: { appliedManifestWorkEvictionGracePeriod?: string } }>(
    key,
  );
  const spec = { appliedManifestWorkEvictionGracePeriod: GRACE_PERIOD };
  if (found === undefined) await hub.kube.create({ ...KLUSTERLET_CONFIG, metadata: { name: GLOBAL }, spec });
  else if (!found.spec?.appliedManifestWorkEvictionGracePeriod)
    await hub.kube.patch(key, { spec }, { kind: 'merge' });
}
