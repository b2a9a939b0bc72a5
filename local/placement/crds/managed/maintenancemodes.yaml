# A thin definition of our own, for simulated clusters: the names and places of the fields are Ramen's.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: maintenancemodes.ramendr.openshift.io
spec:
  group: ramendr.openshift.io
  names:
    kind: MaintenanceMode
    plural: maintenancemodes
    singular: maintenancemode
  scope: Cluster
  versions:
    - name: v1alpha1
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
