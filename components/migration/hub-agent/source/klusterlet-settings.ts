/** Finds the settings in a user's KlusterletConfigs that a migration does not carry over (M7.4). */
import { isObject } from '../../../../api/core/json.js';
import { HUB_KINDS, type HubObject, type ManagedCluster } from '../../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS } from '../../../../api/migration/names.js';
import { formatFirstFive } from '../../../../api/migration/stages.js';
import { ifInstalled, type HubStepContext } from '../hub.js';
import { withOriginalAnnotations } from '../moved-objects.js';

/** The import controller merges this KlusterletConfig into that of every cluster. */
const GLOBAL_CONFIG = 'global';

export interface KlusterletConfigUse {
  config: string;
  cluster: string;
}

export function listKlusterletConfigUses(cluster: ManagedCluster): KlusterletConfigUse[] {
  const own = withOriginalAnnotations(cluster).metadata.annotations?.[CLUSTER_ANNOTATIONS.klusterletConfig];
  // An annotation that is not a name refers to nothing, and must not become part of a request path.
  const configs =
    own !== undefined && /^[a-z0-9][-a-z0-9.]*$/.test(own) ? [own, GLOBAL_CONFIG] : [GLOBAL_CONFIG];
  return [...new Set(configs)].map((config) => ({ config, cluster: cluster.metadata.name }));
}

/** Only the names of fields are reported, because a proxy URL can contain a password. */
const listSettings = (spec: unknown): string[] =>
  Object.entries(isObject(spec) ? spec : {}).flatMap(([field, value]) =>
    isObject(value) ? Object.keys(value).map((part) => `${field}.${part}`) : field,
  );

/** Describes each KlusterletConfig that is in use and sets anything, with its clusters and fields. */
export async function describeKlusterletSettings(
  { kube }: HubStepContext,
  uses: readonly KlusterletConfigUse[],
): Promise<string[]> {
  const descriptions: string[] = [];
  for (const name of new Set(uses.map(({ config }) => config))) {
    const found = await ifInstalled(kube.get<HubObject>({ ...HUB_KINDS.klusterletConfig, name }));
    const settings = listSettings(found?.spec);
    const clusters = uses.filter(({ config }) => config === name).map(({ cluster }) => cluster);
    if (settings.length > 0)
      descriptions.push(
        `${name} sets ${formatFirstFive(settings)} for ${formatFirstFive(clusters.toSorted())}`,
      );
  }
  return descriptions.toSorted();
}
