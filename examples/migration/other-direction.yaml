# This migration uses a different pair of hubs, so it does not wait for by-list.yaml.
apiVersion: global-hub.open-cluster-management.io/v1alpha1
kind: ManagedClusterMigration
metadata:
  name: move-edge
  namespace: multicluster-global-hub
spec:
  from: hub-b
  to: hub-a
  includedManagedClusters: [edge1, edge2]
