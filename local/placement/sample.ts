/** Objects that protect a sample application on the simulated clusters, for tests and benchmarks. */
import type { KubeObject, TypedObject } from '../../kube/object.js';
import { s3ProfileNameOf } from './hub-objects.js';
import { SIM_KINDS } from './kinds.js';
import { SIM_CLUSTERS } from './records.js';

const apiVersion = 'ramendr.openshift.io/v1alpha1';

/** Both DRClusters, and the policies `regional` and `metro`. */
export const samplePolicies = (): TypedObject[] => [
  ...SIM_CLUSTERS.map((name, index) => ({
    apiVersion,
    kind: 'DRCluster',
    metadata: {
      name,
      annotations: {
        'drcluster.ramendr.openshift.io/storage-driver': 'rbd.csi.simulator',
        'drcluster.ramendr.openshift.io/storage-clusterid': 'shared',
      },
    },
    spec: { s3ProfileName: s3ProfileNameOf(name), cidrs: [`127.${index + 1}.0.0/16`] },
  })),
  ...Object.entries({ regional: '1m', metro: '' }).map(([name, schedulingInterval]) => ({
    apiVersion,
    kind: 'DRPolicy',
    metadata: { name },
    spec: { drClusters: [...SIM_CLUSTERS], schedulingInterval },
  })),
];

/**
 * A Placement that the hub does not schedule, and a DRPlacementControl that deploys it to east. If `spec.placementRef`
 * has the kind PlacementRule, a PlacementRule replaces the Placement.
 */
export const sampleProtection = (
  metadata: { namespace: string; name: string },
  spec: object = {},
): [placement: TypedObject, control: TypedObject] => [
  (spec as { placementRef?: { kind?: string } }).placementRef?.kind === SIM_KINDS.placementRule.kind
    ? { ...SIM_KINDS.placementRule, metadata, spec: { schedulerName: 'ramen', clusterReplicas: 1 } }
    : {
        ...SIM_KINDS.placement,
        metadata: {
          ...metadata,
          annotations: { 'cluster.open-cluster-management.io/experimental-scheduling-disable': 'true' },
        },
        spec: {},
      },
  {
    apiVersion,
    kind: 'DRPlacementControl',
    metadata,
    spec: {
      placementRef: { kind: 'Placement', name: metadata.name },
      drPolicyRef: { name: 'regional' },
      pvcSelector: { matchLabels: { app: metadata.name } },
      preferredCluster: 'east',
      ...spec,
    },
  },
];

/** The application of Placement `app`: a claim and a Deployment that uses it. */
export const sampleApplication = (namespace: string, storageClassName = 'regional'): KubeObject => ({
  ...SIM_KINDS.configMap,
  metadata: { name: 'app', namespace, labels: { 'simulator.drover.dev/placement': 'app' } },
  data: {
    namespace,
    manifests: [
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'data', labels: { app: 'app' } },
        spec: {
          storageClassName,
          accessModes: ['ReadWriteOnce'],
          resources: { requests: { storage: '1Gi' } },
        },
      },
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'app', labels: { app: 'app' } },
        spec: {
          replicas: 1,
          selector: { matchLabels: { app: 'app' } },
          template: {
            metadata: { labels: { app: 'app' } },
            spec: {
              containers: [{ name: 'app', image: 'example.invalid/app' }],
              volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
            },
          },
        },
      },
    ]
      .map((object) => JSON.stringify(object))
      .join('\n---\n'),
  },
});
