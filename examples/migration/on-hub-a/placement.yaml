apiVersion: cluster.open-cluster-management.io/v1beta1
kind: Placement
metadata:
  name: edge
  namespace: multicluster-global-hub-agent
spec: {}
---
# A real hub writes this by itself. The simulated one has no scheduler.
apiVersion: cluster.open-cluster-management.io/v1beta1
kind: PlacementDecision
metadata:
  name: edge-decision-1
  namespace: multicluster-global-hub-agent
  labels:
    cluster.open-cluster-management.io/placement: edge
status:
  decisions:
    - clusterName: edge1
    - clusterName: edge2
