# A thin definition of our own, for simulated clusters: the names and places of the fields are those of Open Cluster Management.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: subscriptions.apps.open-cluster-management.io
spec:
  group: apps.open-cluster-management.io
  names:
    kind: Subscription
    plural: subscriptions
    singular: subscription
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          x-kubernetes-preserve-unknown-fields: true
