import { stringify } from 'yaml';
import type { TypedObject } from '../../kube/object.js';
import type { StoreProfile } from './s3.js';

/** Namespace of Ramen's settings on the hub. */
export const RAMEN_NAMESPACE = 'ramen-system';

/** Name of the profile of a cluster's store. */
export const profileOf = (cluster: string): string => `s3-${cluster}`;

/** What is on the hub for the managed clusters of a stand, in the order to apply it. */
export function hubObjects(clusters: readonly string[], stores: Record<string, StoreProfile>): TypedObject[] {
  const namespace = (name: string): TypedObject => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name },
  });
  return [
    namespace(RAMEN_NAMESPACE),
    ...clusters.flatMap((name): TypedObject[] => [
      namespace(name),
      {
        apiVersion: 'cluster.open-cluster-management.io/v1',
        kind: 'ManagedCluster',
        metadata: { name },
        spec: { hubAcceptsClient: true },
      },
    ]),
    ...Object.entries(stores).map(([name, { accessKey, secretKey }]): TypedObject => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name, namespace: RAMEN_NAMESPACE },
      stringData: { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey },
    })),
    settings(stores),
  ];
}

/** Ramen's own settings, in its words. */
const settings = (stores: Record<string, StoreProfile>): TypedObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'ramen-hub-operator-config', namespace: RAMEN_NAMESPACE },
  data: {
    'ramen_manager_config.yaml': stringify({
      apiVersion: 'ramendr.openshift.io/v1alpha1',
      kind: 'RamenConfig',
      ramenControllerType: 'dr-hub',
      ramenOpsNamespace: 'ramen-ops',
      multiNamespace: { FeatureEnabled: true },
      s3StoreProfiles: Object.entries(stores).map(([name, { bucket, endpoint, region }]) => ({
        s3ProfileName: name,
        s3Bucket: bucket,
        s3CompatibleEndpoint: endpoint,
        s3Region: region,
        s3SecretRef: { name, namespace: RAMEN_NAMESPACE },
      })),
    }),
  },
});
