# cluster6 will fail to reach hub-a. The timeout is short for this example; real klusterlets need minutes.
apiVersion: global-hub.open-cluster-management.io/v1alpha1
kind: ManagedClusterMigration
metadata:
  name: one-stays
  namespace: multicluster-global-hub
spec:
  from: hub-b
  to: hub-a
  includedManagedClusters: [cluster5, cluster6]
  supportedConfigs:
    stageTimeout: 10s
