# In place of the base above, for Terraform runs: Drover with drover-server on a database. It needs the three Secrets that
# docs/terraform/server.md names.
#   kubectl apply --server-side -f deploy/crds
#   kubectl apply --server-side -k deploy/kustomize/terraform
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [drover.yaml]
