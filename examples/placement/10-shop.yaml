# A protected application with one volume, deployed to east.
apiVersion: cluster.open-cluster-management.io/v1beta1
kind: Placement
metadata:
  name: shop
  namespace: retail
  annotations:
    # The DRPlacementControl selects the cluster, not the hub's scheduler.
    cluster.open-cluster-management.io/experimental-scheduling-disable: 'true'
spec: {}
---
apiVersion: ramendr.openshift.io/v1alpha1
kind: DRPlacementControl
metadata:
  name: shop
  namespace: retail
spec:
  placementRef: { kind: Placement, name: shop }
  drPolicyRef: { name: regional }
  pvcSelector:
    matchLabels: { app: shop }
  preferredCluster: east
---
# On a real hub, this is in Git and an ApplicationSet deploys it to the cluster that the Placement selects. Here, the
# simulated clusters deploy it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop
  namespace: retail
  labels: { simulator.drover.dev/placement: shop }
data:
  namespace: retail
  manifests: |
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: shop, labels: { app: shop } }
    spec:
      storageClassName: regional
      accessModes: [ReadWriteOnce]
      resources: { requests: { storage: 1Gi } }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: shop, labels: { app: shop } }
    spec:
      replicas: 1
      selector: { matchLabels: { app: shop } }
      template:
        metadata: { labels: { app: shop } }
        spec:
          containers: [{ name: shop, image: example.invalid/shop }]
          volumes: [{ name: data, persistentVolumeClaim: { claimName: shop } }]
