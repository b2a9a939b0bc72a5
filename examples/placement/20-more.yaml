# Two more applications like the shop, for the plan.
apiVersion: cluster.open-cluster-management.io/v1beta1
kind: Placement
metadata:
  name: db
  namespace: retail
  annotations:
    cluster.open-cluster-management.io/experimental-scheduling-disable: 'true'
spec: {}
---
apiVersion: ramendr.openshift.io/v1alpha1
kind: DRPlacementControl
metadata:
  name: db
  namespace: retail
spec:
  placementRef: { kind: Placement, name: db }
  drPolicyRef: { name: regional }
  pvcSelector:
    matchLabels: { app: db }
  preferredCluster: east
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: db
  namespace: retail
  labels: { simulator.drover.dev/placement: db }
data:
  namespace: retail
  manifests: |
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: db, labels: { app: db } }
    spec:
      storageClassName: regional
      accessModes: [ReadWriteOnce]
      resources: { requests: { storage: 1Gi } }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: db, labels: { app: db } }
    spec:
      replicas: 1
      selector: { matchLabels: { app: db } }
      template:
        metadata: { labels: { app: db } }
        spec:
          containers: [{ name: db, image: example.invalid/db }]
          volumes: [{ name: data, persistentVolumeClaim: { claimName: db } }]
---
apiVersion: cluster.open-cluster-management.io/v1beta1
kind: Placement
metadata:
  name: mail
  namespace: retail
  annotations:
    cluster.open-cluster-management.io/experimental-scheduling-disable: 'true'
spec: {}
---
apiVersion: ramendr.openshift.io/v1alpha1
kind: DRPlacementControl
metadata:
  name: mail
  namespace: retail
spec:
  placementRef: { kind: Placement, name: mail }
  drPolicyRef: { name: regional }
  pvcSelector:
    matchLabels: { app: mail }
  preferredCluster: east
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mail
  namespace: retail
  labels: { simulator.drover.dev/placement: mail }
data:
  namespace: retail
  manifests: |
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: mail, labels: { app: mail } }
    spec:
      storageClassName: regional
      accessModes: [ReadWriteOnce]
      resources: { requests: { storage: 1Gi } }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: mail, labels: { app: mail } }
    spec:
      replicas: 1
      selector: { matchLabels: { app: mail } }
      template:
        metadata: { labels: { app: mail } }
        spec:
          containers: [{ name: mail, image: example.invalid/mail }]
          volumes: [{ name: data, persistentVolumeClaim: { claimName: mail } }]
