/** Finds the KlusterletConfigs whose settings a cluster would lose in a migration (M7.4). */
import { isObject } from '../../../../api/core/json.js';
import { HUB_KINDS, type HubObject, type ManagedCluster } from '../../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS } from '../../../../api/migration/names.js';
import { GLOBAL_KLUSTERLET_CONFIG } from '../../../../api/migration/warnings.js';
import { ifInstalled, type HubStepContext } from '../hub.js';
import { withOriginalAnnotations } from '../moved-objects.js';

/** The current field, and the deprecated ones. */
const PROXY_SETTING = /^(hubKubeAPIServerConfig\.proxyURL$|hubKubeAPIServerProxyConfig\.)/;
/** These describe the hub's own API server, so no other hub needs them. */
const HUB_SETTING = /^hubKubeAPIServer/;

/** Returns the names of the KlusterletConfigs that apply to a cluster if they exist. */
export function listKlusterletConfigs(cluster: ManagedCluster): string[] {
  const own = withOriginalAnnotations(cluster).metadata.annotations?.[CLUSTER_ANNOTATIONS.klusterletConfig];
  // An annotation that is not a name refers to nothing, and must not become part of a request path.
  return own !== undefined && /^[a-z0-9][-a-z0-9.]{0,252}$/.test(own)
    ? [own, GLOBAL_KLUSTERLET_CONFIG]
    : [GLOBAL_KLUSTERLET_CONFIG];
}

/** Go clients write empty structs and strings for fields that are not set. */
const listSettings = (spec: unknown): string[] =>
  Object.entries(isObject(spec) ? spec : {}).flatMap(([field, value]) => {
    if (isObject(value)) return listSettings(value).map((part) => `${field}.${part}`);
    return value === '' ? [] : [field];
  });

/**
 * Returns undefined if the KlusterletConfig sets nothing that matters on another hub. No value is reported, because a
 * proxy URL can contain a password.
 */
export async function inspectKlusterletConfig(
  { kube }: HubStepContext,
  name: string,
): Promise<{ hasProxy: boolean } | undefined> {
  const found = await ifInstalled(kube.get<HubObject>({ ...HUB_KINDS.klusterletConfig, name }));
  const settings = listSettings(found?.spec);
  const hasProxy = settings.some((setting) => PROXY_SETTING.test(setting));
  return hasProxy || settings.some((setting) => !HUB_SETTING.test(setting)) ? { hasProxy } : undefined;
}
