# What a team applies besides its plans, and a backup does not hold.
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop-drill
  labels: { dr.bkbcs.tencent.com/drill-target: allowed }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: shop-dr, namespace: shop }
