/** Tells the ManifestWorks of add-ons that a target hub installs by itself from those that stay behind (M7.3). */

const RECREATED = new Set([
  // From the KlusterletAddonConfig, which moves with the cluster.
  'application-manager',
  'cert-policy-controller',
  'config-policy-controller',
  'governance-policy-framework',
  'iam-policy-controller',
  'policy-controller',
  'search-collector',
  // A hub installs these on all its clusters.
  'work-manager',
  'cluster-proxy',
  'managed-serviceaccount',
]);

/** The add-on framework sets this label on each of its ManifestWorks. */
export const ADDON_LABEL = 'open-cluster-management.io/addon-name';

export const isRecreatedAddon = (addon: string): boolean => RECREATED.has(addon);
