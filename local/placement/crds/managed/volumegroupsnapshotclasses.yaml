# A thin definition of our own, for simulated clusters: the names and places of the fields are those of OpenShift.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: volumegroupsnapshotclasses.groupsnapshot.storage.openshift.io
spec:
  group: groupsnapshot.storage.openshift.io
  names:
    kind: VolumeGroupSnapshotClass
    plural: volumegroupsnapshotclasses
    singular: volumegroupsnapshotclass
  scope: Cluster
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          x-kubernetes-preserve-unknown-fields: true
