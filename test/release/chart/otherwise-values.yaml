# Selects the alternative to everything-values.yaml wherever there are two options.
image: { tag: 0.2.0-rc.1 }
rbac: { userRoles: false }
temporal: { ui: '', tls: { enabled: true } }
webhook: { certificates: { from: secret, secret: drover-certificate } }
bridge:
  replicas: 1
  podDisruptionBudget: { enabled: false }
worker:
  podDisruptionBudget: { maxUnavailable: 25% }
server: { enabled: true, replicas: 1, store: { claim: states } }
console: { enabled: true, url: 'http://localhost:8480' }
tracing: { endpoint: http://collector.observability, protocol: http/json }
monitoring: { serviceMonitor: { enabled: true, interval: 1m } }
networkPolicy:
  enabled: true
  clusterRanges: [10.0.0.0/8]
  collector: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: observability } } }]
  apiServer: [{ ipBlock: { cidr: 192.0.2.10/32 } }]
  apiServerPorts: [6443]
