# A thin definition of our own, for simulated clusters: the names and places of the fields are those of Ramen.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: recipes.ramendr.openshift.io
spec:
  group: ramendr.openshift.io
  names:
    kind: Recipe
    plural: recipes
    singular: recipe
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          x-kubernetes-preserve-unknown-fields: true
