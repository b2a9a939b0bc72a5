# A plan that runs another plan. You can also run, inspect and revert the inner plan on its own.
apiVersion: v1
kind: Namespace
metadata:
  name: shop-nested
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: failover
  namespace: shop-nested
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: switch-database
  namespace: shop-nested
spec:
  parameters:
    - name: site
      default: a
  actions:
    - name: let-replication-catch-up
      type: Wait
      wait:
        duration: 2s
      when: params.site != ""
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata:
  name: switch-database
  namespace: shop-nested
spec:
  serviceAccountName: failover
  stages:
    - name: database
      workflows:
        - workflowRef:
            name: switch-database
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: switch-shop
  namespace: shop-nested
spec:
  parameters:
    - name: site
      default: b
  actions:
    - name: database
      type: Plan
      timeout: 30m
      plan:
        name: switch-database
        params:
          - name: site
            value: '{{ .params.site }}'
    - name: let-caches-warm-up
      type: Wait
      wait:
        duration: 1s
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata:
  name: switch-shop
  namespace: shop-nested
spec:
  serviceAccountName: failover
  stages:
    - name: shop
      workflows:
        - workflowRef:
            name: switch-shop
