import { stringify } from 'yaml';
import type { TypedObject } from '../../kube/object.js';
import type { SimS3Profile } from './s3.js';

export const SIM_RAMEN_NAMESPACE = 'ramen-system';

export const s3ProfileNameOf = (cluster: string): string => `s3-${cluster}`;

/** Builds the hub objects for a test environment's managed clusters, in the order in which to apply them. */
export function buildSimHubObjects(
  clusters: readonly string[],
  stores: Record<string, SimS3Profile>,
): TypedObject[] {
  const namespace = (name: string): TypedObject => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name },
  });
  return [
    namespace(SIM_RAMEN_NAMESPACE),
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
      metadata: { name, namespace: SIM_RAMEN_NAMESPACE },
      stringData: { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey },
    })),
    buildRamenConfigMap(stores),
  ];
}

const buildRamenConfigMap = (stores: Record<string, SimS3Profile>): TypedObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'ramen-hub-operator-config', namespace: SIM_RAMEN_NAMESPACE },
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
        s3SecretRef: { name, namespace: SIM_RAMEN_NAMESPACE },
      })),
    }),
  },
});
