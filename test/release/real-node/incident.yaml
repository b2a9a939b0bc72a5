# A switchover whose Job fails for the default replica, and whose primary never finishes draining.
apiVersion: v1
kind: Pod
metadata: { name: primary, namespace: shop, labels: { app: primary } }
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: main
      image: busybox:1
      resources: { requests: { cpu: 20m } }
      command: [sh, -c, 'echo busy > /tmp/index.html && exec busybox httpd -f -p 8080 -h /tmp']
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: primary, namespace: shop }
spec: { selector: { app: primary }, ports: [{ port: 8080 }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: incident, namespace: shop }
data: { active: east }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: incident, namespace: shop }
spec:
  parameters:
    - { name: ticket, required: true, description: Incident number }
    - { name: replica, default: db-a }
  actions:
    - name: record
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: incident }, data: { active: west } }'
    - name: check-replica
      type: Job
      job:
        namespace: shop
        readOnly: true
        script:
          image: busybox:1
          env: { REPLICA: '{{ .params.replica }}' }
          source: |
            printf '\033[1mchecking <b>%s</b>\033[0m\n' "$REPLICA"
            [ "$REPLICA" = db-b ] && exit
            echo 'hint: only db-b is in sync'
            until [ -e /tmp/go ]; do sleep 1; done
            seq 1 100
            exit 1
    - name: drain
      type: HTTP
      timeout: 20m
      emergency: { timeout: 3s, retryLimit: 0, tolerateFailure: true }
      http: { url: 'http://primary.shop.svc:8080/', until: 'response.body.contains("drained")', interval: 1s }
    - name: promote
      type: KubernetesResource
      resource:
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: promoted }, data: { ticket: "{{ .params.ticket }}" } }'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: incident, namespace: shop }
spec:
  serviceAccountName: shop-dr
  onFailure: Pause
  steering: { changeableParams: [replica] }
  objectives: { rto: 30m }
  report: { keep: 5 }
  stages: [{ name: switch, workflows: [{ workflowRef: { name: incident } }] }]
