# A trigger acts as the user who applied it, so that user cannot approve its proposals.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRTrigger
metadata: { name: shop-weekly, namespace: shop }
spec:
  planRef: shop-failover
  runMode: Drill
  schedule: { cron: '0 3 * * 0', timeZone: Europe/Berlin }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRTrigger
metadata: { name: shop-site-down, namespace: shop }
spec:
  planRef: shop-failover
  runMode: Emergency
  alarm:
    matchLabels: { alertname: SiteDown }
    paramsFrom: [{ name: pool, label: standby }]
  approval:
    approvers: { groups: [shop-on-duty] }
