# Fails over every application of a cluster, in all namespaces. Its revert relocates back those that it moved.
apiVersion: v1
kind: ServiceAccount
metadata: { name: evacuator, namespace: retail }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: evacuator }
rules:
  - apiGroups: [ramendr.openshift.io]
    resources: [drplacementcontrols]
    verbs: [get, list, patch] # acceptLoss also needs resolve
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [managedclusters]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: evacuator }
subjects: [{ kind: ServiceAccount, name: evacuator, namespace: retail }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: evacuator }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: evacuate, namespace: retail }
spec:
  parameters:
    - { name: cluster, default: east }
  actions:
    - name: fail-over
      type: Failover
      placement:
        from: $(params.cluster)
        allNamespaces: true
        selector:
          matchExpressions: [{ key: tier, operator: NotIn, values: [test] }]
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: evacuate, namespace: retail }
spec:
  serviceAccountName: evacuator
  onFailure: Pause # "drover retry" then moves the applications that were left out
  stages:
    - name: applications
      workflows:
        - workflowRef: { name: evacuate }
