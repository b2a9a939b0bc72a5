apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-database
  labels: { app: shop }
data:
  DATABASE_HOST: db.example.com
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-mail
  labels: { app: shop }
data:
  MAIL_HOST: mail.example.com
---
apiVersion: bundle.example.com/v1
kind: Bundle
metadata:
  name: shop
spec:
  app: shop
