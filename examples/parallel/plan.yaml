apiVersion: v1
kind: Namespace
metadata:
  name: shop-parallel
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-dr
  namespace: shop-parallel
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop-dr
  namespace: shop-parallel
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
  namespace: shop-parallel
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: shop-dr
subjects:
  - kind: ServiceAccount
    name: shop-dr
    namespace: shop-parallel
---
# With dependsOn, the actions form a graph: both probes run in parallel, and later actions read their results.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: inventory
  namespace: shop-parallel
spec:
  failurePolicy: Continue
  parameters:
    - name: standby
      default: site-b
  actions:
    - name: probe-storage
      type: Job
      timeout: 1m
      job: &probe
        readOnly: true
        namespace: shop-parallel
        template:
          spec:
            backoffLimit: 0
            template:
              metadata:
                annotations: { sim.drover.dev/duration: 1s }
              spec:
                restartPolicy: Never
                containers:
                  - name: probe
                    image: shop.example/probe:1.0.0
                    args: ['{{ .params.standby }}']
    - name: probe-network
      type: Job
      timeout: 1m
      job: *probe
    - name: record
      type: KubernetesResource
      dependsOn: [probe-storage, probe-network]
      when: outputs["probe-storage"].phase == "Succeeded" && outputs["probe-network"].phase == "Succeeded"
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: inventory
          data:
            storage: '{{ .outputs.probe-storage.phase }}'
            network: '{{ .outputs.probe-network.phase }}'
            storage-job: '{{ .outputs.probe-storage.jobRef.name }}'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: warm-cache
  namespace: shop-parallel
spec:
  parameters:
    - name: cache
      required: true
    - name: seconds
      type: number
      default: '2'
  actions:
    - name: warm
      type: Job
      timeout: 1m
      job:
        # It only reads through the cache, so a revert has nothing to undo.
        readOnly: true
        namespace: shop-parallel
        template:
          spec:
            backoffLimit: 0
            template:
              metadata:
                annotations:
                  sim.drover.dev/duration: '{{ .params.seconds }}s'
              spec:
                restartPolicy: Never
                containers:
                  - name: warm
                    image: shop.example/cache-warmer:1.3.0
                    args: ['{{ .params.cache }}']
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: write-report
  namespace: shop-parallel
spec:
  parameters:
    - name: text
      required: true
  actions:
    - name: report
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: '{{ .executionName }}-report'
          data:
            text: '{{ .params.text }}'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata:
  name: parallel-warm-up
  namespace: shop-parallel
spec:
  description: Shows what runs at once, and what waits.
  serviceAccountName: shop-dr
  # Without this, ready stages run one by one.
  maxConcurrentStages: 2
  globalParams:
    - name: withReport
      type: boolean
      value: 'true'
  stages:
    - name: inventory
      workflows:
        - workflowRef: { name: inventory }
    # These two stages become ready at the same time and run in parallel.
    - name: front-caches
      dependsOn: [inventory]
      parallel: true
      workflows:
        - workflowRef: { name: warm-cache }
          params: [{ name: cache, value: pages }]
        - workflowRef: { name: warm-cache }
          params: [{ name: cache, value: images }]
    # Four workflows, two at a time.
    - name: search-caches
      dependsOn: [inventory]
      parallel: true
      maxConcurrency: 2
      workflows:
        - workflowRef: { name: warm-cache }
          params: [{ name: cache, value: books }, { name: seconds, value: '1' }]
        - workflowRef: { name: warm-cache }
          params: [{ name: cache, value: music }, { name: seconds, value: '1' }]
        - workflowRef: { name: warm-cache }
          params: [{ name: cache, value: films }, { name: seconds, value: '1' }]
        - workflowRef: { name: warm-cache }
          params: [{ name: cache, value: games }, { name: seconds, value: '1' }]
    # This stage is skipped by its condition, which does not block the stages that depend on it.
    - name: page-duty-officer
      dependsOn: [front-caches]
      when: runMode == "Emergency"
      workflows:
        - workflowRef: { name: write-report }
          params: [{ name: text, value: The duty officer was paged. }]
    - name: report
      dependsOn: [page-duty-officer, search-caches]
      when: params.withReport && phases["front-caches"] == "Succeeded"
      workflows:
        - workflowRef: { name: write-report }
          params: [{ name: text, value: All caches are warm. }]
