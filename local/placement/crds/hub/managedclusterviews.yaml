# A thin definition of our own, for simulated clusters: the names and places of the fields are Open Cluster Management's.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: managedclusterviews.view.open-cluster-management.io
spec:
  group: view.open-cluster-management.io
  names:
    kind: ManagedClusterView
    plural: managedclusterviews
    singular: managedclusterview
  scope: Namespaced
  versions:
    - name: v1beta1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
