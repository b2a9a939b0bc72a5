# A DR plan that drains the shop and switches its database over. A revert switches back.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: move-database }
spec:
  parameters:
    - { name: from, default: shop-east }
    - { name: to, default: shop-west }
  actions:
    - name: drain
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: shop-database }, data: { writeTo: nobody } }'
      rollback:
        resource:
          operation: Patch
          manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: shop-database }, data: { writeTo: "{{ .params.from }}" } }'
    # Rollbacks run in reverse order: the wait's rollback requests the switch back, and the request's rollback waits for
    # it.
    - name: request-switchover
      type: KubernetesResource
      resource:
        operation: Create
        manifest: |
          apiVersion: oceanbase.oceanbase.com/v1alpha1
          kind: OBTenantOperation
          metadata: { name: '{{ .executionName }}' }
          spec:
            type: SWITCHOVER
            switchover: { primaryTenant: '{{ .params.from }}', standbyTenant: '{{ .params.to }}' }
      rollback:
        type: Wait
        wait:
          for:
            {
              apiVersion: oceanbase.oceanbase.com/v1alpha1,
              kind: OBTenantOperation,
              name: '{{ .executionName }}-back',
            }
          condition: object.status.status == "SUCCESSFUL"
          failWhen: object.status.status == "FAILED"
    - name: await-switchover
      type: Wait
      timeout: 30m
      wait:
        for:
          {
            apiVersion: oceanbase.oceanbase.com/v1alpha1,
            kind: OBTenantOperation,
            name: '{{ .executionName }}',
          }
        condition: object.status.status == "SUCCESSFUL"
        failWhen: object.status.status == "FAILED"
      rollback:
        type: KubernetesResource
        resource:
          operation: Create
          manifest: |
            apiVersion: oceanbase.oceanbase.com/v1alpha1
            kind: OBTenantOperation
            metadata: { name: '{{ .executionName }}-back' }
            spec:
              type: SWITCHOVER
              switchover: { primaryTenant: '{{ .params.to }}', standbyTenant: '{{ .params.from }}' }
    - name: open
      type: KubernetesResource
      resource:
        operation: Patch
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: shop-database }, data: { writeTo: "{{ .params.to }}" } }'
      rollback:
        resource:
          operation: Patch
          manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: shop-database }, data: { writeTo: nobody } }'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: move-database }
spec: { stages: [{ name: database, workflows: [{ workflowRef: { name: move-database } }] }] }
