# Installs Drover with kustomize instead of Helm. This is the chart rendered with default values; patch it in an
# overlay.
#   kubectl apply --server-side -f deploy/crds
#   kubectl apply --server-side -k deploy/kustomize
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [drover.yaml]
