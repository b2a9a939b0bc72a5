# Fails over the database first, then the two applications that use it. Its revert relocates them back in the opposite order.
apiVersion: v1
kind: ServiceAccount
metadata: { name: mover, namespace: retail }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: mover, namespace: retail }
rules:
  - apiGroups: [ramendr.openshift.io]
    resources: [drplacementcontrols]
    verbs: [get, list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: mover, namespace: retail }
subjects: [{ kind: ServiceAccount, name: mover, namespace: retail }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: mover }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: fail-over, namespace: retail }
spec:
  parameters:
    - { name: application, required: true }
  actions:
    - name: to-west
      type: Failover
      placement:
        name: $(params.application)
        cluster: west
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: leave-east, namespace: retail }
spec:
  serviceAccountName: mover
  stages:
    - name: db
      workflows:
        - workflowRef: { name: fail-over }
          params: [{ name: application, value: db }]
    - name: applications
      dependsOn: [db]
      parallel: true
      workflows:
        - workflowRef: { name: fail-over }
          params: [{ name: application, value: shop }]
        - workflowRef: { name: fail-over }
          params: [{ name: application, value: mail }]
