# Two managed clusters, each with an S3 store for volume metadata, and the interval at which volumes are replicated.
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
