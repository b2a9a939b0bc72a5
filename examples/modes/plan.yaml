# One plan that installs, upgrades and deletes, like a plan generated from a Helm chart. It has hooks, a parameter that
# is resolved when the run starts, and a cluster-by-cluster rollout.
apiVersion: v1
kind: Namespace
metadata:
  name: shop-modes
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: release
  namespace: shop-modes
data:
  version: 4.2.0
---
apiVersion: apps.clusternet.io/v1alpha1
kind: Manifest
metadata:
  name: configmaps-shop-modes-web
  namespace: clusternet-reserved
  labels:
    apps.clusternet.io/config.group: ''
    apps.clusternet.io/config.version: v1
    apps.clusternet.io/config.kind: ConfigMap
    apps.clusternet.io/config.name: web
    apps.clusternet.io/config.namespace: shop-modes
template:
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: web
    namespace: shop-modes
  data:
    currency: EUR
---
# The plan's permissions: read the release, manage two ConfigMaps and roll out the application.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: lifecycle
  namespace: shop-modes
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: lifecycle
  namespace: shop-modes
rules:
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [get, list, watch, create, patch, update, delete]
  - apiGroups: [apps.clusternet.io]
    resources: [subscriptions]
    verbs: [get, list, watch, create, patch, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: lifecycle
  namespace: shop-modes
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: lifecycle
subjects:
  - kind: ServiceAccount
    name: lifecycle
    namespace: shop-modes
---
# Clusternet reports rollout status in each cluster's namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: shop-modes-lifecycle
rules:
  - apiGroups: [apps.clusternet.io]
    resources: [bases, descriptions]
    verbs: [get, list, watch]
  - apiGroups: [clusters.clusternet.io]
    resources: [managedclusters]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: shop-modes-lifecycle
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: shop-modes-lifecycle
subjects:
  - kind: ServiceAccount
    name: lifecycle
    namespace: shop-modes
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: shop-lifecycle
  namespace: shop-modes
spec:
  parameters:
    - name: version
      required: true
  actions:
    # This hook runs only in Install mode, and runs first regardless of its position. Its object is deleted when it
    # succeeds.
    - name: check-quota
      type: KubernetesResource
      hookType: pre-install
      hookCleanup:
        beforeCreate: true
        onSuccess: true
      resource:
        operation: Create
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: quota-probe
    - name: settings
      type: KubernetesResource
      when: mode == "install" || mode == "upgrade"
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: shop-settings
          data:
            version: "{{ .params.version }}"
            written-by: "{{ .mode }}"
    # Creates one Subscription per site, one site at a time.
    - name: roll-out
      type: Subscription
      when: mode == "install" || mode == "upgrade"
      waitReady: true
      timeout: 2m
      clusterExecutionMode: PerCluster
      maxConcurrentClusters: 1
      subscription:
        operation: Apply
        name: shop
        namespace: shop-modes
        spec:
          schedulingStrategy: Replication
          feeds:
            - apiVersion: v1
              kind: ConfigMap
              name: web
              namespace: shop-modes
          subscribers:
            - clusterAffinity:
                matchExpressions:
                  - key: site
                    operator: Exists
    - name: remove-settings
      type: KubernetesResource
      when: mode == "delete"
      resource:
        operation: Delete
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: shop-settings
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata:
  name: shop-lifecycle
  namespace: shop-modes
spec:
  serviceAccountName: lifecycle
  # Resolved once, when the run starts. A revert uses the same value.
  globalParams:
    - name: version
      valueFrom:
        manifestRef:
          apiVersion: v1
          kind: ConfigMap
          name: release
          jsonPath: '{.data.version}'
  stages:
    - name: shop
      workflows:
        - workflowRef:
            name: shop-lifecycle
