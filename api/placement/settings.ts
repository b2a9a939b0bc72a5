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
  volSyncDisabled: boolean;
  /** Whether Ramen's hub installs its operator on the managed clusters, through `ramen-dr-cluster`. */
  installsOperator: boolean;
}
