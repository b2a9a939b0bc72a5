apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: failover, namespace: shop }
spec:
  parameters: [{ name: namespace, default: shop }]
  actions:
    - name: promote
      type: Job
      timeout: 10m
      accept: [NoRollback] # it only prints the name of a database
      outputs: { primary: result }
      job:
        namespace: '{{ .params.namespace }}'
        template:
          spec:
            backoffLimit: 0
            template:
              metadata: { labels: { app: promote } }
              spec:
                restartPolicy: Never
                containers:
                  - name: main
                    image: busybox:1
                    resources: { requests: { cpu: 20m } }
                    # It runs until the test creates the file.
                    command:
                      [sh, -c, 'until [ -e /tmp/go ]; do sleep 1; done; printf db-b > /dev/termination-log']
    - name: confirm
      type: Approval
      drill: Skip
      approval:
        message: Switch to the new primary?
        approvers: { groups: [shop-on-duty] }
    - name: switch
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata: { name: database, namespace: '{{ .params.namespace }}' }
          data: { primary: '{{ .outputs.promote.values.primary }}' }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: failover, namespace: shop }
spec:
  serviceAccountName: shop-dr
  readiness: {}
  report: { keep: 5 }
  drill:
    fence: { namespaces: [shop-drill] }
    params: [{ name: namespace, value: shop-drill }]
    default: Run
  stages: [{ name: only, workflows: [{ workflowRef: { name: failover } }] }]
