/** Finds the objects on the source that clusters depend on, and that a migration does not move (M7.3, M7.4). */
import { groupBy } from '../../../../api/core/group-by.js';
import type { ObjectMeta } from '../../../../api/core/schema.js';
import type { ClusterDependency } from '../../../../api/migration/messages.js';
import { klusterletWorkName, type HubStepContext } from '../hub.js';
import { ADDON_LABEL, isRecreatedAddon } from './addons.js';
import { inspectKlusterletConfig } from './klusterlet-settings.js';

/** One cluster's use of one object. */
export type DependencyUse = Pick<ClusterDependency, 'kind' | 'name'> & { cluster: string };

/** The list must fit into one Temporal payload and one Kafka record. */
const MAX_DEPENDENCY_BYTES = 512 * 1024;

/** Leaves out the ManifestWorks that the target creates by itself. */
export const listWorkUses = (
  cluster: string,
  works: readonly Pick<ObjectMeta, 'name' | 'labels'>[],
): DependencyUse[] =>
  works.flatMap(({ name, labels }): DependencyUse[] => {
    const addon = labels?.[ADDON_LABEL];
    if (addon) return isRecreatedAddon(addon) ? [] : [{ kind: 'ManagedClusterAddOn', name: addon, cluster }];
    const isKlusterlet = [klusterletWorkName(cluster), `${klusterletWorkName(cluster)}-crds`].includes(name);
    return isKlusterlet ? [] : [{ kind: 'ManifestWork', name, cluster }];
  });

/** Returns undefined if there are too many to send, which the run treats like an agent that does not check. */
export async function collectDependencies(
  context: HubStepContext,
  uses: readonly DependencyUse[],
): Promise<ClusterDependency[] | undefined> {
  const dependencies: ClusterDependency[] = [];
  for (const group of groupBy(uses, ({ kind, name }) => `${kind}/${name}`).values()) {
    const { kind, name } = group[0] as DependencyUse;
    const details = kind === 'KlusterletConfig' ? await inspectKlusterletConfig(context, name) : {};
    const clusters = [...new Set(group.map(({ cluster }) => cluster))].sort();
    if (details !== undefined) dependencies.push({ kind, name, clusters, ...details });
  }
  return JSON.stringify(dependencies).length > MAX_DEPENDENCY_BYTES ? undefined : dependencies;
}
