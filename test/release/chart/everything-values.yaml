# Sets every value that renders something the defaults do not.
image:
  {
    repository: registry.example.com/drover,
    digest: sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa,
  }
imagePullSecrets: [{ name: registry }]
commonLabels: { team: resilience }
temporal:
  address: temporal.example.com:7233
  namespace: prod.a1b2c
  ui: temporal.example.com:443
  apiKey: { secret: temporal-key }
  tls:
    { enabled: true, serverName: frontend.example.com, caSecret: temporal-ca, clientSecret: temporal-client }
encryption: { secret: drover-encryption }
acceptUnsealedUntil: '2027-01-31T12:00:00Z'
logLevel: debug
tracing: { endpoint: https://collector.example.com:4318, headersSecret: collector, ratio: 0.1 }
profiles: { enabled: true }
egress:
  allow: ['*.example.com', 10.20.0.0/16]
  deny: [db.example.com]
  never: [temporal.example.com:443]
webhook: { certificates: { from: cert-manager, life: 720h } }
planNamespaces:
  - name: shop
    serviceAccounts: [shop-dr, shop-db]
    parameterValues: true
    cloudIdentity: true
    operators:
      - { kind: Group, name: shop-on-duty }
      - { kind: ServiceAccount, name: pipeline, namespace: ci }
  - { name: bank, serviceAccounts: [bank-dr] }
clusternet: { enabled: true }
priorityClassName: dr-critical
bridge:
  replicas: 3
  settings:
    { plan-wait: 1m, history-limit: 10, authorization: Warn, start-window: 2000, previous-controller: '' }
  codec: { enabled: true, origins: [https://temporal.example.com] }
  alarms: { enabled: true, tlsSecret: alarms-certificate }
  vcsWebhooks: { enabled: true }
  podDisruptionBudget: { minAvailable: 2 }
  podLabels: { tier: control }
  podAnnotations: { example.com/log: json }
  serviceAccountAnnotations: { example.com/role: bridge }
  nodeSelector: { kubernetes.io/os: linux }
  tolerations: [{ key: control, operator: Exists }]
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 1
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector: { matchLabels: { app.kubernetes.io/component: worker } }
worker:
  replicas: 4
  shutdownGraceSeconds: 120
  settings: { max-activities: 400, pin-runs: true, build-id: 0.2.0-blue }
  topologySpreadConstraints: []
  extraEnv: [{ name: HTTP_AGENT, value: drover }]
  extraVolumes: [{ name: trust, configMap: { name: trust } }]
  extraVolumeMounts: [{ name: trust, mountPath: /etc/trust, readOnly: true }]
server:
  enabled: true
  issuer: { kind: ClusterIssuer, name: internal }
  store: { databaseSecret: drover-server-store }
  url: https://drover.example.com
  publicUrl: https://tasks.example.com
  logApiTokens: true
  settings: { store-connections: 20 }
console:
  enabled: true
  url: https://dr.example.com
  tokenSignIn: false
  oidc:
    issuer: https://login.example.com:8443/realms/ops
    clientId: drover
    clientSecret: console-oidc
    clientAuth: client_secret_post
    scopes: [openid, email, groups]
    parameters: [prompt=consent]
    token: access
    caSecret: login-ca
  clusterName: Production
  flowGroups: [oceanbase.oceanbase.com]
  temporalUiUrl: https://temporal.example.com
  ingress:
    enabled: true
    className: internal
    annotations: { cert-manager.io/cluster-issuer: internal }
    tlsSecret: console-certificate
  networkPolicy:
    from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: ingress } } }]
    issuer: [{ ipBlock: { cidr: 192.0.2.20/32 } }]
monitoring:
  podMonitor: { enabled: true, labels: { release: prometheus } }
  prometheusRule: { enabled: true, labels: { release: prometheus } }
  dashboards: { enabled: true, annotations: { grafana_folder: Drover } }
  exemplars: true
networkPolicy: { enabled: true, clusterRanges: [10.244.0.0/16, 10.96.0.0/12, 'fd00:10::/32'] }
oceanbase:
  enabled: true
  switchSeconds: 120
  statementSeconds: 900
  settings: { lease-namespace: ob-system, concurrency: 16 }
  bridgeHostNetwork: true
  networkPolicy:
    servers: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: databases } } }]
  worker: { replicas: 3 }
