apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: ledger-failover }
spec:
  actions:
    # An Emergency run tries this once, and goes on if the old site does not answer.
    - name: demote-primary
      type: KubernetesResource
      target: { kubeconfigSecretRef: { name: primary } }
      emergency: { timeout: 8s, retryLimit: 0, tolerateFailure: true, catchUp: true }
      resource:
        operation: Apply
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: ledger }, data: { role: standby } }'
    - name: promote-standby
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: ledger }, data: { role: active } }'
    # When the old site returns, Drover demotes it only if this check still passes.
    - name: standby-is-active
      type: Wait
      wait:
        for: { apiVersion: v1, kind: ConfigMap, name: ledger }
        condition: object.data.role == "active"
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: ledger-failover }
spec:
  objectives: { rto: 30s }
  readiness: { assumeDown: [primary] }
  stages: [{ name: switch, workflows: [{ workflowRef: { name: ledger-failover } }] }]
