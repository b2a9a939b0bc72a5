# Archives the log of shop-east and backs up its data, to an object store that the recovery site can read.
apiVersion: v1
kind: Secret
metadata: { name: backup-storage }
stringData: { accessId: shop, accessKey: a-key-for-the-simulator }
---
apiVersion: oceanbase.oceanbase.com/v1alpha1
kind: OBTenantBackupPolicy
metadata: { name: shop-backups }
spec:
  obClusterName: east
  tenantCRName: shop-east
  logArchive:
    destination:
      type: S3_COMPATIBLE
      path: s3://backups/shop/log?host=storage.example.com
      ossAccessSecret: backup-storage
  dataBackup:
    destination:
      type: S3_COMPATIBLE
      path: s3://backups/shop/data?host=storage.example.com
      ossAccessSecret: backup-storage
    fullCrontab: 30 0 * * 6
    incrementalCrontab: 30 1 * * *
  dataClean: { recoveryWindow: 8d }
  jobKeepWindow: 14d
