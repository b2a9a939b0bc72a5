apiVersion: cluster.open-cluster-management.io/v1beta1
kind: Placement
metadata:
  name: edge
  namespace: multicluster-global-hub-agent
spec: {}
---
# On a real hub, the scheduler creates this object. The simulated hub has no scheduler.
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
