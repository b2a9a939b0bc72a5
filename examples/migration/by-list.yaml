# Six clusters, by name.
apiVersion: global-hub.open-cluster-management.io/v1alpha1
kind: ManagedClusterMigration
metadata:
  name: move-six
  namespace: multicluster-global-hub
spec:
  from: hub-a
  to: hub-b
  includedManagedClusters: [cluster1, cluster2, cluster3, cluster4, cluster5, cluster6]
