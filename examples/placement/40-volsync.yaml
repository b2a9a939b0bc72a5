# An application whose storage class cannot replicate, so VolSync copies its volume. A PlacementRule places it.
apiVersion: apps.open-cluster-management.io/v1
kind: PlacementRule
metadata:
  name: files
  namespace: retail
spec:
  # The DRPlacementControl selects the cluster, not the hub's scheduler.
  schedulerName: ramen
  clusterReplicas: 1
---
apiVersion: ramendr.openshift.io/v1alpha1
kind: DRPlacementControl
metadata:
  name: files
  namespace: retail
spec:
  placementRef: { kind: PlacementRule, name: files }
  drPolicyRef: { name: regional }
  pvcSelector:
    matchLabels: { app: files }
  preferredCluster: east
---
# On a real hub, this is in Git and a subscription deploys it to the cluster that the PlacementRule selects. Here, the
# simulated clusters deploy it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: files
  namespace: retail
  labels: { simulator.drover.dev/placement: files }
data:
  namespace: retail
  manifests: |
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: files, labels: { app: files } }
    spec:
      storageClassName: cephfs
      accessModes: [ReadWriteMany]
      resources: { requests: { storage: 1Gi } }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: files, labels: { app: files } }
    spec:
      replicas: 1
      selector: { matchLabels: { app: files } }
      template:
        metadata: { labels: { app: files } }
        spec:
          containers: [{ name: files, image: example.invalid/files }]
          volumes: [{ name: data, persistentVolumeClaim: { claimName: files } }]
