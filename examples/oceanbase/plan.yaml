# A DR plan that drains the shop and switches its database over. A revert switches back.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: move-database }
spec:
  parameters:
    - { name: from, default: shop-east }
    - { name: to, default: shop-west }
  actions:
    # With wrong parameters, the run stops here, and its revert does nothing.
    - name: check-roles
      type: Wait
      timeout: 10s
      wait: &isPrimary
        for: { apiVersion: oceanbase.oceanbase.com/v1alpha1, kind: OBTenant, name: '{{ .params.from }}' }
        condition: object.status.tenantRole == "PRIMARY" && !object.status.conditions.exists(c, c.reason == "Superseded")
    - name: drain
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: &drained '{ apiVersion: v1, kind: ConfigMap, metadata: { name: shop-database }, data: { writeTo: nobody } }'
      rollback:
        resource:
          operation: Patch
          manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: shop-database }, data: { writeTo: "{{ .params.from }}" } }'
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
      # Clients return only to a tenant that is the current primary.
      rollback:
        type: Wait
        timeout: 2m
        wait: *isPrimary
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
    - name: open
      type: KubernetesResource
      resource:
        operation: Patch
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: shop-database }, data: { writeTo: "{{ .params.to }}" } }'
      rollback:
        resource: { operation: Patch, manifest: *drained }

    # Hooks run again in every revert, so one that is repeated after a failure sends a new request.
    - name: drain-again
      type: KubernetesResource
      hookType: pre-rollback
      when: phases["check-roles"] == "Succeeded"
      resource: { operation: Apply, manifest: *drained }
    - name: request-switch-back
      type: KubernetesResource
      hookType: pre-rollback
      when: phases["check-roles"] == "Succeeded"
      hookCleanup: { beforeCreate: true }
      resource:
        operation: Create
        manifest: |
          apiVersion: oceanbase.oceanbase.com/v1alpha1
          kind: OBTenantOperation
          metadata: { name: '{{ .executionName }}-back' }
          spec:
            type: SWITCHOVER
            switchover: { primaryTenant: '{{ .params.to }}', standbyTenant: '{{ .params.from }}' }
    # After a failed switchover, the roles are right already, and the request is refused with WrongRole.
    - name: await-switch-back
      type: Wait
      hookType: pre-rollback
      when: phases["check-roles"] == "Succeeded"
      timeout: 30m
      wait:
        for:
          {
            apiVersion: oceanbase.oceanbase.com/v1alpha1,
            kind: OBTenantOperation,
            name: '{{ .executionName }}-back',
          }
        condition: object.status.status in ["SUCCESSFUL", "FAILED"]
        failWhen: object.status.conditions.exists(c, c.type == "Succeeded" && c.status == "False" && c.reason != "WrongRole")
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: move-database }
spec: { stages: [{ name: database, workflows: [{ workflowRef: { name: move-database } }] }] }
