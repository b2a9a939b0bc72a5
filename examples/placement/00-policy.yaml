# Two managed clusters, each with the store that keeps what describes its volumes, and how often volumes are synced between them.
apiVersion: ramendr.openshift.io/v1alpha1
kind: DRCluster
metadata:
  name: east
spec:
  s3ProfileName: s3-east
---
apiVersion: ramendr.openshift.io/v1alpha1
kind: DRCluster
metadata:
  name: west
spec:
  s3ProfileName: s3-west
---
apiVersion: ramendr.openshift.io/v1alpha1
kind: DRPolicy
metadata:
  name: regional
spec:
  drClusters: [east, west]
  schedulingInterval: 1m
---
apiVersion: v1
kind: Namespace
metadata:
  name: retail
