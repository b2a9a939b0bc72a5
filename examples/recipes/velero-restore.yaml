# Restores the namespace storefront from a Velero backup and waits for the result. A revert deletes the Restore object,
# but not the objects that Velero restored. They keep running, so a revert that would undo earlier steps is refused.
#
# Limits:
# - To overwrite existing objects, set existingResourcePolicy: update in the Restore; the data of an existing volume
#   is not restored even then.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: velero-restore, namespace: storefront }
spec:
  parameters:
    - { name: backup, required: true, description: The name of the Backup. }
    - { name: schedule, default: '', description: A Schedule whose newest completed Backup is taken instead. }
    - { name: deployment, required: true, description: A Deployment that the restore must bring back. }
  actions:
    # At a new site, Velero needs a moment to find the backups in the bucket.
    - name: backup-is-complete
      type: Wait
      when: params.schedule == ""
      wait:
        for: { apiVersion: velero.io/v1, kind: Backup, namespace: velero, name: '{{ .params.backup }}' }
        condition: object.status.phase == "Completed"
        failWhen: object.status.phase in ["Failed", "PartiallyFailed", "FailedValidation"]
    - name: restore
      type: KubernetesResource
      when: params.schedule == ""
      resource:
        operation: Create
        readBack: false # A Restore is only a request, which may be deleted later.
        manifest: |
          apiVersion: velero.io/v1
          kind: Restore
          metadata: { name: '{{ .executionName }}', namespace: velero }
          spec:
            backupName: '{{ .params.backup }}'
            includedNamespaces: [storefront]
            # The backup of this namespace includes the executions of its plans, which must not run again.
            excludedResources: [drplanexecutions.dr.bkbcs.tencent.com]
    - name: restore-newest
      type: KubernetesResource
      when: params.schedule != ""
      resource:
        operation: Create
        readBack: false # A Restore is only a request, which may be deleted later.
        manifest: |
          apiVersion: velero.io/v1
          kind: Restore
          metadata: { name: '{{ .executionName }}', namespace: velero }
          spec:
            scheduleName: '{{ .params.schedule }}'
            includedNamespaces: [storefront]
            excludedResources: [drplanexecutions.dr.bkbcs.tencent.com]
    - name: restored
      type: Wait
      timeout: 1h
      wait:
        for: { apiVersion: velero.io/v1, kind: Restore, namespace: velero, name: '{{ .executionName }}' }
        condition: object.status.phase == "Completed"
        failWhen: object.status.phase in ["Failed", "PartiallyFailed", "FailedValidation"]
      outputs:
        warnings: 'has(object.status.warnings) ? object.status.warnings : 0'
    # A Restore is also Completed if the backup lacks the namespace, or if it skipped every object that already existed.
    # Velero labels the objects that it has written.
    - name: something-was-restored
      type: Wait
      timeout: 10s
      retryPolicy: { limit: 0 }
      wait:
        for:
          { apiVersion: apps/v1, kind: Deployment, namespace: storefront, name: '{{ .params.deployment }}' }
        jsonPath: '{.metadata.labels.velero\.io/restore-name}'
        value: '{{ .executionName }}'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: velero-restore, namespace: storefront }
spec:
  description: Restores the application from a backup.
  serviceAccountName: velero-restore
  globalParams:
    - { name: backup, value: storefront-latest }
    - { name: deployment, value: storefront }
  stages:
    - name: restore
      workflows:
        - workflowRef: { name: velero-restore }
---
# Velero restores with its own permissions, so this Role lets the account restore any backup to any namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: velero-restore, namespace: velero }
rules:
  - { apiGroups: [velero.io], resources: [backups], verbs: [get, list, watch] }
  - { apiGroups: [velero.io], resources: [restores], verbs: [get, list, watch, create, delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: velero-restore, namespace: velero }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: velero-restore }
subjects: [{ kind: ServiceAccount, name: velero-restore, namespace: storefront }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: velero-restore, namespace: storefront }
rules:
  - { apiGroups: [apps], resources: [deployments], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: velero-restore, namespace: storefront }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: velero-restore }
subjects: [{ kind: ServiceAccount, name: velero-restore, namespace: storefront }]
---
# The rest is the same in every recipe: the plan's ServiceAccount, and what a worker in drover-system needs to use it.
apiVersion: v1
kind: ServiceAccount
metadata: { name: velero-restore, namespace: storefront }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: velero-restore-impersonate, namespace: storefront }
rules:
  - { apiGroups: [''], resources: [serviceaccounts], resourceNames: [velero-restore], verbs: [impersonate] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: velero-restore-impersonate, namespace: storefront }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: velero-restore-impersonate }
subjects: [{ kind: ServiceAccount, name: drover-worker, namespace: drover-system }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: drover-worker-plans, namespace: storefront }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-worker-plans }
subjects: [{ kind: ServiceAccount, name: drover-worker, namespace: drover-system }]
