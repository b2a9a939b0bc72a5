# The Temporal development server with all of its options.
temporal:
  namespace: drover
  dev:
    enabled: true
    storage: { size: 5Gi, className: fast }
    nodeSelector: { kubernetes.io/os: linux }
    tolerations: [{ key: dedicated, operator: Exists }]
imagePullSecrets: [{ name: registry }]
networkPolicy: { enabled: true, clusterRanges: [10.0.0.0/8] }
