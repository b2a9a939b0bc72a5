apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata:
  name: shop-switchover
  namespace: shop
spec:
  description: Moves the web shop from one site to the other without losing an order.
  serviceAccountName: shop-dr
  failurePolicy: Stop
  globalParams:
    - name: from
      value: site-a
    - name: to
      value: site-b
    - name: trafficManager
      value: http://127.0.0.1:8088
  # No stage has dependsOn, so the stages run in the order listed.
  stages:
    - name: drain
      description: No new orders; sessions come to an end.
      workflows:
        - workflowRef: { name: shop-drain-traffic }
    - name: database
      description: The old primary is read-only before the new one is promoted, so there are never two.
      workflows:
        - workflowRef: { name: shop-move-database }
    - name: configuration
      workflows:
        - workflowRef: { name: shop-flip-configuration }
    - name: application
      workflows:
        - workflowRef: { name: shop-start-application }
          params:
            - name: replicas
              value: '4'
    - name: open
      workflows:
        - workflowRef: { name: shop-open-traffic }
    - name: retire
      workflows:
        - workflowRef: { name: shop-retire-site }
