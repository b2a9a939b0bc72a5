---
# Source: drover/templates/console.yaml
# The policy drover-to-server adds the state server.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-console
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: console
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: console
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8081 }]
    - ports: [{ port: 8480 }]
  egress:
    # OpenShift runs DNS in its own namespace, on port 5353.
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      ports:
        - { port: 53, protocol: UDP }
        - { port: 53, protocol: TCP }
    # The API server usually cannot be selected as a pod.
    - ports:
        - port: 6443
      to:
        - ipBlock:
            cidr: 192.0.2.10/32

---
# Source: drover/templates/network-policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: drover }
    # The console must not reach Temporal, so it has a policy of its own.
    matchExpressions: [{ key: app.kubernetes.io/component, operator: NotIn, values: [console] }]
  policyTypes: [Ingress, Egress]
  ingress:
    # Probes come from the node, and Prometheus may scrape from anywhere.
    - ports: [{ port: 8081 }]
  egress:
    # OpenShift runs DNS in its own namespace, on port 5353.
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      ports:
        - { port: 53, protocol: UDP }
        - { port: 53, protocol: TCP }
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: temporal
      ports: [{ port: 7233 }]
    - ports: [{ port: 80 }]
      to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: observability
    # The API server usually cannot be selected as a pod.
    - ports:
        - port: 6443
      to:
        - ipBlock:
            cidr: 192.0.2.10/32
---
# Source: drover/templates/network-policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-bridge
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: bridge
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 9443
---
# Source: drover/templates/network-policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-worker
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: worker
  policyTypes: [Egress]
  egress:
    # Destinations outside the cluster, except cloud metadata endpoints.
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except:
              - 169.254.0.0/16
              - 10.0.0.0/8
        - ipBlock:
            cidr: ::/0
            except:
              - fe80::/10
              - fd00:ec2::254/128
      ports: &ports
        - port: 80
        - port: 443
        - port: 8080
        - port: 8443
        - port: 465
        - port: 587
    # Applications in the cluster.
    - to:
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: NotIn
                values:
                  - drover-system
                  - temporal
                  - kube-system
      ports: *ports

---
# Source: drover/templates/server.yaml
# Jobs in any namespace, agents and users connect to the server, each with a token.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: server
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8444 }]
---
# Source: drover/templates/server.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-to-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: drover }
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: drover
              app.kubernetes.io/component: server
      ports: [{ port: 8444 }]

---
# Source: drover/templates/console.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drover-console
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: console
spec:
  maxUnavailable: 1
  # Unready pods must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: console
---
# Source: drover/templates/server.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
spec:
  maxUnavailable: 1
  # Unready pods must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: server
---
# Source: drover/templates/worker.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drover-worker
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: worker
spec:
  maxUnavailable: 25%
  # Unready pods must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: worker

---
# Source: drover/templates/bridge.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-bridge
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: bridge
---
# Source: drover/templates/console.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-console
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: console
automountServiceAccountToken: false
---
# Source: drover/templates/server.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
---
# Source: drover/templates/worker.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-worker
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: worker
---
# Source: drover/templates/server.yaml
# The CLI discovers the server here.
apiVersion: v1
kind: ConfigMap
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
data:
  url: "https://drover-server.drover-system.svc:8444"
  logApiTokens: "false"
---
# Source: drover/templates/generated/rbac-bridge.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-bridge
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
rules:
  # kinds of bridge, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions, drtriggers, drapplications]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows/status, drplans/status, drplanexecutions/status, drtriggers/status, drapplications/status]
    verbs: [patch]
  # Writes the plans and workflows of DRApplications.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans]
    verbs: [create, patch, delete]
  # Sets labels and annotations on plans and executions, and the finalizer on executions.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans, drplanexecutions]
    verbs: [patch]
  # Creates executions for nested plans, owned by the parent execution.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create]
  # Deletes finished executions according to historyLimit and ttlSecondsAfterFinished.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [delete]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions/finalizers]
    verbs: [update]
  # Checks plans against policies.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [get, list, watch]
  # Stores the reports of runs, and deletes those beyond spec.report.keep.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drreports]
    verbs: [get, list, create, delete]
  # Seals the admission stamp again after a key rotation.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drtriggers]
    verbs: [patch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources:
      - workspaces/status
      - terraformruns/status
      - runtasks/status
      - runtriggers/status
      - notificationtargets/status
    verbs: [patch]
  # Adds and removes the finalizer.
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns]
    verbs: [patch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/finalizers, terraformruns/finalizers]
    verbs: [update]
  # Creates triggered, drift check and reconcile runs, and deletes finished runs beyond historyLimit.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, delete]
  # end of kinds
  # Run snapshots in the plans' namespaces. The bridge deletes those that no execution references.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create]
  # To check whether the previous controller is still running. Not needed with DROVER_PREVIOUS_CONTROLLER="".
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
  # The UID of kube-system identifies the cluster, and a label opens a namespace to drills.
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get]
---
# Source: drover/templates/generated/rbac-bridge.yaml
# Only for continuous backup (--journal-url), to copy prior state. Bind it to the bridge in each plan namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-bridge-journal
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, list]

---
# Source: drover/templates/generated/rbac-worker.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
rules:
  # The UID of kube-system identifies the cluster, and a label opens a namespace to drills.
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get]
  # kinds of worker, by `npm run generate`
  # Rechecks policies before each action.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [list]
  # Reads the endpoint and the key reference for a ping.
  - apiGroups: [iac.drover.dev]
    resources: [runtasks]
    verbs: [get]
  # end of kinds
---
# Source: drover/templates/generated/rbac-worker.yaml
# Bind it only with RoleBindings, so that it applies only to namespaces that hold plans.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker-plans
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
rules:
  # Run snapshots.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get]
  # The state of objects before an action changes them, which a revert restores. It is listed when a run is deleted.
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, list, create, patch]
  # Readiness warns if a quota has no room for those Secrets.
  - apiGroups: ['']
    resources: [resourcequotas]
    verbs: [list]

---
# Source: drover/templates/generated/webhook-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-webhook
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
rules:
  # To update the CA bundle or, with DROVER_WEBHOOK_REGISTER=true, the whole webhook configurations.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations]
    resourceNames: [drover]
    verbs: [get, patch]
  # To check whether a namespace is terminating, in which case its objects are not protected, and whether it has
  # admission disabled, in which case approval responses in it are ignored.
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get, list, watch]
  # To check who may execute, revert, cancel, approve or drill a plan, and who may use a ServiceAccount.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
# Source: drover/templates/server.yaml
# The server only authenticates and authorizes its callers.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-server
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
rules:
  - { apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create] }
  - { apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create] }
---
# Source: drover/templates/generated/rbac-bridge.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-bridge
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-bridge
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# Source: drover/templates/generated/rbac-worker.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-worker
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-worker
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# Source: drover/templates/generated/webhook-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-webhook
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-webhook
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system

---
# Source: drover/templates/server.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-server
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-server }
subjects:
  - { kind: ServiceAccount, name: drover-server, namespace: drover-system }
---
# Source: drover/templates/generated/rbac-bridge.yaml
# The seal keys, which the bridge and the worker use to authenticate payloads that pass through Temporal, and this
# installation's claim on its cluster ID. The first bridge to start creates the keys. The key that signs reports is
# created and published with the first report.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-bridge-seal
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [create]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [drover-seal, drover-report-key]
    verbs: [get]
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [create]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-claim, drover-journal, drover-report-keys]
    verbs: [get, update]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-version]
    verbs: [patch]
  # Bridge replicas discover each other through Leases.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, delete, list, patch]
---
# Source: drover/templates/generated/rbac-worker.yaml
# The seal keys, which the worker uses to reject forged payloads, and this installation's claims on its cluster ID
# and on the journal.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-seal
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [drover-seal]
    verbs: [get]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-claim, drover-journal]
    verbs: [get]
  # Shows a bridge that starts that the site was not off.
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-journal]
    verbs: [update]
---
# Source: drover/templates/generated/webhook-rbac.yaml
# Permissions that the bridge needs to serve the admission webhook, in addition to deploy/rbac/bridge.yaml: it manages
# its certificates and publishes the CA bundle to the API server.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-webhook
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [create]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [drover-webhook-tls]
    verbs: [get, update]
---
# Source: drover/templates/server.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-server-address
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
rules:
  - { apiGroups: [''], resources: [configmaps], resourceNames: [drover-server], verbs: [get] }
---
# Source: drover/templates/generated/rbac-bridge.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-bridge-seal
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-bridge-seal
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# Source: drover/templates/generated/rbac-worker.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-seal
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-worker-seal
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# Source: drover/templates/generated/webhook-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-webhook
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-webhook
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# Source: drover/templates/server.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-server-address
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: drover-server-address }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'system:authenticated' }
---
# Source: drover/templates/console.yaml
apiVersion: v1
kind: Service
metadata:
  name: drover-console
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: console
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: console
  ports:
    - { name: http, port: 80, targetPort: http, appProtocol: http }
---
# Source: drover/templates/monitors.yaml
apiVersion: v1
kind: Service
metadata:
  name: drover-bridge-metrics
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: bridge
    drover.dev/metrics: 'true'
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: bridge
  ports:
    - { name: metrics, port: 8081, targetPort: health }
---
# Source: drover/templates/monitors.yaml
apiVersion: v1
kind: Service
metadata:
  name: drover-worker-metrics
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: worker
    drover.dev/metrics: 'true'
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: worker
  ports:
    - { name: metrics, port: 8081, targetPort: health }
---
# Source: drover/templates/monitors.yaml
apiVersion: v1
kind: Service
metadata:
  name: drover-server-metrics
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
    drover.dev/metrics: 'true'
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: server
  ports:
    - { name: metrics, port: 8081, targetPort: health }
---
# Source: drover/templates/monitors.yaml
apiVersion: v1
kind: Service
metadata:
  name: drover-console-metrics
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: console
    drover.dev/metrics: 'true'
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: console
  ports:
    - { name: metrics, port: 8081, targetPort: health }
---
# Source: drover/templates/server.yaml
apiVersion: v1
kind: Service
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: server
  ports:
    - { name: https, port: 8444, targetPort: https, appProtocol: https }
---
# Source: drover/templates/webhook.yaml
apiVersion: v1
kind: Service
metadata:
  name: drover-webhook
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: bridge
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: bridge
  ports:
    - { name: https, port: 443, targetPort: webhook }

---
# Source: drover/templates/bridge.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-bridge
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: bridge
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: bridge
  template:
    metadata:
      labels:
        helm.sh/chart: drover-0.5.0
        app.kubernetes.io/name: drover
        app.kubernetes.io/instance: drover
        app.kubernetes.io/version: "0.5.0"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/part-of: drover
        app.kubernetes.io/component: bridge
    spec:
      serviceAccountName: drover-bridge
      terminationGracePeriodSeconds: 50
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: bridge
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: bridge
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: bridge
          image: "drover:0.2.0-rc.1"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/crd-bridge.js]
          env:
            - { name: TEMPORAL_ADDRESS, value: "temporal-frontend.temporal:7233" }
            - { name: TEMPORAL_NAMESPACE, value: "default" }
            - { name: TEMPORAL_TLS, value: 'true' }
            - { name: DROVER_IAC_SERVER_URL, value: "https://drover-server.drover-system.svc:8444" }
            - { name: DROVER_IAC_SERVER_TOKEN, value: /etc/drover/server/token }
            - { name: DROVER_IAC_SERVER_CA, value: /etc/drover/server/ca.crt }
            - { name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector.observability" }
            - { name: OTEL_EXPORTER_OTLP_PROTOCOL, value: http/json }
            - { name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio }
            - { name: OTEL_TRACES_SAMPLER_ARG, value: "1" }
            - { name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.namespace.name=drover-system" }
            - { name: DROVER_LOG_LEVEL, value: info }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_WEBHOOK_HOST, value: '::' }
            - { name: DROVER_WEBHOOK_PORT, value: "9443" }
            # The chart owns the webhook configurations, so uninstalling removes them. The bridge injects the CA bundle.
            - { name: DROVER_WEBHOOK_REGISTER, value: 'false' }
            - { name: DROVER_WEBHOOK_CERT, value: /etc/drover/webhook/tls.crt }
            - { name: DROVER_WEBHOOK_KEY, value: /etc/drover/webhook/tls.key }
            - { name: DROVER_WEBHOOK_CA, value: /etc/drover/webhook/ca.crt }
          ports:
            - { name: health, containerPort: 8081 }
            - { name: webhook, containerPort: 9443 }
          # Services send new connections to a terminating pod until every node has seen the change.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          # A start takes minutes on a busy node. The liveness probe begins after it.
          startupProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - mountPath: /etc/drover/server
              name: server
              readOnly: true
            - mountPath: /etc/drover/webhook
              name: webhook
              readOnly: true
      volumes:
        - name: server
          projected:
            sources:
            - serviceAccountToken:
                audience: drover-server
                expirationSeconds: 3600
                path: token
            - secret:
                items:
                - key: ca.crt
                  path: ca.crt
                name: drover-server-tls
        - name: webhook
          secret:
            defaultMode: 288
            secretName: drover-certificate

---
# Source: drover/templates/console.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-console
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: console
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: console
  template:
    metadata:
      labels:
        helm.sh/chart: drover-0.5.0
        app.kubernetes.io/name: drover
        app.kubernetes.io/instance: drover
        app.kubernetes.io/version: "0.5.0"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/part-of: drover
        app.kubernetes.io/component: console
    spec:
      serviceAccountName: drover-console
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 15
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: console
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: console
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: console
          image: "drover:0.2.0-rc.1"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/console.js]
          env:
            - { name: DROVER_CONSOLE_URL, value: "http://localhost:8480" }
            - { name: DROVER_CONSOLE_HOST, value: '::' }
            - { name: DROVER_CONSOLE_PORT, value: '8480' }
            - { name: DROVER_CONSOLE_API_CA, value: /etc/drover/console/api-ca.crt }
            - { name: DROVER_CONSOLE_SESSION_KEY, value: /etc/drover/console/session.key }
            - { name: DROVER_CONSOLE_SIGN_IN, value: "token" }
            - { name: DROVER_CONSOLE_SYSTEM_NAMESPACE, value: "drover-system" }
            - { name: DROVER_CONSOLE_LOG_LEVEL, value: info }
            - { name: DROVER_CONSOLE_HEALTH_HOST, value: '::' }
            - { name: DROVER_CONSOLE_HEALTH_PORT, value: '8081' }
          ports:
            - { name: health, containerPort: 8081 }
            - { name: http, containerPort: 8480 }
          # Services send new connections to a terminating pod until every node has seen the change.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          # A start takes minutes on a busy node. The liveness probe begins after it.
          startupProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - mountPath: /etc/drover/console
              name: console
              readOnly: true
      volumes:
        - name: console
          projected:
            defaultMode: 288
            sources:
            - configMap:
                items:
                - key: ca.crt
                  path: api-ca.crt
                name: kube-root-ca.crt
            - secret:
                items:
                - key: key
                  path: session.key
                name: drover-console-session
---
# Source: drover/templates/server.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: server
  template:
    metadata:
      labels:
        helm.sh/chart: drover-0.5.0
        app.kubernetes.io/name: drover
        app.kubernetes.io/instance: drover
        app.kubernetes.io/version: "0.5.0"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/part-of: drover
        app.kubernetes.io/component: server
    spec:
      serviceAccountName: drover-server
      terminationGracePeriodSeconds: 30
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: server
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: server
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: server
          image: "drover:0.2.0-rc.1"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/drover-server.js]
          env:
            - { name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector.observability" }
            - { name: OTEL_EXPORTER_OTLP_PROTOCOL, value: http/json }
            - { name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio }
            - { name: OTEL_TRACES_SAMPLER_ARG, value: "1" }
            - { name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.namespace.name=drover-system" }
            - { name: DROVER_LOG_LEVEL, value: info }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_STORE_DIR, value: /var/lib/drover/store }
            - { name: DROVER_STORE_KEYS, value: /etc/drover/keys }
            - { name: DROVER_HOST, value: '::' }
            - { name: DROVER_TLS_CERT, value: /etc/drover/tls/tls.crt }
            - { name: DROVER_TLS_KEY, value: /etc/drover/tls/tls.key }
            - { name: DROVER_BRIDGE_ACCOUNT, value: drover-system/drover-bridge }
            - { name: DROVER_WORKER_ACCOUNT, value: drover-system/drover-worker }
          ports:
            - { name: health, containerPort: 8081 }
            - { name: https, containerPort: 8444 }
          # A start takes minutes on a busy node. The liveness probe begins after it.
          startupProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - mountPath: /etc/drover/keys
              name: keys
              readOnly: true
            - mountPath: /etc/drover/tls
              name: tls
              readOnly: true
            - mountPath: /var/lib/drover
              name: store
      volumes:
        - name: keys
          secret:
            defaultMode: 288
            secretName: drover-server-keys
        - name: tls
          secret:
            defaultMode: 288
            secretName: drover-server-tls
        - name: store
          persistentVolumeClaim:
            claimName: states
---
# Source: drover/templates/worker.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-worker
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: worker
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: worker
  template:
    metadata:
      labels:
        helm.sh/chart: drover-0.5.0
        app.kubernetes.io/name: drover
        app.kubernetes.io/instance: drover
        app.kubernetes.io/version: "0.5.0"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/part-of: drover
        app.kubernetes.io/component: worker
    spec:
      serviceAccountName: drover-worker
      terminationGracePeriodSeconds: 45
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: worker
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: worker
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: worker
          image: "drover:0.2.0-rc.1"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/worker.js]
          env:
            - { name: TEMPORAL_ADDRESS, value: "temporal-frontend.temporal:7233" }
            - { name: TEMPORAL_NAMESPACE, value: "default" }
            - { name: TEMPORAL_TLS, value: 'true' }
            - { name: DROVER_IAC_SERVER_URL, value: "https://drover-server.drover-system.svc:8444" }
            - { name: DROVER_IAC_SERVER_TOKEN, value: /etc/drover/server/token }
            - { name: DROVER_IAC_SERVER_CA, value: /etc/drover/server/ca.crt }
            - { name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector.observability" }
            - { name: OTEL_EXPORTER_OTLP_PROTOCOL, value: http/json }
            - { name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio }
            - { name: OTEL_TRACES_SAMPLER_ARG, value: "1" }
            - { name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.namespace.name=drover-system" }
            - { name: DROVER_LOG_LEVEL, value: info }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_CONSOLE_URL, value: "http://localhost:8480" }
            - { name: DROVER_SHUTDOWN_GRACE_SECONDS, value: "30" }
            - { name: DROVER_EGRESS_NEVER, value: "drover-console.drover-system:80,drover-webhook.drover-system:443" }
          ports:
            - { name: health, containerPort: 8081 }
          # A start takes minutes on a busy node. The liveness probe begins after it.
          startupProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - mountPath: /etc/drover/server
              name: server
              readOnly: true
            - mountPath: /tmp
              name: tmp
      volumes:
        - name: server
          projected:
            sources:
            - serviceAccountToken:
                audience: drover-server
                expirationSeconds: 3600
                path: token
            - secret:
                items:
                - key: ca.crt
                  path: ca.crt
                name: drover-server-tls
        - emptyDir: {}
          name: tmp
---
# Source: drover/templates/generated/webhook-configurations.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: drover
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
webhooks:
  - timeoutSeconds: 3
    name: stamp.dr.bkbcs.tencent.com
    failurePolicy: Fail
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /stamp
    rules:
      - apiGroups:
          - dr.bkbcs.tencent.com
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - drplanexecutions
        scope: Namespaced
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
      - name: not-being-deleted
        expression: "!has(object.metadata.deletionTimestamp)"
      - name: new-answered-or-forged
        expression: 'request.operation != "UPDATE" || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requested-by"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requested-by"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/authorized-as" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/authorized-as"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/authorized-as" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/authorized-as"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/cancel-requested-by"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/cancel-requested-by"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-stamp" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/cancel-stamp"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-stamp" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/cancel-stamp"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/nested-in" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/nested-in"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/nested-in" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/nested-in"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/key" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/key"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/key" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/key"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/execution-uid" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/execution-uid"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/execution-uid" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/execution-uid"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/approvals" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/approvals"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/approvals" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/approvals"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/approve" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/approve"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/approve" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/approve"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/reject" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/reject"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/reject" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/reject"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requests" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requests"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requests" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requests"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/pause" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/pause"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/pause" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/pause"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/resume" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/resume"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/resume" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/resume"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/retry" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/retry"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/retry" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/retry"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/skip" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/skip"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/skip" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/skip"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/abort" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/abort"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/abort" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/abort"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/clean-up" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/clean-up"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/clean-up" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/clean-up"] : "")'
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
    reinvocationPolicy: Never
  - timeoutSeconds: 3
    name: stamp-cancel.dr.bkbcs.tencent.com
    failurePolicy: Ignore
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /stamp
    rules:
      - apiGroups:
          - dr.bkbcs.tencent.com
        apiVersions:
          - v1alpha1
        operations:
          - UPDATE
        resources:
          - drplanexecutions
        scope: Namespaced
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
      - name: not-being-deleted
        expression: "!has(object.metadata.deletionTimestamp)"
      - name: cancel-changes
        expression: '((has(object.metadata.annotations) && "dr.bkbcs.tencent.com/cancel" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/cancel"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/cancel" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/cancel"] : "")) && !((has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requested-by"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requested-by"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/authorized-as" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/authorized-as"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/authorized-as" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/authorized-as"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/cancel-requested-by"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/cancel-requested-by"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-stamp" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/cancel-stamp"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-stamp" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/cancel-stamp"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/nested-in" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/nested-in"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/nested-in" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/nested-in"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/key" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/key"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/key" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/key"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/execution-uid" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/execution-uid"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/execution-uid" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/execution-uid"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/approvals" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/approvals"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/approvals" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/approvals"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/approve" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/approve"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/approve" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/approve"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/reject" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/reject"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/reject" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/reject"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requests" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requests"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requests" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requests"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/pause" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/pause"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/pause" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/pause"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/resume" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/resume"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/resume" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/resume"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/retry" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/retry"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/retry" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/retry"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/skip" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/skip"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/skip" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/skip"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/abort" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/abort"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/abort" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/abort"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/clean-up" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/clean-up"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/clean-up" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/clean-up"] : ""))'
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
    reinvocationPolicy: Never
  - timeoutSeconds: 3
    name: stamp.drtriggers.dr.bkbcs.tencent.com
    failurePolicy: Fail
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /stamp
    rules:
      - apiGroups:
          - dr.bkbcs.tencent.com
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - drtriggers
        scope: Namespaced
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
      - name: not-being-deleted
        expression: "!has(object.metadata.deletionTimestamp)"
      - name: new-answered-or-forged
        expression: 'request.operation != "UPDATE" || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") || !has(object.spec) || object.spec != oldObject.spec'
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
    reinvocationPolicy: Never
  - name: keep.drplans.dr.bkbcs.tencent.com
    failurePolicy: Fail
    timeoutSeconds: 3
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /stamp
    rules:
      - apiGroups:
          - dr.bkbcs.tencent.com
        apiVersions:
          - v1alpha1
        operations:
          - UPDATE
        resources:
          - drplans
        scope: Namespaced
    matchConditions:
      - name: annotation-is-dropped
        expression: has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/written-for" in oldObject.metadata.annotations && !(has(object.metadata.annotations) && "dr.bkbcs.tencent.com/written-for" in object.metadata.annotations)
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
    reinvocationPolicy: Never
  - timeoutSeconds: 3
    name: stamp.iac.drover.dev
    failurePolicy: Fail
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /stamp
    rules:
      - apiGroups:
          - iac.drover.dev
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - workspaces
        scope: Namespaced
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
      - name: new-answered-or-forged
        expression: 'request.operation != "UPDATE" || (has(object.metadata.annotations) && "iac.drover.dev/requests" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/requests"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/requests" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/requests"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/resolve" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/resolve"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/resolve" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/resolve"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/release-variables" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/release-variables"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/release-variables" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/release-variables"] : "")'
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
    reinvocationPolicy: Never
  - timeoutSeconds: 3
    name: stamp.terraformruns.iac.drover.dev
    failurePolicy: Fail
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /stamp
    rules:
      - apiGroups:
          - iac.drover.dev
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - terraformruns
        scope: Namespaced
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
      - name: new-answered-or-forged
        expression: 'request.operation != "UPDATE" || (has(object.metadata.annotations) && "iac.drover.dev/requests" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/requests"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/requests" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/requests"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/requested-by"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/requested-by"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/requester" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/requester"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/requester" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/requester"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/admission" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/admission"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/admission" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/admission"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/origin" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/origin"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/origin" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/origin"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/approve" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/approve"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/approve" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/approve"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/reject" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/reject"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/reject" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/reject"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/override" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/override"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/override" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/override"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/trigger" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/trigger"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/trigger" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/trigger"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/cancel" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/cancel"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/cancel" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/cancel"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/kill" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/kill"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/kill" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/kill"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/release" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/release"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/release" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/release"] : "")'
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
    reinvocationPolicy: Never
  - timeoutSeconds: 3
    name: stamp.runtriggers.iac.drover.dev
    failurePolicy: Fail
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /stamp
    rules:
      - apiGroups:
          - iac.drover.dev
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - runtriggers
        scope: Namespaced
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
      - name: not-being-deleted
        expression: "!has(object.metadata.deletionTimestamp)"
      - name: new-answered-or-forged
        expression: 'request.operation != "UPDATE" || (has(object.metadata.annotations) && "iac.drover.dev/requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/requested-by"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/requested-by"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/requester" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/requester"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/requester" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/requester"] : "")'
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
    reinvocationPolicy: Never

---
# Source: drover/templates/generated/webhook-configurations.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: drover
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
webhooks:
  - name: validate.dr.bkbcs.tencent.com
    failurePolicy: Fail
    timeoutSeconds: 5
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /validate
    rules:
      - apiGroups:
          - dr.bkbcs.tencent.com
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - drworkflows
          - drplans
          - drplanexecutions
          - drtriggers
          - drapplications
        scope: Namespaced
      - apiGroups:
          - dr.bkbcs.tencent.com
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - drpolicies
        scope: Cluster
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
      - name: not-being-deleted
        expression: "!has(object.metadata.deletionTimestamp)"
      - name: spec-is-new
        expression: request.operation != "UPDATE" || object.metadata.generation != oldObject.metadata.generation
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
  - name: protect.dr.bkbcs.tencent.com
    failurePolicy: Ignore
    timeoutSeconds: 3
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /validate
    rules:
      - apiGroups:
          - dr.bkbcs.tencent.com
        apiVersions:
          - v1alpha1
        operations:
          - DELETE
        resources:
          - drworkflows
          - drplans
          - drplanexecutions
          - drtriggers
          - drapplications
        scope: Namespaced
      - apiGroups:
          - dr.bkbcs.tencent.com
        apiVersions:
          - v1alpha1
        operations:
          - DELETE
        resources:
          - drpolicies
        scope: Cluster
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: NoneOnDryRun
    admissionReviewVersions:
      - v1
  - name: validate.iac.drover.dev
    failurePolicy: Fail
    timeoutSeconds: 5
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /validate
    rules:
      - apiGroups:
          - iac.drover.dev
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - workspaces
          - terraformruns
          - runtasks
          - runtriggers
          - notificationtargets
        scope: Namespaced
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
      - name: spec-is-new
        expression: request.operation != "UPDATE" || object.metadata.generation != oldObject.metadata.generation
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
  - name: protect.iac.drover.dev
    failurePolicy: Ignore
    timeoutSeconds: 3
    clientConfig:
      service:
        namespace: drover-system
        name: drover-webhook
        port: 443
        path: /validate
    rules:
      - apiGroups:
          - iac.drover.dev
        apiVersions:
          - v1alpha1
        operations:
          - DELETE
        resources:
          - workspaces
          - terraformruns
          - runtasks
          - runtriggers
          - notificationtargets
        scope: Namespaced
    matchConditions:
      - name: not-the-bridge
        expression: request.userInfo.username != "system:serviceaccount:drover-system:drover-bridge"
    namespaceSelector:
      matchExpressions:
        - key: dr.bkbcs.tencent.com/admission
          operator: NotIn
          values:
            - disabled
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
---
# Source: drover/templates/monitors.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: drover
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
spec:
  selector:
    matchLabels: { drover.dev/metrics: 'true' }
  endpoints:
    - { port: metrics, path: /metrics, interval: 1m }
