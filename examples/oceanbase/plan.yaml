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
    # A nested plan makes the request and its wait one step, so that a repeated revert sends a new request.
    - name: switch
      type: Plan
      timeout: 35m
      plan:
        name: switch-tenants
        params: [{ name: from, value: '{{ .params.from }}' }, { name: to, value: '{{ .params.to }}' }]
      rollback:
        type: Plan
        timeout: 35m
        plan:
          name: switch-tenants
          params: [{ name: from, value: '{{ .params.to }}' }, { name: to, value: '{{ .params.from }}' }]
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
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: switch-tenants }
spec:
  parameters:
    - { name: from, default: shop-east }
    - { name: to, default: shop-west }
  actions:
    - name: request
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
    # WrongRole may mean that the roles are right already, as in the revert of a failed attempt. The next action decides.
    - name: await-result
      type: Wait
      timeout: 30m
      wait:
        for:
          {
            apiVersion: oceanbase.oceanbase.com/v1alpha1,
            kind: OBTenantOperation,
            name: '{{ .executionName }}',
          }
        condition: object.status.status in ["SUCCESSFUL", "FAILED"]
        failWhen: object.status.conditions.exists(c, c.type == "Succeeded" && c.status == "False" && c.reason != "WrongRole")
    - name: check-role
      type: Wait
      timeout: 2m
      wait:
        for: { apiVersion: oceanbase.oceanbase.com/v1alpha1, kind: OBTenant, name: '{{ .params.to }}' }
        condition: object.status.tenantRole == "PRIMARY" && !object.status.conditions.exists(c, c.reason == "Superseded")
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: switch-tenants }
spec: { stages: [{ name: database, workflows: [{ workflowRef: { name: switch-tenants } }] }] }
