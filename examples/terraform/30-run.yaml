apiVersion: iac.drover.dev/v1alpha1
kind: TerraformRun
metadata:
  name: network-first
  namespace: iac
spec:
  workspaceRef: { name: network }
  description: Make the network
