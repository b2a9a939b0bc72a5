# Use this instead of the parent base for Terraform runs. It adds drover-server with a database store, and requires the
# three Secrets listed in docs/terraform/server.md.
#   kubectl apply --server-side -f deploy/crds
#   kubectl apply --server-side -k deploy/kustomize/terraform
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [drover.yaml]
