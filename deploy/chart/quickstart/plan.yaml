# A plan that writes one ConfigMap, and the ServiceAccount that it acts as.
apiVersion: v1
kind: ServiceAccount
metadata: { name: drover-hello, namespace: default }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: drover-hello, namespace: default }
rules:
  - { apiGroups: [''], resources: [configmaps], verbs: [create] }
  - { apiGroups: [''], resources: [configmaps], resourceNames: [hello], verbs: [get, patch, update, delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: drover-hello, namespace: default }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: drover-hello }
subjects:
  - { kind: ServiceAccount, name: drover-hello, namespace: default }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: hello, namespace: default }
spec:
  actions:
    - name: write-configmap
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata: { name: hello }
          data: { by: "{{ .planName }}" }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: hello, namespace: default }
spec:
  serviceAccountName: drover-hello
  stages:
    - name: only
      workflows:
        - workflowRef: { name: hello }
