# The namespace and the traffic manager are parameters, so that a drill can point them at test resources.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: shop-recover, namespace: shop }
spec:
  parameters:
    - { name: namespace, required: true }
    - { name: to, required: true }
  actions:
    - name: promote-database
      type: Job
      timeout: 5m
      job:
        namespace: '{{ .params.namespace }}'
        # A rollback replaces the deletion of the Job, so each drill would leave one behind.
        ttlSecondsAfterFinished: 3600
        template:
          spec:
            backoffLimit: 0
            template:
              metadata:
                # Only the local environment's fake node reads this annotation.
                annotations: { sim.drover.dev/duration: 2s }
              spec:
                restartPolicy: Never
                containers:
                  - name: database
                    image: shop.example/database-tools:2.1.0
                    args: [promote, '--site', '{{ .params.to }}']
      rollback:
        job:
          namespace: '{{ .params.namespace }}'
          ttlSecondsAfterFinished: 3600
          script:
            image: shop.example/database-tools:2.1.0
            env: { SITE: '{{ .params.to }}' }
            source: demote --site "$SITE"
    - name: point-at-new-site
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: shop-endpoints
            namespace: '{{ .params.namespace }}'
          data:
            database: db.{{ .params.to }}.shop.example:5432
            images: https://images.{{ .params.to }}.shop.example
    # There is no test cluster, so a drill only asks the API server whether it would accept the change.
    - name: deploy
      type: Subscription
      drill: DryRun
      timeout: 2m
      waitReady: true
      subscription:
        operation: Apply
        name: shop
        subscribers:
          - clusterAffinity:
              matchLabels: { clusters.clusternet.io/cluster-name: '{{ .params.to }}' }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: shop-send-traffic, namespace: shop }
spec:
  parameters:
    - { name: trafficManager, required: true }
    - { name: pool, required: true, description: The traffic manager's name for the new site. }
  actions:
    - name: start-traffic
      type: HTTP
      timeout: 10s
      http:
        method: PUT
        url: '{{ .params.trafficManager }}/sites/{{ .params.pool }}/weight'
        headers: { Content-Type: application/json }
        body: '{"weight": 100}'
      rollback:
        http:
          method: PUT
          url: '{{ .params.trafficManager }}/sites/{{ .params.pool }}/weight'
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
        http:
          method: PUT
          url: '{{ .params.trafficManager }}/maintenance'
          headers: { Content-Type: application/json }
          body: '{"enabled": true}'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: shop-failover, namespace: shop }
spec:
  description: Recovers the web shop on its standby site.
  serviceAccountName: shop-dr
  globalParams:
    - { name: from, value: site-a }
    - { name: to, value: site-b }
    - { name: pool, value: site-b }
    - { name: namespace, value: shop }
    - { name: trafficManager, value: 'http://127.0.0.1:8088' }
  stages:
    - { name: drain, workflows: [{ workflowRef: { name: shop-drain-traffic } }] }
    - { name: recover, workflows: [{ workflowRef: { name: shop-recover } }] }
    - { name: open, workflows: [{ workflowRef: { name: shop-send-traffic } }] }
  onFailure: Pause
  steering: { changeableParams: [pool], requireAuthorization: true }
  drill:
    fence: { namespaces: [shop-drill], hosts: ['127.0.0.1:8089'] }
    params:
      - { name: namespace, value: shop-drill }
      - { name: trafficManager, value: 'http://127.0.0.1:8089' }
    default: Run
    holdFor: 10m
  readiness: { maxDrillAge: 720h }
  objectives: { rto: 5m }
  report: {}
