apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: orders-failover }
spec:
  actions:
    - name: freeze-a
      type: KubernetesResource
      target: { kubeconfigSecretRef: { name: databases } }
      resource:
        operation: Apply
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: orders-a }, data: { role: frozen } }'
    # A second run of the whole plan would fail here, because the request exists already.
    - name: promote-b
      type: KubernetesResource
      target: { kubeconfigSecretRef: { name: databases } }
      resource:
        operation: Create
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: promotion }, data: { role: requested } }'
    - name: catch-up
      type: Wait
      target: { kubeconfigSecretRef: { name: databases } }
      wait:
        for: { apiVersion: v1, kind: ConfigMap, name: replication }
        condition: object.data.lag == "0"
    - name: open-b
      type: KubernetesResource
      target: { kubeconfigSecretRef: { name: databases } }
      resource:
        operation: Apply
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: orders-b }, data: { role: primary } }'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: orders-failover }
spec:
  stages: [{ name: switch, workflows: [{ workflowRef: { name: orders-failover } }] }]
