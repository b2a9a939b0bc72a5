# A primary in the east, and its standby in the west.
apiVersion: oceanbase.oceanbase.com/v1alpha1
kind: OBTenant
metadata: { name: shop-east }
spec:
  obcluster: east
  tenantName: shop_east
  unitNum: 1
  credentials: { root: root, standbyRo: root }
  pools: [{ zone: zone1, resource: { maxCPU: 1, memorySize: 2Gi } }]
---
apiVersion: oceanbase.oceanbase.com/v1alpha1
kind: OBTenant
metadata: { name: shop-west }
spec:
  obcluster: west
  tenantName: shop_west
  tenantRole: STANDBY
  source: { tenant: shop-east }
  unitNum: 1
  credentials: { root: root, standbyRo: root }
  pools: [{ zone: zone1, resource: { maxCPU: 1, memorySize: 2Gi } }]
