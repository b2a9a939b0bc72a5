# Suspends Argo CD, Flux and CronJobs, so that they do not undo or disturb a failover. A revert resumes only what the
# run suspended. Remove the workflow and the Role of a tool that you do not use.
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: suspend-argocd, namespace: storefront }
spec:
  parameters:
    - { name: app, required: true, description: The value of the label app.kubernetes.io/part-of. }
  actions:
    # Argo CD reads any "automated" without "enabled" as on. With all of its fields set, a revert either removes all
    # of it from a manual Application, or stops at a field that someone has changed.
    - name: applications
      type: KubernetesResource
      resource:
        operation: Patch
        selector: { matchLabels: { app.kubernetes.io/part-of: '{{ .params.app }}' } }
        manifest: |
          apiVersion: argoproj.io/v1alpha1
          kind: Application
          metadata: { namespace: argocd }
          spec: { syncPolicy: { automated: { enabled: false, prune: false, selfHeal: false, allowEmpty: false } } }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: suspend-flux, namespace: storefront }
spec:
  parameters:
    - { name: app, required: true, description: The value of the label app.kubernetes.io/part-of. }
  actions:
    # Kustomizations come first, because they apply the HelmReleases.
    - name: kustomizations
      type: KubernetesResource
      resource:
        operation: Patch
        selector: { matchLabels: { app.kubernetes.io/part-of: '{{ .params.app }}' } }
        manifest: |
          apiVersion: kustomize.toolkit.fluxcd.io/v1
          kind: Kustomization
          metadata: { namespace: flux-system }
          spec: { suspend: true }
    - name: helm-releases
      type: KubernetesResource
      resource:
        operation: Patch
        selector: { matchLabels: { app.kubernetes.io/part-of: '{{ .params.app }}' } }
        allowEmpty: true
        manifest: |
          apiVersion: helm.toolkit.fluxcd.io/v2
          kind: HelmRelease
          spec: { suspend: true }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: suspend-cronjobs, namespace: storefront }
spec:
  parameters:
    - { name: app, required: true, description: The value of the label app.kubernetes.io/part-of. }
  actions:
    - name: cronjobs
      type: KubernetesResource
      resource:
        operation: Patch
        selector: { matchLabels: { app.kubernetes.io/part-of: '{{ .params.app }}' } }
        manifest: |
          apiVersion: batch/v1
          kind: CronJob
          spec: { suspend: true }
    # Suspending a CronJob does not stop the Jobs that it has started.
    - name: jobs-have-ended
      type: Wait
      timeout: 15m
      wait:
        for:
          apiVersion: batch/v1
          kind: CronJob
          selector: { matchLabels: { app.kubernetes.io/part-of: '{{ .params.app }}' } }
        condition: '!has(object.status.active)'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: suspend, namespace: storefront }
spec:
  description: Suspends the automation of one application.
  serviceAccountName: suspend
  globalParams:
    - { name: app, value: storefront }
  stages:
    - name: gitops
      workflows:
        - workflowRef: { name: suspend-argocd }
        - workflowRef: { name: suspend-flux }
    - name: cronjobs
      workflows:
        - workflowRef: { name: suspend-cronjobs }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: suspend, namespace: argocd }
rules:
  - { apiGroups: [argoproj.io], resources: [applications], verbs: [get, list, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: suspend, namespace: argocd }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: suspend }
subjects: [{ kind: ServiceAccount, name: suspend, namespace: storefront }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: suspend, namespace: flux-system }
rules:
  - { apiGroups: [kustomize.toolkit.fluxcd.io], resources: [kustomizations], verbs: [get, list, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: suspend, namespace: flux-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: suspend }
subjects: [{ kind: ServiceAccount, name: suspend, namespace: storefront }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: suspend, namespace: storefront }
rules:
  - { apiGroups: [helm.toolkit.fluxcd.io], resources: [helmreleases], verbs: [get, list, patch] }
  - { apiGroups: [batch], resources: [cronjobs], verbs: [get, list, watch, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: suspend, namespace: storefront }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: suspend }
subjects: [{ kind: ServiceAccount, name: suspend, namespace: storefront }]
---
# The rest is the same in every recipe: the plan's ServiceAccount, and what a worker in drover-system needs to use it.
apiVersion: v1
kind: ServiceAccount
metadata: { name: suspend, namespace: storefront }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: suspend-impersonate, namespace: storefront }
rules:
  - { apiGroups: [''], resources: [serviceaccounts], resourceNames: [suspend], verbs: [impersonate] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: suspend-impersonate, namespace: storefront }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: suspend-impersonate }
subjects: [{ kind: ServiceAccount, name: drover-worker, namespace: drover-system }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: drover-worker-plans, namespace: storefront }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-worker-plans }
subjects: [{ kind: ServiceAccount, name: drover-worker, namespace: drover-system }]
