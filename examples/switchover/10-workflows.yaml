# Six small workflows. All of them take "from" and "to" parameters, so the same workflows also move the shop back.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: shop-drain-traffic
  namespace: shop
spec:
  parameters:
    - name: trafficManager
      required: true
      description: URL of the traffic manager.
    - name: from
      required: true
  actions:
    - name: announce-maintenance
      type: HTTP
      timeout: 10s
      http:
        method: PUT
        url: '{{ .params.trafficManager }}/maintenance'
        headers: { Content-Type: application/json }
        body: '{"enabled": true}'
      # Drover cannot infer how to undo an HTTP request, so the action defines its own rollback.
      rollback:
        timeout: 10s
        http:
          method: PUT
          url: '{{ .params.trafficManager }}/maintenance'
          headers: { Content-Type: application/json }
          body: '{"enabled": false}'
    - name: stop-traffic
      type: HTTP
      timeout: 10s
      http:
        method: PUT
        url: '{{ .params.trafficManager }}/sites/{{ .params.from }}/weight'
        headers: { Content-Type: application/json }
        body: '{"weight": 0}'
      rollback:
        timeout: 10s
        http:
          method: PUT
          url: '{{ .params.trafficManager }}/sites/{{ .params.from }}/weight'
          headers: { Content-Type: application/json }
          body: '{"weight": 100}'
    # The endpoint returns 503 while sessions are open, so the retries wait until the last one closes.
    - name: wait-drained
      type: HTTP
      timeout: 10s
      retryPolicy: { limit: 20, interval: 500ms, backoffMultiplier: 1 }
      http:
        url: '{{ .params.trafficManager }}/sites/{{ .params.from }}/drained'
      # A read has nothing to undo. On revert, this checks that the site is known before it receives traffic again.
      rollback:
        timeout: 10s
        http:
          url: '{{ .params.trafficManager }}/sites/{{ .params.from }}'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: shop-move-database
  namespace: shop
spec:
  parameters:
    - name: from
      required: true
    - name: to
      required: true
  actions:
    - name: stop-writes
      type: Job
      timeout: 2m
      job:
        namespace: shop
        ttlSecondsAfterFinished: 86400
        template:
          spec:
            backoffLimit: 0
            template:
              metadata:
                annotations:
                  # Only the local environment's fake node reads this annotation: the pod "runs" for half a second.
                  sim.drover.dev/duration: 500ms
              spec:
                restartPolicy: Never
                containers:
                  - name: database
                    image: shop.example/database-tools:2.1.0
                    args: [set-read-only, '--site', '{{ .params.from }}']
      # The automatic rollback only deletes the Job, which would leave the database read-only.
      rollback:
        timeout: 2m
        job:
          namespace: shop
          ttlSecondsAfterFinished: 86400
          template:
            spec:
              backoffLimit: 2
              template:
                metadata:
                  annotations:
                    sim.drover.dev/duration: 300ms
                spec:
                  restartPolicy: Never
                  containers:
                    - name: database
                      image: shop.example/database-tools:2.1.0
                      args: [set-writable, '--site', '{{ .params.from }}']
    - name: promote
      type: Job
      timeout: 5m
      # A half-finished promotion is worse than a delayed cancellation.
      interruptible: false
      job:
        namespace: shop
        ttlSecondsAfterFinished: 86400
        template:
          spec:
            backoffLimit: 0
            template:
              metadata:
                annotations:
                  sim.drover.dev/duration: 1s
                  sim.drover.dev/message: 'promoted at log position 0/5D000028'
              spec:
                restartPolicy: Never
                containers:
                  - name: database
                    image: shop.example/database-tools:2.1.0
                    args: [promote, '--site', '{{ .params.to }}']
      rollback:
        timeout: 5m
        job:
          namespace: shop
          ttlSecondsAfterFinished: 86400
          template:
            spec:
              backoffLimit: 2
              template:
                metadata:
                  annotations:
                    sim.drover.dev/duration: 500ms
                spec:
                  restartPolicy: Never
                  containers:
                    - name: database
                      image: shop.example/database-tools:2.1.0
                      args: [demote, '--site', '{{ .params.to }}', '--follow', '{{ .params.from }}']
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: shop-flip-configuration
  namespace: shop
spec:
  parameters:
    - name: from
      required: true
    - name: to
      required: true
  actions:
    # One object already exists and the other is new. The automatic rollback restores the first and deletes the second.
    - name: point-at-new-site
      type: KubernetesResource
      timeout: 30s
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: shop-endpoints
          data:
            database: db.{{ .params.to }}.shop.example:5432
            images: https://images.{{ .params.to }}.shop.example
          ---
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: shop-switchover-notice
          data:
            text: Served from {{ .params.to }} by plan {{ .planName }}.
    # The automatic rollback fails if the value has changed since the action ran. Here, the revert must overwrite it.
    - name: switch-active-site
      type: KubernetesResource
      timeout: 30s
      resource:
        operation: Patch
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: shop-config
          data:
            active-site: '{{ .params.to }}'
      rollback:
        timeout: 30s
        resource:
          operation: Patch
          manifest: |
            apiVersion: v1
            kind: ConfigMap
            metadata:
              name: shop-config
            data:
              active-site: '{{ .params.from }}'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: shop-start-application
  namespace: shop
spec:
  parameters:
    - name: from
      required: true
    - name: to
      required: true
    - name: replicas
      type: number
      default: '6'
      description: Replicas of the shop on the site it moves to.
  actions:
    # Overrides for the new site. They must exist before the application is deployed there.
    - name: localize
      type: Localization
      timeout: 30s
      localization:
        operation: Create
        name: shop-web
        namespace: clusternet-{{ .params.to }}
        overridePolicy: ApplyNow
        priority: 600
        feed:
          apiVersion: apps/v1
          kind: Deployment
          name: web
          namespace: shop
        overrides:
          - name: size
            type: MergePatch
            value: '{"metadata": {"labels": {"site": "{{ .params.to }}"}}, "spec": {"replicas": {{ .params.replicas }}}}'
    # Run on both sites until the new one is serving. The automatic rollback restores the list.
    - name: subscribe
      type: Subscription
      timeout: 2m
      waitReady: true
      subscription:
        operation: Apply
        name: shop
        subscribers:
          - clusterAffinity:
              matchLabels:
                clusters.clusternet.io/cluster-name: '{{ .params.from }}'
          - clusterAffinity:
              matchLabels:
                clusters.clusternet.io/cluster-name: '{{ .params.to }}'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: shop-open-traffic
  namespace: shop
spec:
  parameters:
    - name: trafficManager
      required: true
    - name: to
      required: true
  actions:
    - name: start-traffic
      type: HTTP
      timeout: 10s
      http:
        method: PUT
        url: '{{ .params.trafficManager }}/sites/{{ .params.to }}/weight'
        headers: { Content-Type: application/json }
        body: '{"weight": 100}'
      rollback:
        timeout: 10s
        http:
          method: PUT
          url: '{{ .params.trafficManager }}/sites/{{ .params.to }}/weight'
          headers: { Content-Type: application/json }
          body: '{"weight": 0}'
    - name: end-maintenance
      type: HTTP
      timeout: 10s
      http:
        method: PUT
        url: '{{ .params.trafficManager }}/maintenance'
        headers: { Content-Type: application/json }
        body: '{"enabled": false}'
      rollback:
        timeout: 10s
        http:
          method: PUT
          url: '{{ .params.trafficManager }}/maintenance'
          headers: { Content-Type: application/json }
          body: '{"enabled": true}'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: shop-retire-site
  namespace: shop
spec:
  parameters:
    - name: from
      required: true
    - name: to
      required: true
  actions:
    - name: unsubscribe
      type: Subscription
      timeout: 2m
      waitReady: true
      subscription:
        operation: Patch
        name: shop
        subscribers:
          - clusterAffinity:
              matchLabels:
                clusters.clusternet.io/cluster-name: '{{ .params.to }}'
      # On revert, traffic must not return until the shop runs on the old site again, so this rollback waits for that.
      rollback:
        timeout: 2m
        waitReady: true
        subscription:
          operation: Patch
          name: shop
          subscribers:
            - clusterAffinity:
                matchLabels:
                  clusters.clusternet.io/cluster-name: '{{ .params.from }}'
            - clusterAffinity:
                matchLabels:
                  clusters.clusternet.io/cluster-name: '{{ .params.to }}'
