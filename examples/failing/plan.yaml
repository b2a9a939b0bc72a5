apiVersion: v1
kind: Namespace
metadata:
  name: shop-failing
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-dr
  namespace: shop-failing
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop-dr
  namespace: shop-failing
rules:
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: ['']
    resources: [pods/log]
    verbs: [get]
  - apiGroups: ['']
    resources: [events]
    verbs: [list]
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [get, create, patch, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shop-dr
  namespace: shop-failing
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: shop-dr
subjects:
  - kind: ServiceAccount
    name: shop-dr
    namespace: shop-failing
---
# failurePolicy Continue: the second action fails, and the third still runs.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: write-notices
  namespace: shop-failing
spec:
  failurePolicy: Continue
  actions:
    - name: status-page
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: status-page
          data:
            text: We are moving to another site.
    # This ConfigMap does not exist, and Patch does not create it.
    - name: intranet-page
      type: KubernetesResource
      resource:
        operation: Patch
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: intranet-page
          data:
            text: The shop is moving to another site.
      # A Patch must define its rollback. This one will have nothing to undo.
      rollback:
        resource:
          operation: Patch
          manifest: |
            apiVersion: v1
            kind: ConfigMap
            metadata:
              name: intranet-page
            data:
              text: Everything runs as usual.
    - name: partner-page
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: partner-page
          data:
            text: Orders are accepted again in a few minutes.
---
# failurePolicy FailFast (the default): the actions after the first failure are skipped.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: promote-database
  namespace: shop-failing
spec:
  parameters:
    - name: database
      required: true
    - name: seconds
      default: '1'
      description: How long the promotion takes on the fake node.
    - name: exitCode
      default: '0'
    - name: message
      default: ''
  actions:
    - name: check-replica
      type: Job
      timeout: 1m
      job:
        readOnly: true
        namespace: shop-failing
        template:
          spec:
            backoffLimit: 0
            template:
              metadata:
                annotations:
                  sim.drover.dev/duration: 200ms
              spec:
                restartPolicy: Never
                containers:
                  - name: check
                    image: shop.example/database-tools:2.1.0
                    args: [check-replica, '{{ .params.database }}']
    - name: promote
      type: Job
      timeout: 2m
      job:
        namespace: shop-failing
        template:
          spec:
            backoffLimit: 0
            template:
              metadata:
                annotations:
                  sim.drover.dev/duration: '{{ .params.seconds }}s'
                  sim.drover.dev/exit-code: '{{ .params.exitCode }}'
                  sim.drover.dev/message: '{{ .params.message }}'
              spec:
                restartPolicy: Never
                containers:
                  - name: promote
                    image: shop.example/database-tools:2.1.0
                    args: [promote, '{{ .params.database }}']
      rollback:
        job:
          namespace: shop-failing
          script:
            image: shop.example/database-tools:2.1.0
            env: { DATABASE: '{{ .params.database }}' }
            source: demote "$DATABASE"
    - name: record-primary
      type: KubernetesResource
      resource:
        operation: Create
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: primary-{{ .params.database }}
          data:
            site: site-b
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata:
  name: failing-switchover
  namespace: shop-failing
spec:
  description: Fails in its second half, to show what failure policies do and how a revert cleans up.
  serviceAccountName: shop-dr
  failurePolicy: Stop
  stages:
    # Continue: the plan continues even if this stage fails.
    - name: notices
      failurePolicy: Continue
      workflows:
        - workflowRef: { name: write-notices }
    # FailFast: the first failed workflow cancels the others that are running in parallel.
    - name: databases
      parallel: true
      failurePolicy: FailFast
      workflows:
        - workflowRef: { name: promote-database }
          params:
            - { name: database, value: catalog }
        - workflowRef: { name: promote-database }
          params:
            - { name: database, value: orders }
            - { name: seconds, value: '3' }
            - { name: exitCode, value: '1' }
            - { name: message, value: 'replica is 4 GiB behind its primary' }
        - workflowRef: { name: promote-database }
          params:
            - { name: database, value: customers }
            - { name: seconds, value: '60' }
    # This stage never starts, because the plan's failure policy is Stop.
    - name: announce
      workflows:
        - workflowRef: { name: write-notices }
