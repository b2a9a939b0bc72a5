# A DR plan that restores the shop's database at the recovery site. It needs nothing from the lost site.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: restore-database }
spec:
  parameters:
    # For an earlier point than the end of the archive: -p latest=false -p time=2026-03-01T08:30:00Z
    - { name: latest, type: boolean, default: 'true' }
    - { name: time, default: '' }
  actions:
    # Once the tenant is restored, a revert stops here, unless you have allowed the deletion of its data.
    - name: request-restore
      type: KubernetesResource
      resource:
        operation: Create
        manifest: |
          apiVersion: oceanbase.oceanbase.com/v1alpha1
          kind: OBTenant
          metadata: { name: shop-restored }
          spec:
            obcluster: west
            tenantName: shop_restored
            unitNum: 1
            forceDelete: true
            credentials: { root: root, standbyRo: root }
            pools: [{ zone: zone1, resource: { maxCPU: 1, memorySize: 2Gi } }]
            source:
              restore:
                archiveSource:
                  type: S3_COMPATIBLE
                  path: s3://backups/shop/log?host=storage.example.com
                  ossAccessSecret: backup-storage
                bakDataSource:
                  type: S3_COMPATIBLE
                  path: s3://backups/shop/data?host=storage.example.com
                  ossAccessSecret: backup-storage
                until:
                  unlimited: {{ .params.latest }}
                  timestamp: '{{ .params.time }}'
    - name: await-restore
      type: Wait
      timeout: 12h
      wait:
        for: { apiVersion: oceanbase.oceanbase.com/v1alpha1, kind: OBTenant, name: shop-restored }
        condition: object.status.status == "running"
        failWhen: object.status.status in ["restore failed", "restore canceled"]
    - name: open
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: shop-database }, data: { writeTo: shop-restored } }'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: restore-database }
spec: { stages: [{ name: database, workflows: [{ workflowRef: { name: restore-database } }] }] }
