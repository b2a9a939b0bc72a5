# Migrates the clusters that the Placement in on-hub-a/ selects when the migration starts.
apiVersion: global-hub.open-cluster-management.io/v1alpha1
kind: ManagedClusterMigration
metadata:
  name: move-placed
  namespace: multicluster-global-hub
spec:
  from: hub-a
  to: hub-b
  includedManagedClustersPlacementRef: edge
