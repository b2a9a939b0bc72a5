# A workspace for a repository that already has a backend and var-files. Replace the URL and the token with your own.
apiVersion: v1
kind: Secret
metadata:
  name: git
  namespace: iac
stringData:
  username: drover
  password: token-of-the-example
---
apiVersion: iac.drover.dev/v1alpha1
kind: Workspace
metadata:
  name: network-prod
  namespace: iac
spec:
  engine: terraform
  serviceAccountName: infra
  configuration:
    git:
      url: https://git.example.com/team/live
      ref: main
      credentialsSecretRef: { name: git }
  workdir: ./network
  overrideBackend: true
  varFiles: [envs/prod.tfvars]
  vcs:
    pollInterval: 1m
  inventory:
    target: hook
    attributes: [output]
  driftCheckEnabled: false
