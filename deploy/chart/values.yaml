# Values of Drover's chart. values.schema.json refuses what is not listed here; README.md explains the decisions behind them.

image:
  repository: drover
  # Empty: the release of this chart.
  tag: ''
  # sha256:…; wins over the tag.
  digest: ''
  pullPolicy: IfNotPresent
# Secrets with credentials of the registry, in the namespace of the installation: [{ name: registry }].
imagePullSecrets: []

# Labels of every object that the chart makes.
commonLabels: {}

crds:
  # The definitions of the kinds, brought up to date by every `helm upgrade`. They stay when the release is uninstalled, and
  # with them all plans. false: somebody else applies deploy/crds, before each upgrade.
  install: true

rbac:
  # false: somebody else grants what deploy/rbac and deploy/webhook/rbac.yaml list.
  create: true
  # ClusterRoles for people: drover-view and drover-edit, which are added to view, edit and admin; drover-operator and
  # drover-driller, which are bound by namespace.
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
  # HOST:PORT of Temporal's Web UI: no action reaches it. Empty: ports 8233 and 8080 of Temporal's host.
  ui: temporal-web.temporal:8080
  apiKey:
    # Secret with the key, in the namespace of the installation. Needs tls.enabled.
    secret: ''
    key: api-key
  tls:
    enabled: false
    # Name in the server's certificate, where it is not the host of the address.
    serverName: ''
    # Secret with the authorities that the server's certificate is checked with. Empty: those of the image.
    caSecret: ''
    caKey: ca.crt
    # Secret with tls.crt and tls.key, by which Drover says who it is (mTLS).
    clientSecret: ''

encryption:
  # Secret with the ring of keys that payloads in Temporal are encrypted with (docs/operate/encryption.md). Empty: in the clear.
  secret: ''

# Moment, RFC 3339, at most 24 hours ahead, until which runs go on that a release without seals has begun.
acceptUnsealedUntil: ''

logLevel: info

# Traces of runs, sent to a collector by OTLP over HTTP (docs/operate/observability.md#traces).
tracing:
  # URL of the collector, such as http://collector.observability:4318. Empty: there are no traces.
  endpoint: ''
  # http/protobuf or http/json.
  protocol: http/protobuf
  # Secret with what the collector asks for, under the key `headers`: name=value pairs with commas between them.
  headersSecret: ''
  # Share of runs that are traced, from 0 to 1. A run that is begun within a trace of somebody else's goes with that one.
  ratio: 1

profiles:
  # Lets those who may take profiles of bridge and worker, at port 6060 of the loopback interface of each pod
  # (docs/operate/observability.md#profiles).
  enabled: false

# Which hosts actions may reach over HTTP and mail: names, *.domain, addresses or CIDRs.
egress:
  # Empty: everything but loopback, link-local, cloud metadata, the cluster's API, Temporal and Drover itself.
  allow: []
  deny: []
  # HOST:PORT of what only Drover may reach and cannot know by itself: an Ingress of Temporal's Web UI, a codec endpoint.
  never: []

# Admission: what is wrong is refused at once, and who asks is checked. Without it, both are seen in status only.
webhook:
  enabled: true
  certificates:
    # bridge: the bridge makes and renews them. cert-manager: a Certificate. secret: somebody else keeps them.
    from: bridge
    # Life of the certificates that the bridge or cert-manager makes.
    life: 2160h
    # from: secret. Holds tls.crt, tls.key and ca.crt.
    secret: ''
    # from: cert-manager. { kind, name, group }; empty: an authority of this installation's own.
    issuer: {}

# For each namespace with plans: what the worker needs there, and who may run plans. The service accounts themselves, and
# what they may do, are the team's. The namespaces have to be there.
#
#   - name: shop
#     serviceAccounts: [shop-dr]        # that plans may act as
#     parameterValues: true             # parameters with valueFrom: the bridge reads them as these accounts
#     operators:                        # may run plans as these accounts
#       - { kind: Group, name: shop-on-duty }
planNamespaces: []

clusternet:
  # Lets the worker call Clusternet's proxy, to see in member clusters what waitReady waits for.
  enabled: false

# Of the pods of all programs. Drover is needed when nodes are short: give it a class that is not evicted first.
priorityClassName: ''

bridge:
  replicas: 2
  # Flags of the bridge without the dashes, such as { plan-wait: 1m }: docs/reference/settings.md lists them.
  settings: {}
  # Lets people with the verb `decode` see in Temporal's Web UI what is encrypted.
  codec:
    enabled: false
    # Origins of the Web UI, such as https://temporal.example.com.
    origins: []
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
  # How long actions that run may go on when a worker is told to stop; its pod is given 15 s more.
  shutdownGraceSeconds: 30
  # Variables of the worker as { max-activities: 400 } for DROVER_MAX_ACTIVITIES: docs/reference/settings.md lists them.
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

# drover-server, which keeps the states of Terraform runs (docs/terraform/server.md). Without it such runs wait, and say NoServer.
server:
  enabled: false
  replicas: 2
  # Secret with the ring of keys of the store. Keep a copy: lost keys are lost state.
  keysSecret: drover-server-keys
  # Secret with tls.crt, tls.key and ca.crt, for drover-server.NAMESPACE.svc.
  tlsSecret: drover-server-tls
  # { kind, name, group } of an issuer of cert-manager that fills that Secret, ca.crt included. Empty: you keep it.
  issuer: {}
  # One of the two.
  store:
    # Secret with the URL of a PostgreSQL database under the key `url`.
    databaseSecret: ''
    # PersistentVolumeClaim for a store in files. Needs replicas: 1.
    claim: ''
  # Where people's command lines reach it, through an Ingress of yours. Empty: its Service.
  url: ''
  # Where run tasks reach port 8445 of its Service. Empty: no task is called.
  publicUrl: ''
  # Flags of the server without the dashes, such as { store-connections: 20 }.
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

monitoring:
  # One of the two, for the Prometheus operator.
  podMonitor: { enabled: false, interval: 30s, labels: {} }
  serviceMonitor: { enabled: false, interval: 30s, labels: {} }
  # The alerts, as Prometheus' operator reads them.
  prometheusRule: { enabled: false, labels: {} }
  # The dashboards, as ConfigMaps that the sidecar of Grafana's chart looks for by its label.
  dashboards: { enabled: false, labels: { grafana_dashboard: '1' }, annotations: {} }
  # Histograms name traces. Needs tracing.endpoint, and Prometheus to keep exemplars.
  exemplars: false

# Nothing reaches Drover but probes, scrapes and the API server; Drover reaches DNS, Temporal, the API server, and the worker
# what actions reach.
networkPolicy:
  enabled: false
  # Ranges of the cluster's pods and Services. Actions do not get into them by address; into namespaces they do, see below.
  clusterRanges: []
  # Where Temporal is. Not used with temporal.dev.enabled.
  temporal:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: temporal } }
  # Namespaces that no action reaches, beside Drover's own.
  closedNamespaces: [temporal, kube-system]
  # Where the collector of traces is; empty: anywhere, at the port of tracing.endpoint.
  collector: []
  # Where the API server is; empty: anywhere, at these ports.
  apiServer: []
  apiServerPorts: [443, 6443]
  # Ports that actions reach.
  actionPorts: [80, 443, 8080, 8443, 465, 587]
  # Where the database of drover-server is; empty: anywhere, at this port.
  database: []
  databasePort: 5432
