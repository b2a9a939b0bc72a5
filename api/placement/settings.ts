/** The settings in Ramen's ConfigMap. */

/** A cluster's S3 store, as defined in the Ramen config. */
export interface S3Profile {
  s3ProfileName: string;
  s3Bucket: string;
  s3CompatibleEndpoint: string;
  s3Region: string;
  s3SecretRef: { name: string; namespace?: string };
  /** Base64-encoded PEM. */
  caCertificates?: string;
}

/** The parts of Ramen's configuration that Drover reads (P1.7). */
export interface RamenSettings {
  profiles: readonly S3Profile[];
  /** Namespace of discovered applications. */
  opsNamespace?: string;
  multiNamespace: boolean;
  /** `multiNamespace.volsyncSupported`: discovered applications may use VolSync (P19.1). */
  multiNamespaceVolSync: boolean;
  volSyncDisabled: boolean;
  retainNamespaceSCCAcrossPeers: boolean;
  /** Whether the hub installs Ramen's operator on the managed clusters, through `ramen-dr-cluster` (P21.1). */
  installsOperator: boolean;
  /** Whether the hub delivers the Secrets of S3 profiles to the managed clusters (P21.5). */
  deliversS3Secrets: boolean;
  /** Velero's namespace on the managed clusters, unless it is unset or `kubeObjectProtection.disabled` is true. */
  veleroNamespace?: string;
  /** The fields of `drClusterOperator` that are set. */
  operator: Partial<Record<(typeof OPERATOR_SETTINGS)[number], string>>;
  /** All settings, including those that Drover does not know (P21.2). */
  document: Record<string, unknown>;
}

/** The fields of `drClusterOperator` that describe the operator's Subscription. */
export const OPERATOR_SETTINGS = [
  'namespaceName',
  'channelName',
  'packageName',
  'catalogSourceName',
  'catalogSourceNamespaceName',
  'clusterServiceVersionName',
] as const;
