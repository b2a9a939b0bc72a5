# Default values for the Drover chart. values.schema.json rejects unknown keys. README.md explains the design decisions.

image:
  repository: drover
  # Defaults to the chart's appVersion.
  tag: ''
  # An image digest (sha256:…). Set either the tag or the digest.
  digest: ''
  pullPolicy: IfNotPresent
# Image pull Secrets in the release namespace, such as [{ name: registry }].
imagePullSecrets: []

# Labels added to every object that the chart creates.
commonLabels: {}

crds:
  # Install the CRDs and update them on every `helm upgrade`. The CRDs, and therefore all plans, are kept on uninstall.
  # If false, apply deploy/crds yourself before each upgrade.
  install: true

rbac:
  # If false, grant the permissions in deploy/rbac and deploy/webhook/rbac.yaml yourself.
  create: true
  # Create ClusterRoles for users. drover-view and drover-edit are aggregated into view, edit and admin. Bind
  # drover-operator and drover-driller per namespace.
  userRoles: true

temporal:
  # NOT FOR PRODUCTION. Installs a single Temporal development server (SQLite on one volume, no authentication, no failover)
  # and connects Drover to it. For production, use Temporal's own chart: https://github.com/temporalio/helm-charts
  dev:
    enabled: false
    # An image whose entrypoint is the Temporal CLI.
    image: temporalio/temporal:1.9.1
    # The PersistentVolumeClaim, which is kept on uninstall. An empty className selects the default StorageClass.
    storage: { size: 2Gi, className: '' }
    resources:
      requests: { cpu: 250m, memory: 256Mi }
      limits: { memory: 1Gi }
    nodeSelector: {}
    tolerations: []
  # HOST:PORT of Temporal's frontend, without a scheme. Empty: the development server if dev.enabled is true, otherwise
  # temporal-frontend.temporal:7233.
  address: ''
  namespace: default
  # HOST:PORT of the Temporal Web UI, which actions are blocked from reaching. If empty, ports 8233 and 8080 of the
  # Temporal host are blocked.
  ui: temporal-web.temporal:8080
  apiKey:
    # Secret in the release namespace that holds the API key, which is read again when it changes. Requires tls.enabled.
    secret: ''
    key: api-key
  tls:
    enabled: false
    # Server name to verify in the certificate, if it differs from the host in the address.
    serverName: ''
    # Secret with the CA bundle that verifies the server certificate. If empty, the image's CAs are used.
    caSecret: ''
    caKey: ca.crt
    # Secret with the client certificate for mTLS (tls.crt and tls.key).
    clientSecret: ''

encryption:
  # Secret with the keyring that encrypts payloads in Temporal (docs/operate/encryption.md). If empty, payloads are not
  # encrypted.
  secret: ''

# Continuous backup of plans and runs to an S3 bucket outside this site (docs/operate/journal.md).
journal:
  # The bucket, as https://HOST/BUCKET[/PREFIX]. If empty, there is no journal.
  url: ''
  # Whether runs go on (BestEffort) or wait (Required) while the bucket does not answer.
  mode: BestEffort
  # Which open runs wait if the whole site was off and cannot read the bucket: NonEmergency, All or None.
  hold: All
  # Secret with the keys that encrypt the journal. Every site needs the same.
  keysSecret: ''
  # Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. If empty, the pods' AWS identity is used.
  credentialsSecret: ''
  # Region of the bucket.
  region: us-east-1
  # Whether requests have the bucket's name in the path or in the host (virtual).
  addressing: path
  # HTTP proxy for the bucket and for AWS STS.
  proxy: ''

# Start no runs until "drover takeover" has made this installation active.
standby: false

# Until this time (RFC 3339, at most 24 hours ahead), runs started by a release without seals may continue.
acceptUnsealedUntil: ''

logLevel: info

# Export traces of runs to a collector with OTLP over HTTP (docs/operate/observability.md#traces).
tracing:
  # Collector URL, such as http://collector.observability:4318. If empty, tracing is disabled.
  endpoint: ''
  # http/protobuf or http/json.
  protocol: http/protobuf
  # Secret with request headers for the collector, under the key `headers`, as comma-separated name=value pairs.
  headersSecret: ''
  # Fraction of runs to trace, from 0 to 1. A run that starts inside an existing trace follows that trace's sampling
  # decision.
  ratio: 1

profiles:
  # Let authorized users profile the bridge and the worker, on port 6060 of each pod's loopback interface
  # (docs/operate/observability.md#profiles).
  enabled: false

# Hosts that actions may reach over HTTP and SMTP: host names, *.domain, IP addresses or CIDRs.
egress:
  # If empty, everything is allowed except loopback, link-local, cloud metadata, the Kubernetes API, Temporal and Drover
  # itself.
  allow: []
  deny: []
  # Internal endpoints (HOST:PORT) that actions must never reach and that Drover cannot discover, such as an Ingress for
  # the Temporal Web UI or a codec endpoint.
  never: []

# The admission webhook rejects invalid objects and checks the requester's permissions. Without it, problems are
# reported only in status.
webhook:
  enabled: true
  # The port in the bridge's pod. Choose one that the control plane's firewall allows, such as 10250 on a private GKE cluster.
  port: 9443
  certificates:
    # bridge: the bridge issues and renews them. cert-manager: the chart creates a Certificate. secret: you manage them.
    from: bridge
    # Lifetime of the certificates that the bridge or cert-manager issues.
    life: 2160h
    # For `from: secret`. The Secret must contain tls.crt, tls.key and ca.crt.
    secret: ''
    # For `from: cert-manager`: { kind, name, group }. If empty, the chart creates a CA for this installation.
    issuer: {}

# RBAC for each namespace that holds plans: the worker's permissions there, and who may run plans. The namespaces must
# already exist. The chart does not create the ServiceAccounts or grant them permissions.
#
#   - name: shop
#     serviceAccounts: [shop-dr]        # ServiceAccounts that plans may act as
#     parameterValues: true             # let the bridge read valueFrom parameters and objectives.lastSyncFrom as these accounts
#     cloudIdentity: true               # let the worker request tokens for these accounts, for the audiences of a DRPolicy
#     operators:                        # subjects that may run plans as these accounts
#       - { kind: Group, name: shop-on-duty }
planNamespaces: []

clusternet:
  # Let the worker call Clusternet's proxy, so that waitReady can check readiness in member clusters.
  enabled: false

# PriorityClass for all Drover pods. Drover is needed most when nodes are scarce, so choose a class that is not evicted
# first.
priorityClassName: ''

# Security context of all pods, on top of runAsNonRoot and the default seccomp profile. If empty, the user, group and
# fsGroup are 1000, except on OpenShift, which assigns them.
podSecurityContext: {}

bridge:
  replicas: 2
  # Use the node's network, for a control plane that cannot reach pods. webhook.port and 8081 must be free on the nodes.
  hostNetwork: false
  # Bridge flags without the leading dashes, such as { plan-wait: 1m }. See docs/reference/settings.md.
  settings: {}
  # Let users who have the verb `decode` view encrypted payloads in the Temporal Web UI.
  codec:
    enabled: false
    # Origins of the Web UI, such as https://temporal.example.com.
    origins: []
  # Receive Alertmanager's webhook for DRTriggers at the Service drover-alarms. See docs/plans/triggers.md.
  alarms:
    enabled: false
    # A Secret of type kubernetes.io/tls with a certificate for drover-alarms.NAMESPACE.svc.
    tlsSecret: drover-alarms-tls
  # Receive the webhooks of git hosts at the Service drover-vcs, over plain HTTP: put an Ingress with TLS in front of it.
  # The bridge may then impersonate the accounts in planNamespaces. See docs/terraform/version-control.md.
  vcsWebhooks:
    enabled: false
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 512Mi }
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1
  topologySpreadConstraints: &spread
    - { maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway }
    - { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway }
  nodeSelector: {}
  tolerations: []
  affinity: {}
  podLabels: {}
  podAnnotations: {}
  serviceAccountAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

worker:
  replicas: 2
  # How long running actions may continue after a worker is asked to stop. The pod's grace period is 15 s longer.
  shutdownGraceSeconds: 30
  # Worker settings, such as { max-activities: 400 } for DROVER_MAX_ACTIVITIES. See docs/reference/settings.md.
  settings: {}
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { memory: 1Gi }
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1
  topologySpreadConstraints: *spread
  nodeSelector: {}
  tolerations: []
  affinity: {}
  podLabels: {}
  podAnnotations: {}
  serviceAccountAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# drover-server stores Terraform state (docs/terraform/server.md). Without it, Terraform runs wait with the reason
# NoServer.
server:
  enabled: false
  replicas: 2
  # Secret with the keyring that encrypts the store. Back it up: state cannot be recovered without the keys.
  keysSecret: drover-server-keys
  # Secret with tls.crt, tls.key and ca.crt, for drover-server.NAMESPACE.svc.
  tlsSecret: drover-server-tls
  # The cert-manager issuer ({ kind, name, group }) that populates that Secret, including ca.crt. If empty, you manage
  # the Secret.
  issuer: {}
  # Set exactly one of these.
  store:
    # Secret with the URL of a PostgreSQL database under the key `url`.
    databaseSecret: ''
    # PersistentVolumeClaim for a file-based store. Requires replicas: 1.
    claim: ''
  # URL at which users' CLIs reach the server through your Ingress. Defaults to the URL of its Service.
  url: ''
  # URL at which run tasks reach port 8445 of the Service. If empty, run tasks are not called.
  publicUrl: ''
  # Also accept users' API server tokens, only to read logs and plan text. The console needs this to show them, and so
  # does `drover tf logs` for a user who cannot create ServiceAccount tokens.
  logApiTokens: false
  # Server flags without the leading dashes, such as { store-connections: 20 }.
  settings: {}
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 256Mi }
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1
  topologySpreadConstraints: *spread
  nodeSelector: {}
  tolerations: []
  affinity: {}
  podLabels: {}
  podAnnotations: {}
  serviceAccountAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# The web console (docs/operate/console.md). It has no permissions of its own, and acts with each user's identity.
console:
  enabled: false
  replicas: 2
  # The address that users open, such as https://dr.example.com. Requests for other hosts are rejected, and notifications
  # link to it. For kubectl port-forward, use http://localhost:PORT.
  url: ''
  # Secret with at least 32 random characters under the key `key`, which encrypt the session cookies.
  sessionKeySecret: drover-console-session
  # Let users sign in by pasting a Kubernetes bearer token.
  tokenSignIn: true
  # Sign in with an OIDC issuer that the API server trusts. If the issuer is empty, OIDC is disabled.
  oidc:
    issuer: ''
    # Must be an audience that the API server accepts.
    clientId: ''
    # Secret with the client secret under the key `client-secret`. If empty, the console is a public client.
    clientSecret: ''
    # client_secret_basic or client_secret_post. If empty, the first is used unless the issuer offers only the second.
    clientAuth: ''
    # Most issuers other than Keycloak return a refresh token only with the scope offline_access.
    scopes: [openid, email, profile]
    # Further parameters of the authorization request, such as [prompt=consent].
    parameters: []
    # The token that is sent to the API server: id or access. AKS needs access.
    token: id
    # Secret with the issuer's CA under the key `ca.crt`. If empty, the image's CAs are used.
    caSecret: ''
  # The cluster's name on every page. Defaults to the host of the URL.
  clusterName: ''
  # API groups of task-flow operators whose kinds the console shows, such as [oceanbase.oceanbase.com].
  flowGroups: []
  # URL at which users open the Temporal Web UI. If empty, runs do not link to it.
  temporalUiUrl: ''
  # An Ingress for the host of the URL. The console serves plain HTTP, so the Ingress must terminate TLS.
  ingress:
    enabled: false
    className: ''
    # The chart adds ingress-nginx's proxy-buffer-size and proxy-busy-buffers-size for large tokens, unless either is set here.
    annotations: {}
    # Secret with the certificate. If empty, the ingress controller's default certificate is used.
    tlsSecret: ''
  # Used if networkPolicy.enabled is true.
  networkPolicy:
    # Peers that may connect to the console, such as the ingress controller. If empty, any source is allowed.
    from: []
    # Peers that select the OIDC issuer. If empty, any destination is allowed on the issuer's port.
    issuer: []
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1
  topologySpreadConstraints: *spread
  nodeSelector: {}
  tolerations: []
  affinity: {}
  podLabels: {}
  podAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# The OceanBase operator (docs/operator-kit/oceanbase-install.md). With crds.install, the chart adds the CRDs that the
# cluster lacks, and leaves ob-operator's alone. `helm template` cannot read the cluster, and renders none of them.
oceanbase:
  enabled: false
  # How long a switchover waits for a tenant that blocks it.
  switchSeconds: 81
  # How long an unanswered statement can still take effect.
  statementSeconds: 600
  # Flags of both components without the leading dashes, such as { lease-namespace: ob-system }.
  settings: {}
  # Like bridge.hostNetwork. The two bridges use the same ports, so each of their pods then needs a node of its own.
  bridgeHostNetwork: false
  # Used if networkPolicy.enabled is true.
  networkPolicy:
    # Peers that select the OBServers. If empty, the worker may reach any destination on port 2881.
    servers: []
  bridge:
    replicas: 2
    resources:
      requests: { cpu: 100m, memory: 256Mi }
      limits: { memory: 512Mi }
    podDisruptionBudget:
      enabled: true
      maxUnavailable: 1
    topologySpreadConstraints: *spread
    nodeSelector: {}
    tolerations: []
    affinity: {}
    podLabels: {}
    podAnnotations: {}
    serviceAccountAnnotations: {}
    extraEnv: []
    extraVolumes: []
    extraVolumeMounts: []
  worker:
    replicas: 2
    resources:
      requests: { cpu: 250m, memory: 512Mi }
      limits: { memory: 1Gi }
    podDisruptionBudget:
      enabled: true
      maxUnavailable: 1
    topologySpreadConstraints: *spread
    nodeSelector: {}
    tolerations: []
    affinity: {}
    podLabels: {}
    podAnnotations: {}
    serviceAccountAnnotations: {}
    extraEnv: []
    extraVolumes: []
    extraVolumeMounts: []

monitoring:
  # Enable at most one of these. Both require the Prometheus Operator.
  podMonitor: { enabled: false, interval: 30s, labels: {} }
  serviceMonitor: { enabled: false, interval: 30s, labels: {} }
  # Install the alerts as a PrometheusRule.
  prometheusRule: { enabled: false, labels: {} }
  # Install the dashboards as ConfigMaps, which the Grafana chart's sidecar discovers by label.
  dashboards: { enabled: false, labels: { grafana_dashboard: '1' }, annotations: {} }
  # Attach trace exemplars to histograms. Requires tracing.endpoint, and exemplar storage in Prometheus.
  exemplars: false

# Restrict ingress to probes, scrapes and the API server. Restrict egress to DNS, Temporal, the API server and, for the
# worker, the targets of actions.
networkPolicy:
  enabled: false
  # The cluster's pod and Service CIDRs. They are excluded from the IP ranges that actions may reach; access inside the
  # cluster is granted by namespace instead (see closedNamespaces).
  clusterRanges: []
  # Peers that select the DNS servers, and their ports. If empty: kube-system and 53, or on OpenShift, openshift-dns and
  # also 5353. For NodeLocal DNSCache, add an ipBlock with its address.
  dns: []
  dnsPorts: []
  # NetworkPolicy peers that select Temporal. Ignored if temporal.dev.enabled is true.
  temporal:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: temporal } }
  # Namespaces that actions cannot reach, in addition to Drover's own.
  closedNamespaces: [temporal, kube-system]
  # Peers that select the trace collector. If empty, any destination is allowed on the port of tracing.endpoint.
  collector: []
  # Peers that select the journal's bucket or proxy. If empty, any destination is allowed on its port.
  journal: []
  # Peers that select the API server. If empty, any destination is allowed on apiServerPorts.
  apiServer: []
  apiServerPorts: [443, 6443]
  # Ports that actions may connect to.
  actionPorts: [80, 443, 8080, 8443, 465, 587]
  # Peers that select drover-server's database. If empty, any destination is allowed on databasePort.
  database: []
  databasePort: 5432
