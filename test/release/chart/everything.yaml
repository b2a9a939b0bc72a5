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
    team: resilience
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: console
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8081 }]
    - ports: [{ port: 8480 }]
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: ingress
  egress:
    # OpenShift runs DNS in its own namespace, on port 5353.
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      ports:
        - { port: 53, protocol: UDP }
        - { port: 53, protocol: TCP }
    # The API server usually cannot be selected as a pod.
    - ports:
        - port: 443
        - port: 6443
    - ports: [{ port: 8443 }]
      to:
        - ipBlock:
            cidr: 192.0.2.20/32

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
    team: resilience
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
    - ports: [{ port: 4318 }]
    # The API server usually cannot be selected as a pod.
    - ports:
        - port: 443
        - port: 6443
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
    team: resilience
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: bridge
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 9443
        - port: 8082
        - port: 8083
        - port: 8084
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
    team: resilience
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
              - 10.244.0.0/16
              - 10.96.0.0/12
        - ipBlock:
            cidr: ::/0
            except:
              - fe80::/10
              - fd00:ec2::254/128
              - "fd00:10::/32"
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
# Source: drover/templates/oceanbase.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-oceanbase-bridge
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: oceanbase-bridge
    team: resilience
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: oceanbase-bridge
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 9443 }]
---
# Source: drover/templates/oceanbase.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-oceanbase-worker
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: oceanbase-worker
    team: resilience
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: oceanbase-worker
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 2881 }]
      to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: databases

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
    team: resilience
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: server
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8444 }, { port: 8445 }]
  egress:
    - ports: [{ port: 5432 }]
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
    team: resilience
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
# Source: drover/templates/bridge.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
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
    team: resilience
spec:
  minAvailable: 2
  # Unready pods must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: bridge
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
    team: resilience
spec:
  maxUnavailable: 1
  # Unready pods must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: console
---
# Source: drover/templates/oceanbase.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drover-oceanbase-bridge
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: oceanbase-bridge
    team: resilience
spec:
  maxUnavailable: 1
  # Unready pods must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: oceanbase-bridge
---
# Source: drover/templates/oceanbase.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drover-oceanbase-worker
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: oceanbase-worker
    team: resilience
spec:
  maxUnavailable: 1
  # Unready pods must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: oceanbase-worker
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
    team: resilience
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
    team: resilience
spec:
  maxUnavailable: 1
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
    team: resilience
  annotations:
    example.com/role: bridge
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
    team: resilience
automountServiceAccountToken: false
---
# Source: drover/templates/oceanbase.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: oceanbase-operator-bridge
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: oceanbase-bridge
    team: resilience
---
# Source: drover/templates/oceanbase.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: oceanbase-operator-worker
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: oceanbase-worker
    team: resilience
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
    team: resilience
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
    team: resilience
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
    team: resilience
data:
  url: "https://drover.example.com"
  logApiTokens: "true"
---
# Source: drover/templates/generated/operators-oceanbase-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: oceanbase-operator-bridge
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups:
      - ""
    resources:
      - namespaces
    resourceNames:
      - kube-system
    verbs:
      - get
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - operator.oceanbase.com
    verbs:
      - get
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters
      - obzones
      - observers
      - obparameters
      - obtenants
      - obtenantoperations
      - obtenantbackuppolicies
      - obtenantbackups
      - obtenantrestores
      - obresourcerescues
      - obclusteroperations
      - obtenantvariables
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - batch
    resources:
      - jobs
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters
      - obzones
      - observers
      - obparameters
      - obtenants
      - obtenantoperations
      - obtenantbackuppolicies
      - obtenantbackups
      - obtenantrestores
      - obresourcerescues
    verbs:
      - patch
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters/status
      - obzones/status
      - observers/status
      - obparameters/status
      - obtenants/status
      - obtenantoperations/status
      - obtenantbackuppolicies/status
      - obtenantbackups/status
      - obtenantrestores/status
      - obresourcerescues/status
    verbs:
      - patch
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters
      - obzones
      - observers
      - obparameters
      - obtenants
      - obtenantoperations
      - obtenantbackuppolicies
      - obtenantbackups
      - obtenantrestores
    verbs:
      - delete
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
  - apiGroups:
      - authorization.k8s.io
    resources:
      - subjectaccessreviews
    verbs:
      - create
  - apiGroups:
      - admissionregistration.k8s.io
    resources:
      - mutatingwebhookconfigurations
      - validatingwebhookconfigurations
    resourceNames:
      - oceanbase-operator
    verbs:
      - get
      - create
      - patch
---
# Source: drover/templates/generated/operators-oceanbase-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: oceanbase-operator-worker
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups:
      - ""
    resources:
      - namespaces
    resourceNames:
      - kube-system
    verbs:
      - get
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - operator.oceanbase.com
    verbs:
      - get
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters
      - obzones
      - observers
      - obparameters
      - obtenants
      - obtenantoperations
      - obtenantbackuppolicies
      - obtenantbackups
      - obtenantrestores
    verbs:
      - get
      - list
  - apiGroups:
      - ""
    resources:
      - pods
      - secrets
    verbs:
      - get
      - list
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obzones
      - obparameters
      - observers
      - obtenantrestores
      - obtenantbackups
      - obtenants
    verbs:
      - get
      - list
      - create
      - patch
      - delete
  - apiGroups:
      - batch
    resources:
      - jobs
    verbs:
      - get
      - list
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - pods
      - secrets
      - services
      - persistentvolumeclaims
    verbs:
      - get
      - list
      - create
      - patch
      - delete
  - apiGroups:
      - policy
    resources:
      - poddisruptionbudgets
    verbs:
      - get
      - list
      - create
      - patch
      - delete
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
    team: resilience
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
# Only for the codec endpoint (--codec-port), to authenticate callers and check that they may decode.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-codec
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
# Source: drover/templates/generated/rbac-bridge.yaml
# Only for the alarm endpoint (--alarm-port), to authenticate senders and check that they may fire a trigger.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-alarms
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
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
    team: resilience
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, list]

---
# Source: drover/templates/generated/rbac-profiles.yaml
# Needed only if profiling is enabled (DROVER_PROFILE_PORT, docs/operate/observability.md#profiles). Lets the bridge and
# the worker authenticate and authorize callers through the API server.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-profiles
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
# Source: drover/templates/generated/rbac-profiles.yaml
# For users who investigate CPU or memory usage. Bind it with a ClusterRoleBinding. Heap snapshots are deliberately
# excluded: they contain all process memory, including the seal keys and the Secrets that plans use.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-profiler
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - nonResourceURLs: [/drover/profiles, /drover/profiles/cpu, /drover/profiles/heap]
    verbs: [get]

---
# Source: drover/templates/generated/rbac-users.yaml
# ClusterRoles for users. The first two are aggregated into the built-in view, edit and admin ClusterRoles, so users
# with those roles in a namespace get these permissions too. docs/plans/permissions.md explains the custom verbs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-view
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  # kinds of view, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions, drreports, drtriggers, drapplications]
    verbs: [get, list, watch]
  # Useful only with cluster-wide view access. Only administrators may write policies.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  # end of kinds
---
# Source: drover/templates/generated/rbac-users.yaml
# Everything except status, which only the bridge writes. Users with the edit role can already impersonate the
# ServiceAccounts in their namespace, so they also get the verb "use" on them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-edit
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
rules:
  # kinds of edit, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions, drtriggers, drapplications]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [execute, revert, cancel, approve, drill, steer, override]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, apply, destroy, approve, override, cancel, interrupt, kill, lock, unlock, trigger]
  # State contains secrets, like the Secrets in the namespace.
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/state]
    verbs: [get, update]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/outputs]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/inventory]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # The host pools that runs may use, by name. This resource exists only for RBAC and has no objects.
  - apiGroups: [iac.drover.dev]
    resources: [agentpools]
    verbs: [use]
---
# Source: drover/templates/generated/rbac-users.yaml
# For on-call users, who can run plans but not edit them. Bind it with a RoleBinding. They also need the verb "use" on
# each ServiceAccount that the plans act as; see plan-namespace.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-operator
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # kinds of operator, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions, drreports, drtriggers, drapplications]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [execute, revert, cancel, approve, drill, steer, override]
  # patch: sets the annotations that cancel or steer a run, or answer an approval.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, apply, destroy, approve, override, cancel, interrupt, kill, lock, unlock, trigger]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/outputs]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/inventory]
    verbs: [get]
  # patch: sets the annotations that carry manual requests for a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # For "drover logs" and the console's Events tab.
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [list, watch]
---
# Source: drover/templates/generated/rbac-users.yaml
# For users who only run drills and clean up after them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-driller
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # kinds of driller, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions, drreports, drtriggers, drapplications]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [drill, cancel]
  # patch: sets the annotations that cancel or steer a run, or answer an approval.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create, patch]
  # end of kinds
  # For "drover logs" and the console's Events tab.
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [list, watch]
---
# Source: drover/templates/generated/rbac-users.yaml
# For users who plan workspaces but do not apply them. They also need the verb "use" on the ServiceAccounts.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-planner
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # kinds of planner, by `npm run generate`
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, cancel]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/outputs]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/inventory]
    verbs: [get]
  # patch: sets the annotations that carry manual requests for a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # For "drover logs" and the console's Events tab.
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [list, watch]
---
# Source: drover/templates/generated/rbac-users.yaml
# For reviewers, who approve, reject and override other users' runs but cannot start runs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-approver
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # kinds of approver, by `npm run generate`
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [approve, override]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/outputs]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/inventory]
    verbs: [get]
  # patch: sets the annotations that approve or reject a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # For "drover logs" and the console's Events tab.
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [list, watch]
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
    team: resilience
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
# For calling Clusternet's proxy, so that waitReady can check readiness in member clusters. Omit these two rules if
# Clusternet is not installed; see docs/plans/clusternet.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker-clusternet
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups: ['']
    resources: [users]
    resourceNames: [clusternet]
    verbs: [impersonate]
  - apiGroups: [authentication.k8s.io]
    resources: [userextras/clusternet-token]
    verbs: [impersonate]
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
    team: resilience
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
    team: resilience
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
    team: resilience
rules:
  - { apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create] }
  - { apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create] }
---
# Source: drover/templates/bridge.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-codec
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-codec
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# Source: drover/templates/bridge.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-alarms
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-alarms
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system

---
# Source: drover/templates/generated/operators-oceanbase-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: oceanbase-operator-bridge
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: oceanbase-operator-bridge
subjects:
  - kind: ServiceAccount
    name: oceanbase-operator-bridge
    namespace: drover-system
---
# Source: drover/templates/generated/operators-oceanbase-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: oceanbase-operator-worker
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: oceanbase-operator-worker
subjects:
  - kind: ServiceAccount
    name: oceanbase-operator-worker
    namespace: drover-system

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
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-bridge
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# Source: drover/templates/generated/rbac-profiles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-profiles
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-profiles
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
  - kind: ServiceAccount
    name: drover-worker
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
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-worker
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# Source: drover/templates/generated/rbac-worker.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-worker-clusternet
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-worker-clusternet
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
    team: resilience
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
    team: resilience
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-server }
subjects:
  - { kind: ServiceAccount, name: drover-server, namespace: drover-system }
---
# Source: drover/templates/generated/operators-oceanbase-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: oceanbase-operator-bridge
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
  namespace: drover-system
rules:
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - create
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - oceanbase-operator-tls
    verbs:
      - get
      - update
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
    team: resilience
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
# Source: drover/templates/generated/rbac-users.yaml
# What the CLI must know about the installation: the public keys of reports, the address of drover-server, and the
# version. None of it is secret. A RoleBinding in a team's namespace cannot grant it, so every user may read it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-public-info
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-journal, drover-report-keys, drover-server, drover-version]
    verbs: [get]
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
    team: resilience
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
    team: resilience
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
# Source: drover/templates/plan-namespaces.yaml
# The worker may impersonate only these ServiceAccounts.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-impersonate
  namespace: shop
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups: ['']
    resources: [serviceaccounts]
    resourceNames:
      - shop-dr
      - shop-db
    verbs: [impersonate]
---
# Source: drover/templates/plan-namespaces.yaml
# The worker requests tokens for these ServiceAccounts, and exchanges them for cloud credentials.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-tokens
  namespace: shop
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups: ['']
    resources: [serviceaccounts/token]
    resourceNames:
      - shop-dr
      - shop-db
    verbs: [create]
---
# Source: drover/templates/plan-namespaces.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-account-users
  namespace: shop
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups: ['']
    resources: [serviceaccounts]
    resourceNames:
      - shop-dr
      - shop-db
    verbs: [use]
---
# Source: drover/templates/plan-namespaces.yaml
# The worker may impersonate only these ServiceAccounts.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-impersonate
  namespace: bank
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - apiGroups: ['']
    resources: [serviceaccounts]
    resourceNames:
      - bank-dr
    verbs: [impersonate]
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
    team: resilience
rules:
  - { apiGroups: [''], resources: [configmaps], resourceNames: [drover-server], verbs: [get] }
---
# Source: drover/templates/generated/operators-oceanbase-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: oceanbase-operator-bridge
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: oceanbase-operator-bridge
subjects:
  - kind: ServiceAccount
    name: oceanbase-operator-bridge
    namespace: drover-system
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
    team: resilience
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
# Source: drover/templates/generated/rbac-users.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-public-info
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-public-info
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:authenticated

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
    team: resilience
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
    team: resilience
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
# Source: drover/templates/plan-namespaces.yaml
# The worker reads run snapshots here, and stores the state of objects before actions change them.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-plans
  namespace: shop
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-worker-plans
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# Source: drover/templates/plan-namespaces.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-impersonate
  namespace: shop
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-worker-impersonate
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
  # The bridge reads valueFrom parameters, objectives.lastSyncFrom and the secrets of git webhooks.
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# Source: drover/templates/plan-namespaces.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-tokens
  namespace: shop
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-worker-tokens
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# Source: drover/templates/plan-namespaces.yaml
# The subjects that may run plans in this namespace as these ServiceAccounts.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-operators
  namespace: shop
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-operator
subjects:
  
  - kind: Group
    name: shop-on-duty
    apiGroup: rbac.authorization.k8s.io
  - kind: ServiceAccount
    name: pipeline
    namespace: ci
---
# Source: drover/templates/plan-namespaces.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-account-users
  namespace: shop
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-account-users
subjects:
  
  - kind: Group
    name: shop-on-duty
    apiGroup: rbac.authorization.k8s.io
  - kind: ServiceAccount
    name: pipeline
    namespace: ci
---
# Source: drover/templates/plan-namespaces.yaml
# The worker reads run snapshots here, and stores the state of objects before actions change them.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-plans
  namespace: bank
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-worker-plans
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# Source: drover/templates/plan-namespaces.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-impersonate
  namespace: bank
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-worker-impersonate
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
  # The bridge reads valueFrom parameters, objectives.lastSyncFrom and the secrets of git webhooks.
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
    team: resilience
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: drover-server-address }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'system:authenticated' }
---
# Source: drover/templates/bridge.yaml
# Exposes the codec endpoint to users' browsers. Terminate TLS in front of it with an Ingress or a Gateway.
apiVersion: v1
kind: Service
metadata:
  name: drover-codec
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: bridge
    team: resilience
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: bridge
  ports:
    - { name: http, port: 80, targetPort: codec }
---
# Source: drover/templates/bridge.yaml
# Receives Alertmanager's webhook for DRTriggers.
apiVersion: v1
kind: Service
metadata:
  name: drover-alarms
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: bridge
    team: resilience
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: bridge
  ports:
    - { name: https, port: 443, targetPort: alarms }
---
# Source: drover/templates/bridge.yaml
# Receives the webhooks of git hosts for Workspaces.
apiVersion: v1
kind: Service
metadata:
  name: drover-vcs
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: bridge
    team: resilience
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: bridge
  ports:
    - { name: http, port: 80, targetPort: vcs }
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
    team: resilience
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: console
  ports:
    - { name: http, port: 80, targetPort: http, appProtocol: http }
---
# Source: drover/templates/oceanbase.yaml
apiVersion: v1
kind: Service
metadata:
  name: oceanbase-operator
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: oceanbase-bridge
    team: resilience
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: oceanbase-bridge
  ports:
    - { name: https, port: 443, targetPort: webhook }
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
    team: resilience
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: server
  ports:
    - { name: https, port: 8444, targetPort: https, appProtocol: https }
    - { name: tasks, port: 8445, targetPort: tasks, appProtocol: https }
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
    team: resilience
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
    team: resilience
spec:
  replicas: 3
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
        team: resilience
        tier: control
      annotations:
        example.com/log: json
    spec:
      serviceAccountName: drover-bridge
      terminationGracePeriodSeconds: 50
      imagePullSecrets:
        - name: registry
      priorityClassName: dr-critical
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
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: worker
              topologyKey: kubernetes.io/hostname
            weight: 1
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - key: control
          operator: Exists
      containers:
        - name: bridge
          image: "registry.example.com/drover@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/crd-bridge.js]
          env:
            - { name: TEMPORAL_ADDRESS, value: "temporal.example.com:7233" }
            - { name: TEMPORAL_NAMESPACE, value: "prod.a1b2c" }
            - { name: TEMPORAL_TLS, value: 'true' }
            - { name: TEMPORAL_TLS_SERVER_NAME, value: "frontend.example.com" }
            - { name: TEMPORAL_TLS_SERVER_CA_CERT_PATH, value: /etc/drover/temporal-ca/ca.crt }
            - { name: TEMPORAL_TLS_CLIENT_CERT_PATH, value: /etc/drover/temporal-client/tls.crt }
            - { name: TEMPORAL_TLS_CLIENT_KEY_PATH, value: /etc/drover/temporal-client/tls.key }
            - { name: TEMPORAL_API_KEY_PATH, value: /etc/drover/temporal-api-key/key }
            - { name: DROVER_ENCRYPTION_KEYS, value: /etc/drover/encryption }
            - { name: DROVER_ACCEPT_UNSEALED_UNTIL, value: "2027-01-31T12:00:00Z" }
            - { name: DROVER_IAC_SERVER_URL, value: "https://drover-server.drover-system.svc:8444" }
            - { name: DROVER_IAC_SERVER_TOKEN, value: /etc/drover/server/token }
            - { name: DROVER_IAC_SERVER_CA, value: /etc/drover/server/ca.crt }
            - { name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "https://collector.example.com:4318" }
            - { name: OTEL_EXPORTER_OTLP_PROTOCOL, value: http/protobuf }
            - name: OTEL_EXPORTER_OTLP_HEADERS
              valueFrom: { secretKeyRef: { name: collector, key: headers } }
            - { name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio }
            - { name: OTEL_TRACES_SAMPLER_ARG, value: "0.1" }
            - { name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.namespace.name=drover-system" }
            - { name: DROVER_METRICS_EXEMPLARS, value: 'true' }
            - { name: DROVER_PROFILE_PORT, value: '6060' }
            - { name: DROVER_LOG_LEVEL, value: debug }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_WEBHOOK_HOST, value: '::' }
            - { name: DROVER_WEBHOOK_PORT, value: "9443" }
            # The chart owns the webhook configurations, so uninstalling removes them. The bridge injects the CA bundle.
            - { name: DROVER_WEBHOOK_REGISTER, value: 'false' }
            - { name: DROVER_WEBHOOK_CERT, value: /etc/drover/webhook/tls.crt }
            - { name: DROVER_WEBHOOK_KEY, value: /etc/drover/webhook/tls.key }
            - { name: DROVER_WEBHOOK_CA, value: /etc/drover/webhook/ca.crt }
            - { name: DROVER_CODEC_HOST, value: '::' }
            - { name: DROVER_CODEC_PORT, value: '8082' }
            - { name: DROVER_CODEC_ORIGINS, value: "https://temporal.example.com" }
            - { name: DROVER_ALARM_HOST, value: '::' }
            - { name: DROVER_ALARM_PORT, value: '8083' }
            - { name: DROVER_ALARM_CERT, value: /etc/drover/alarms/tls.crt }
            - { name: DROVER_ALARM_KEY, value: /etc/drover/alarms/tls.key }
            - { name: DROVER_VCS_WEBHOOK_HOST, value: '::' }
            - { name: DROVER_VCS_WEBHOOK_PORT, value: '8084' }
            - { name: DROVER_AUTHORIZATION, value: "Warn" }
            - { name: DROVER_HISTORY_LIMIT, value: "10" }
            - { name: DROVER_PLAN_WAIT, value: "1m" }
            - { name: DROVER_PREVIOUS_CONTROLLER, value: "" }
            - { name: DROVER_START_WINDOW, value: "2000" }
          ports:
            - { name: health, containerPort: 8081 }
            - { name: webhook, containerPort: 9443 }
            - { name: codec, containerPort: 8082 }
            - { name: alarms, containerPort: 8083 }
            - { name: vcs, containerPort: 8084 }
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
            - mountPath: /etc/drover/temporal-ca
              name: temporal-ca
              readOnly: true
            - mountPath: /etc/drover/temporal-client
              name: temporal-client
              readOnly: true
            - mountPath: /etc/drover/temporal-api-key
              name: temporal-api-key
              readOnly: true
            - mountPath: /etc/drover/server
              name: server
              readOnly: true
            - mountPath: /etc/drover/encryption
              name: encryption
              readOnly: true
            - mountPath: /etc/drover/alarms
              name: alarms
              readOnly: true
            - mountPath: /etc/drover/webhook
              name: webhook
              readOnly: true
      volumes:
        - name: temporal-ca
          secret:
            items:
            - key: ca.crt
              path: ca.crt
            secretName: temporal-ca
        - name: temporal-client
          secret:
            defaultMode: 288
            secretName: temporal-client
        - name: temporal-api-key
          secret:
            defaultMode: 288
            items:
            - key: api-key
              path: key
            secretName: temporal-key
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
        - name: encryption
          secret:
            defaultMode: 288
            secretName: drover-encryption
        - name: alarms
          secret:
            defaultMode: 288
            secretName: alarms-certificate
        - name: webhook
          secret:
            defaultMode: 288
            secretName: drover-webhook-cert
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
    team: resilience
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
        team: resilience
    spec:
      serviceAccountName: drover-console
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 15
      imagePullSecrets:
        - name: registry
      priorityClassName: dr-critical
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
          image: "registry.example.com/drover@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/console.js]
          env:
            - { name: DROVER_CONSOLE_URL, value: "https://dr.example.com" }
            - { name: DROVER_CONSOLE_HOST, value: '::' }
            - { name: DROVER_CONSOLE_PORT, value: '8480' }
            - { name: DROVER_CONSOLE_API_CA, value: /etc/drover/console/api-ca.crt }
            - { name: DROVER_CONSOLE_SESSION_KEY, value: /etc/drover/console/session.key }
            - { name: DROVER_CONSOLE_SIGN_IN, value: "oidc" }
            - { name: DROVER_CONSOLE_OIDC_ISSUER, value: "https://login.example.com:8443/realms/ops" }
            - { name: DROVER_CONSOLE_OIDC_CLIENT_ID, value: "drover" }
            - { name: DROVER_CONSOLE_OIDC_SCOPES, value: "openid,email,groups" }
            - { name: DROVER_CONSOLE_OIDC_CLIENT_SECRET, value: /etc/drover/console/oidc-client-secret }
            - { name: DROVER_CONSOLE_OIDC_CLIENT_AUTH, value: "client_secret_post" }
            - { name: DROVER_CONSOLE_OIDC_PARAMETERS, value: "prompt=consent" }
            - { name: DROVER_CONSOLE_OIDC_TOKEN, value: access }
            - { name: DROVER_CONSOLE_OIDC_CA, value: /etc/drover/console/oidc-ca.crt }
            - { name: DROVER_CONSOLE_IAC_SERVER_URL, value: "https://drover-server.drover-system.svc:8444" }
            - { name: DROVER_CONSOLE_IAC_SERVER_CA, value: /etc/drover/console/server-ca.crt }
            - { name: DROVER_CONSOLE_CLUSTER_NAME, value: "Production" }
            - { name: DROVER_CONSOLE_SYSTEM_NAMESPACE, value: "drover-system" }
            - { name: DROVER_CONSOLE_PLAN_NAMESPACES, value: "shop,bank" }
            - { name: DROVER_CONSOLE_FLOW_GROUPS, value: "oceanbase.oceanbase.com" }
            - { name: DROVER_CONSOLE_TEMPORAL_UI_URL, value: "https://temporal.example.com" }
            - { name: DROVER_CONSOLE_LOG_LEVEL, value: debug }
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
            - secret:
                items:
                - key: client-secret
                  path: oidc-client-secret
                name: console-oidc
            - secret:
                items:
                - key: ca.crt
                  path: oidc-ca.crt
                name: login-ca
            - secret:
                items:
                - key: ca.crt
                  path: server-ca.crt
                name: drover-server-tls
---
# Source: drover/templates/oceanbase.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-oceanbase-bridge
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: oceanbase-bridge
    team: resilience
spec:
  replicas: 2
  # A new pod cannot bind the node's ports until the old one is gone.
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: oceanbase-bridge
  template:
    metadata:
      labels:
        helm.sh/chart: drover-0.5.0
        app.kubernetes.io/name: drover
        app.kubernetes.io/instance: drover
        app.kubernetes.io/version: "0.5.0"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/part-of: drover
        app.kubernetes.io/component: oceanbase-bridge
        team: resilience
    spec:
      serviceAccountName: oceanbase-operator-bridge
      terminationGracePeriodSeconds: 50
      imagePullSecrets:
        - name: registry
      priorityClassName: dr-critical
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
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
              app.kubernetes.io/component: oceanbase-bridge
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: oceanbase-bridge
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: oceanbase-bridge
          image: "registry.example.com/drover@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/oceanbase.js]
          env:
            - { name: TEMPORAL_ADDRESS, value: "temporal.example.com:7233" }
            - { name: TEMPORAL_NAMESPACE, value: "prod.a1b2c" }
            - { name: TEMPORAL_TLS, value: 'true' }
            - { name: TEMPORAL_TLS_SERVER_NAME, value: "frontend.example.com" }
            - { name: TEMPORAL_TLS_SERVER_CA_CERT_PATH, value: /etc/drover/temporal-ca/ca.crt }
            - { name: TEMPORAL_TLS_CLIENT_CERT_PATH, value: /etc/drover/temporal-client/tls.crt }
            - { name: TEMPORAL_TLS_CLIENT_KEY_PATH, value: /etc/drover/temporal-client/tls.key }
            - { name: TEMPORAL_API_KEY_PATH, value: /etc/drover/temporal-api-key/key }
            - { name: DROVER_ENCRYPTION_KEYS, value: /etc/drover/encryption }
            - { name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "https://collector.example.com:4318" }
            - { name: OTEL_EXPORTER_OTLP_PROTOCOL, value: http/protobuf }
            - name: OTEL_EXPORTER_OTLP_HEADERS
              valueFrom: { secretKeyRef: { name: collector, key: headers } }
            - { name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio }
            - { name: OTEL_TRACES_SAMPLER_ARG, value: "0.1" }
            - { name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.namespace.name=drover-system" }
            - { name: DROVER_LOG_LEVEL, value: debug }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_ONLY, value: bridge }
            - { name: DROVER_WEBHOOK_HOST, value: '::' }
            - { name: DROVER_WEBHOOK_PORT, value: "9443" }
            - { name: DROVER_WEBHOOK_REGISTER, value: 'false' }
            - { name: DROVER_WEBHOOK_CERTIFICATE_LIFE, value: 720h }
            - { name: DROVER_CONCURRENCY, value: "16" }
            - { name: DROVER_LEASE_NAMESPACE, value: "ob-system" }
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
            - mountPath: /etc/drover/temporal-ca
              name: temporal-ca
              readOnly: true
            - mountPath: /etc/drover/temporal-client
              name: temporal-client
              readOnly: true
            - mountPath: /etc/drover/temporal-api-key
              name: temporal-api-key
              readOnly: true
            - mountPath: /etc/drover/encryption
              name: encryption
              readOnly: true
      volumes:
        - name: temporal-ca
          secret:
            items:
            - key: ca.crt
              path: ca.crt
            secretName: temporal-ca
        - name: temporal-client
          secret:
            defaultMode: 288
            secretName: temporal-client
        - name: temporal-api-key
          secret:
            defaultMode: 288
            items:
            - key: api-key
              path: key
            secretName: temporal-key
        - name: encryption
          secret:
            defaultMode: 288
            secretName: drover-encryption
---
# Source: drover/templates/oceanbase.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-oceanbase-worker
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: oceanbase-worker
    team: resilience
spec:
  replicas: 3
  # Its task queues are the same in every release, so an old pod would take the work of a new one.
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0, maxUnavailable: 100% } }
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: oceanbase-worker
  template:
    metadata:
      labels:
        helm.sh/chart: drover-0.5.0
        app.kubernetes.io/name: drover
        app.kubernetes.io/instance: drover
        app.kubernetes.io/version: "0.5.0"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/part-of: drover
        app.kubernetes.io/component: oceanbase-worker
        team: resilience
    spec:
      serviceAccountName: oceanbase-operator-worker
      terminationGracePeriodSeconds: 45
      imagePullSecrets:
        - name: registry
      priorityClassName: dr-critical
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
              app.kubernetes.io/component: oceanbase-worker
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: oceanbase-worker
              app.kubernetes.io/name: drover
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: oceanbase-worker
          image: "registry.example.com/drover@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/oceanbase.js]
          env:
            - { name: TEMPORAL_ADDRESS, value: "temporal.example.com:7233" }
            - { name: TEMPORAL_NAMESPACE, value: "prod.a1b2c" }
            - { name: TEMPORAL_TLS, value: 'true' }
            - { name: TEMPORAL_TLS_SERVER_NAME, value: "frontend.example.com" }
            - { name: TEMPORAL_TLS_SERVER_CA_CERT_PATH, value: /etc/drover/temporal-ca/ca.crt }
            - { name: TEMPORAL_TLS_CLIENT_CERT_PATH, value: /etc/drover/temporal-client/tls.crt }
            - { name: TEMPORAL_TLS_CLIENT_KEY_PATH, value: /etc/drover/temporal-client/tls.key }
            - { name: TEMPORAL_API_KEY_PATH, value: /etc/drover/temporal-api-key/key }
            - { name: DROVER_ENCRYPTION_KEYS, value: /etc/drover/encryption }
            - { name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "https://collector.example.com:4318" }
            - { name: OTEL_EXPORTER_OTLP_PROTOCOL, value: http/protobuf }
            - name: OTEL_EXPORTER_OTLP_HEADERS
              valueFrom: { secretKeyRef: { name: collector, key: headers } }
            - { name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio }
            - { name: OTEL_TRACES_SAMPLER_ARG, value: "0.1" }
            - { name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.namespace.name=drover-system" }
            - { name: DROVER_LOG_LEVEL, value: debug }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_ONLY, value: worker }
            - { name: OCEANBASE_SWITCH_SECONDS, value: "120" }
            - { name: OCEANBASE_STATEMENT_SECONDS, value: "900" }
            - { name: DROVER_CONCURRENCY, value: "16" }
            - { name: DROVER_LEASE_NAMESPACE, value: "ob-system" }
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
            - mountPath: /etc/drover/temporal-ca
              name: temporal-ca
              readOnly: true
            - mountPath: /etc/drover/temporal-client
              name: temporal-client
              readOnly: true
            - mountPath: /etc/drover/temporal-api-key
              name: temporal-api-key
              readOnly: true
            - mountPath: /etc/drover/encryption
              name: encryption
              readOnly: true
      volumes:
        - name: temporal-ca
          secret:
            items:
            - key: ca.crt
              path: ca.crt
            secretName: temporal-ca
        - name: temporal-client
          secret:
            defaultMode: 288
            secretName: temporal-client
        - name: temporal-api-key
          secret:
            defaultMode: 288
            items:
            - key: api-key
              path: key
            secretName: temporal-key
        - name: encryption
          secret:
            defaultMode: 288
            secretName: drover-encryption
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
    team: resilience
spec:
  replicas: 2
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
        team: resilience
    spec:
      serviceAccountName: drover-server
      terminationGracePeriodSeconds: 35
      imagePullSecrets:
        - name: registry
      priorityClassName: dr-critical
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
          image: "registry.example.com/drover@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/drover-server.js]
          env:
            - { name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "https://collector.example.com:4318" }
            - { name: OTEL_EXPORTER_OTLP_PROTOCOL, value: http/protobuf }
            - name: OTEL_EXPORTER_OTLP_HEADERS
              valueFrom: { secretKeyRef: { name: collector, key: headers } }
            - { name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio }
            - { name: OTEL_TRACES_SAMPLER_ARG, value: "0.1" }
            - { name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.namespace.name=drover-system" }
            - { name: DROVER_METRICS_EXEMPLARS, value: 'true' }
            - { name: DROVER_PROFILE_PORT, value: '6060' }
            - { name: DROVER_LOG_LEVEL, value: debug }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - name: DROVER_STORE_URL
              valueFrom: { secretKeyRef: { name: drover-server-store, key: url } }
            - { name: DROVER_STORE_KEYS, value: /etc/drover/keys }
            - { name: DROVER_HOST, value: '::' }
            - { name: DROVER_TLS_CERT, value: /etc/drover/tls/tls.crt }
            - { name: DROVER_TLS_KEY, value: /etc/drover/tls/tls.key }
            - { name: DROVER_BRIDGE_ACCOUNT, value: drover-system/drover-bridge }
            - { name: DROVER_WORKER_ACCOUNT, value: drover-system/drover-worker }
            - { name: DROVER_LOG_API_TOKENS, value: 'true' }
            - { name: DROVER_PUBLIC_URL, value: "https://tasks.example.com" }
            - { name: DROVER_PUBLIC_HOST, value: '::' }
            - { name: DROVER_PUBLIC_TLS_CERT, value: /etc/drover/tls/tls.crt }
            - { name: DROVER_PUBLIC_TLS_KEY, value: /etc/drover/tls/tls.key }
            - { name: DROVER_STORE_CONNECTIONS, value: "20" }
          ports:
            - { name: health, containerPort: 8081 }
            - { name: https, containerPort: 8444 }
            - { name: tasks, containerPort: 8445 }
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
      volumes:
        - name: keys
          secret:
            defaultMode: 288
            secretName: drover-server-keys
        - name: tls
          secret:
            defaultMode: 288
            secretName: drover-server-tls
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
    team: resilience
spec:
  replicas: 4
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
        team: resilience
    spec:
      serviceAccountName: drover-worker
      terminationGracePeriodSeconds: 135
      imagePullSecrets:
        - name: registry
      priorityClassName: dr-critical
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: worker
          image: "registry.example.com/drover@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
          imagePullPolicy: IfNotPresent
          args: [dist/programs/worker.js]
          env:
            - { name: TEMPORAL_ADDRESS, value: "temporal.example.com:7233" }
            - { name: TEMPORAL_NAMESPACE, value: "prod.a1b2c" }
            - { name: TEMPORAL_TLS, value: 'true' }
            - { name: TEMPORAL_TLS_SERVER_NAME, value: "frontend.example.com" }
            - { name: TEMPORAL_TLS_SERVER_CA_CERT_PATH, value: /etc/drover/temporal-ca/ca.crt }
            - { name: TEMPORAL_TLS_CLIENT_CERT_PATH, value: /etc/drover/temporal-client/tls.crt }
            - { name: TEMPORAL_TLS_CLIENT_KEY_PATH, value: /etc/drover/temporal-client/tls.key }
            - { name: TEMPORAL_API_KEY_PATH, value: /etc/drover/temporal-api-key/key }
            - { name: DROVER_ENCRYPTION_KEYS, value: /etc/drover/encryption }
            - { name: DROVER_ACCEPT_UNSEALED_UNTIL, value: "2027-01-31T12:00:00Z" }
            - { name: DROVER_IAC_SERVER_URL, value: "https://drover-server.drover-system.svc:8444" }
            - { name: DROVER_IAC_SERVER_TOKEN, value: /etc/drover/server/token }
            - { name: DROVER_IAC_SERVER_CA, value: /etc/drover/server/ca.crt }
            - { name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "https://collector.example.com:4318" }
            - { name: OTEL_EXPORTER_OTLP_PROTOCOL, value: http/protobuf }
            - name: OTEL_EXPORTER_OTLP_HEADERS
              valueFrom: { secretKeyRef: { name: collector, key: headers } }
            - { name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio }
            - { name: OTEL_TRACES_SAMPLER_ARG, value: "0.1" }
            - { name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.namespace.name=drover-system" }
            - { name: DROVER_METRICS_EXEMPLARS, value: 'true' }
            - { name: DROVER_PROFILE_PORT, value: '6060' }
            - { name: DROVER_LOG_LEVEL, value: debug }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_CONSOLE_URL, value: "https://dr.example.com" }
            - { name: DROVER_SHUTDOWN_GRACE_SECONDS, value: "120" }
            - { name: DROVER_TEMPORAL_UI, value: "temporal.example.com:443" }
            - { name: DROVER_EGRESS_ALLOW, value: "*.example.com,10.20.0.0/16" }
            - { name: DROVER_EGRESS_DENY, value: "db.example.com" }
            - { name: DROVER_EGRESS_NEVER, value: "drover-console.drover-system:80,oceanbase-operator.drover-system:443,drover-alarms.drover-system:443,drover-codec.drover-system:80,drover-webhook.drover-system:443,temporal.example.com:443" }
            - { name: DROVER_BUILD_ID, value: "0.2.0-blue" }
            - { name: DROVER_MAX_ACTIVITIES, value: "400" }
            - { name: DROVER_PIN_RUNS, value: "true" }
            - name: HTTP_AGENT
              value: drover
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
            - mountPath: /etc/drover/temporal-ca
              name: temporal-ca
              readOnly: true
            - mountPath: /etc/drover/temporal-client
              name: temporal-client
              readOnly: true
            - mountPath: /etc/drover/temporal-api-key
              name: temporal-api-key
              readOnly: true
            - mountPath: /etc/drover/server
              name: server
              readOnly: true
            - mountPath: /etc/drover/encryption
              name: encryption
              readOnly: true
            - mountPath: /tmp
              name: tmp
            - mountPath: /etc/trust
              name: trust
              readOnly: true
      volumes:
        - name: temporal-ca
          secret:
            items:
            - key: ca.crt
              path: ca.crt
            secretName: temporal-ca
        - name: temporal-client
          secret:
            defaultMode: 288
            secretName: temporal-client
        - name: temporal-api-key
          secret:
            defaultMode: 288
            items:
            - key: api-key
              path: key
            secretName: temporal-key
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
        - name: encryption
          secret:
            defaultMode: 288
            secretName: drover-encryption
        - emptyDir: {}
          name: tmp
        - configMap:
            name: trust
          name: trust
---
# Source: drover/templates/console.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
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
    team: resilience
  annotations:
    cert-manager.io/cluster-issuer: internal
    nginx.ingress.kubernetes.io/proxy-buffer-size: 32k
    nginx.ingress.kubernetes.io/proxy-busy-buffers-size: 32k
spec:
  ingressClassName: "internal"
  tls:
    - hosts: ["dr.example.com"]
      secretName: "console-certificate"
  rules:
    - host: "dr.example.com"
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: drover-console, port: { name: http } }
---
# Source: drover/templates/generated/operators-oceanbase-webhooks.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: oceanbase-operator
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
webhooks:
  - name: stamp.oceanbase.oceanbase.com
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service:
        namespace: drover-system
        name: oceanbase-operator
        port: 443
        path: /stamp
    rules:
      - apiGroups:
          - oceanbase.oceanbase.com
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - obclusters
          - obzones
          - observers
          - obparameters
          - obtenants
          - obtenantoperations
          - obtenantbackuppolicies
          - obtenantbackups
          - obtenantrestores
        scope: Namespaced
    matchConditions:
      - name: stamp
        expression: 'request.operation != "UPDATE" || object.spec != oldObject.spec || request.userInfo.username != "system:serviceaccount:drover-system:oceanbase-operator-bridge" && ((has(object.metadata.annotations) && "oceanbase.oceanbase.com/taken-by" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/taken-by"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/taken-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/taken-by"] : "") || (has(object.metadata.annotations) && "oceanbase.oceanbase.com/ignore-deletion" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/ignore-deletion"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/ignore-deletion" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/ignore-deletion"] : ""))'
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
  - name: stamp-rescue.oceanbase.oceanbase.com
    failurePolicy: Fail
    timeoutSeconds: 5
    clientConfig:
      service:
        namespace: drover-system
        name: oceanbase-operator
        port: 443
        path: /stamp
    rules:
      - apiGroups:
          - oceanbase.oceanbase.com
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
        resources:
          - obresourcerescues
        scope: Namespaced
    matchConditions:
      - name: stamp-rescue
        expression: "true"
    namespaceSelector: {}
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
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
    team: resilience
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
# Source: drover/templates/generated/operators-oceanbase-webhooks.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: oceanbase-operator
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
webhooks:
  - name: validate.oceanbase.oceanbase.com
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service:
        namespace: drover-system
        name: oceanbase-operator
        port: 443
        path: /validate
    rules:
      - apiGroups:
          - oceanbase.oceanbase.com
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - obclusters
          - obzones
          - observers
          - obparameters
          - obtenants
          - obtenantoperations
          - obtenantbackuppolicies
          - obtenantbackups
          - obtenantrestores
        scope: Namespaced
    matchConditions:
      - name: validate
        expression: 'request.operation != "UPDATE" || object.spec != oldObject.spec || request.userInfo.username != "system:serviceaccount:drover-system:oceanbase-operator-bridge" && ((has(object.metadata.annotations) && "dr.bkbcs.tencent.com/workflow" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/workflow"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/workflow" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/workflow"] : "") || (has(object.metadata.annotations) && "oceanbase.oceanbase.com/mode" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/mode"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/mode" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/mode"] : "") || (has(object.metadata.annotations) && "oceanbase.oceanbase.com/single-pvc" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/single-pvc"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/single-pvc" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/single-pvc"] : "") || (has(object.metadata.annotations) && "oceanbase.oceanbase.com/independent-pvc-lifecycle" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/independent-pvc-lifecycle"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/independent-pvc-lifecycle" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/independent-pvc-lifecycle"] : "") || (has(object.metadata.annotations) && "oceanbase.oceanbase.com/pin-pod-ip" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/pin-pod-ip"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/pin-pod-ip" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/pin-pod-ip"] : "") || (has(object.metadata.annotations) && "oceanbase.oceanbase.com/deletion-priority" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/deletion-priority"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/deletion-priority" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/deletion-priority"] : "") || (has(object.metadata.annotations) && "oceanbase.oceanbase.com/independent" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/independent"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/independent" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/independent"] : ""))'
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
  - name: validate-rescue.oceanbase.oceanbase.com
    failurePolicy: Fail
    timeoutSeconds: 5
    clientConfig:
      service:
        namespace: drover-system
        name: oceanbase-operator
        port: 443
        path: /validate
    rules:
      - apiGroups:
          - oceanbase.oceanbase.com
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - obresourcerescues
        scope: Namespaced
    matchConditions:
      - name: validate-rescue
        expression: 'request.operation != "UPDATE" || object.spec != oldObject.spec || request.userInfo.username != "system:serviceaccount:drover-system:oceanbase-operator-bridge" && ((has(object.metadata.annotations) && "oceanbase.oceanbase.com/requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/requested-by"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/requested-by"] : "") || (has(object.metadata.annotations) && "oceanbase.oceanbase.com/target-uid" in object.metadata.annotations ? "=" + object.metadata.annotations["oceanbase.oceanbase.com/target-uid"] : "") != (has(oldObject.metadata.annotations) && "oceanbase.oceanbase.com/target-uid" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["oceanbase.oceanbase.com/target-uid"] : ""))'
    namespaceSelector: {}
    matchPolicy: Equivalent
    sideEffects: None
    admissionReviewVersions:
      - v1
  - name: validate-namespace.oceanbase.oceanbase.com
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service:
        namespace: drover-system
        name: oceanbase-operator
        port: 443
        path: /validate
    rules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - DELETE
        resources:
          - namespaces
        scope: Cluster
    matchConditions:
      - name: not-being-deleted
        expression: "!has(oldObject.metadata.deletionTimestamp)"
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
    team: resilience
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
# Source: drover/templates/server.yaml
apiVersion: cert-manager.io/v1
kind: Certificate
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
    team: resilience
spec:
  secretName: drover-server-tls
  # localhost is for kubectl port-forward.
  dnsNames: [drover-server.drover-system.svc, localhost]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [server auth]
  issuerRef:
    kind: ClusterIssuer
    name: internal
---
# Source: drover/templates/webhook.yaml
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: drover-webhook-authority
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
spec:
  isCA: true
  commonName: drover-webhook-authority
  secretName: drover-webhook-authority
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { kind: Issuer, name: drover-self-signed }
---
# Source: drover/templates/webhook.yaml
apiVersion: cert-manager.io/v1
kind: Certificate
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
    team: resilience
spec:
  secretName: drover-webhook-cert
  duration: 720h
  dnsNames:
    - drover-webhook.drover-system.svc
    - drover-webhook.drover-system.svc.cluster.local
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [server auth]
  issuerRef:
    kind: Issuer
    name: drover-webhook

---
# Source: drover/templates/webhook.yaml
# A dedicated CA that outlives many serving certificates, so that every bridge stays trusted during a rotation.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: drover-self-signed
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.5.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
spec:
  selfSigned: {}
---
# Source: drover/templates/webhook.yaml
apiVersion: cert-manager.io/v1
kind: Issuer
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
    team: resilience
spec:
  ca: { secretName: drover-webhook-authority }
---
# Source: drover/templates/monitors.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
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
    team: resilience
    release: prometheus
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: drover }
  podMetricsEndpoints:
    - { port: health, path: /metrics, interval: 30s }

---
# Source: drover/templates/observability.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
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
    team: resilience
    release: prometheus
spec:
  groups:
  - name: drover
    rules:
    - alert: DroverNoBridge
      annotations:
        description: Executions cannot start or be cancelled, and status is not updated.
          Active runs are not affected.
        runbook_url: docs/operate/runbooks.md#drovernobridge
        summary: No Drover bridge is ready
      expr: absent(drover_ready{program="bridge"} == 1)
      for: 2m
      labels:
        severity: critical
    - alert: DroverNoWorker
      annotations:
        description: All runs are stalled. They resume where they stopped when a worker
          is available.
        runbook_url: docs/operate/runbooks.md#drovernoworker
        summary: No Drover worker is ready
      expr: absent(drover_ready{program="worker"} == 1)
      for: 2m
      labels:
        severity: critical
    - alert: DroverNotReady
      annotations:
        description: '{{ $labels.instance }} is running but not ready, and /readyz reports
          why. Other replicas take over its work.'
        runbook_url: docs/operate/runbooks.md#drovernotready
        summary: A Drover {{ $labels.program }} is not ready
      expr: drover_ready == 0
      for: 10m
      labels:
        severity: warning
    - alert: DroverTemporalUnreachable
      annotations:
        description: Executions cannot start, and cancellations are not delivered. Runs
          resume when Temporal is reachable again.
        runbook_url: docs/operate/runbooks.md#drovertemporalunreachable
        summary: No Drover bridge can reach Temporal
      expr: max(drover_bridge_temporal_reachable) == 0
      for: 2m
      labels:
        severity: critical
    - alert: DroverPollsFail
      annotations:
        description: '{{ $value | humanizePercentage }} of their poll requests to Temporal
          are failing.'
        runbook_url: docs/operate/runbooks.md#droverpollsfail
        summary: Drover workers cannot poll for tasks
      expr: |-
        sum(rate(temporal_long_request_failure_total[5m]))
          / sum(rate(temporal_long_request_total[5m])) > 0.5
      for: 10m
      labels:
        severity: warning
    - alert: DroverRunsWithoutWorker
      annotations:
        description: Workers may be ready but run a different build than a pinned run
          needs, or use a different Temporal namespace.
        runbook_url: docs/operate/runbooks.md#droverrunswithoutworker
        summary: No worker is picking up the tasks of {{ $value }} Drover runs
      expr: max(drover_bridge_runs_stalled{reason="NoWorker"}) > 0
      for: 2m
      labels:
        severity: critical
    - alert: DroverRunsStalled
      annotations:
        description: They are not waiting for a user. The Progressing condition of each
          execution reports the cause.
        runbook_url: docs/operate/runbooks.md#droverrunsstalled
        summary: '{{ $value }} Drover executions are stalled: {{ $labels.reason }}'
      expr: |-
        max by (reason) (
          drover_bridge_runs_stalled{reason!~"NoWorker|WaitingForTurn|Starting|Settling|PlanNotObserved"}
        ) > 0
      for: 15m
      labels:
        severity: critical
    - alert: DroverWorkflowCodeFails
      annotations:
        description: '{{ $labels.failure_reason }}: the workflow code is incompatible
          with active runs or has a bug. These runs are stalled.'
        runbook_url: docs/operate/runbooks.md#droverworkflowcodefails
        summary: Workflow {{ $labels.workflow_type }} is failing in Drover workers
      expr: sum by (workflow_type, failure_reason) (increase(temporal_workflow_task_execution_failed_total[10m]))
        > 2
      for: 5m
      labels:
        severity: critical
    - alert: DroverStatusLate
      annotations:
        description: Status is correct but out of date. A run does not finish until
          its status is written.
        runbook_url: docs/operate/runbooks.md#droverstatuslate
        summary: The status of Drover runs lags by {{ $value | humanizeDuration }}
      expr: histogram_quantile(0.99, sum by (le) (rate(drover_bridge_mirror_lag_seconds_bucket[10m])))
        > 30
      for: 10m
      labels:
        severity: warning
    - alert: DroverStartsWait
      annotations:
        description: Executions are created faster than workers pick them up. Each starts
          automatically or fails with StartDeadlineExceeded.
        runbook_url: docs/operate/runbooks.md#droverstartswait
        summary: '{{ $value }} Drover executions are waiting to start'
      expr: max(drover_bridge_starts_waiting) > 0
      for: 15m
      labels:
        severity: warning
    - alert: DroverQueueFull
      annotations:
        description: The work queue has held at least {{ $value }} objects for ten minutes.
        runbook_url: docs/operate/runbooks.md#droverqueuefull
        summary: A Drover bridge is falling behind on {{ $labels.kind }}
      expr: max by (kind) (min_over_time(drover_bridge_queue_depth[10m])) > 100
      for: 5m
      labels:
        severity: warning
    - alert: DroverWorkersFull
      annotations:
        description: Actions on task queue {{ $labels.task_queue }} wait until other
          actions finish.
        runbook_url: docs/operate/runbooks.md#droverworkersfull
        summary: All activity slots of the Drover workers are in use
      expr: sum by (task_queue) (temporal_worker_task_slots_available{worker_type="ActivityWorker"})
        == 0
      for: 10m
      labels:
        severity: warning
    - alert: DroverLockHeldLong
      annotations:
        description: '{{ $labels.instance }} has held the lock on one object for {{
          $value | humanizeDuration }}, which blocks other work on that object.'
        runbook_url: docs/operate/runbooks.md#droverlockheldlong
        summary: A Drover bridge is stuck on an object
      expr: max by (instance) (drover_bridge_lock_longest_held_seconds) > 120
      for: 5m
      labels:
        severity: warning
    - alert: DroverPlanHeldByNobody
      annotations:
        description: No execution of these plans can start. The bridge normally releases
          them within seconds.
        runbook_url: docs/operate/runbooks.md#droverplanheldbynobody
        summary: '{{ $value }} plans are locked by finished executions'
      expr: max(drover_bridge_plans_held{by="nobody"}) > 0
      for: 15m
      labels:
        severity: critical
    - alert: DroverAdmissionFails
      annotations:
        description: The API server rejects the affected requests, including new executions.
        runbook_url: docs/operate/runbooks.md#droveradmissionfails
        summary: 'The Drover admission webhook is failing to respond: {{ $labels.reason
          }}'
      expr: sum by (reason) (rate(drover_bridge_admission_failures_total{reason!="invalid"}[5m]))
        > 0
      for: 5m
      labels:
        severity: critical
    - alert: DroverAdmissionSlow
      annotations:
        description: The API server times out after five seconds and rejects the request.
        runbook_url: docs/operate/runbooks.md#droveradmissionslow
        summary: Drover admission reviews take {{ $value | humanizeDuration }}
      expr: histogram_quantile(0.99, sum by (le) (rate(drover_bridge_admission_seconds_bucket[5m])))
        > 2
      for: 10m
      labels:
        severity: warning
    - alert: DroverCertificateExpires
      annotations:
        description: '{{ $labels.instance }} serves a certificate with {{ $value | humanizePercentage
          }} of its lifetime left. After it expires, the API server rejects all changes
          to plans and executions.'
        runbook_url: docs/operate/runbooks.md#drovercertificateexpires
        summary: The Drover webhook certificate is expiring and has not been renewed
      expr: |-
        min by (instance) (
          ((drover_bridge_webhook_certificate_expiry_timestamp_seconds > 0) - time())
            / (drover_bridge_webhook_certificate_expiry_timestamp_seconds - drover_bridge_webhook_certificate_start_timestamp_seconds)
        ) < 0.2
      for: 10m
      labels:
        severity: critical
    - alert: DroverSealKeysMissing
      annotations:
        description: '{{ $labels.instance }} cannot verify that tasks are authentic,
          so it does no work.'
        runbook_url: docs/operate/runbooks.md#droversealkeysmissing
        summary: A Drover {{ $labels.program }} has no seal keys
      expr: min by (program, instance) (drover_seal_keys) == 0
      for: 2m
      labels:
        severity: critical
    - alert: DroverSealKeysUnread
      annotations:
        description: '{{ $labels.instance }} is using keys that it read {{ $value |
          humanizeDuration }} ago and will not recognize a new key.'
        runbook_url: docs/operate/runbooks.md#droversealkeysunread
        summary: A Drover {{ $labels.program }} cannot reload the seal keys
      expr: time() - min by (program, instance) (drover_seal_last_read_timestamp_seconds)
        > 300
      for: 5m
      labels:
        severity: warning
    - alert: DroverJournalBehind
      annotations:
        description: The {{ $labels.role }} site finds it {{ $value | humanizeDuration
          }} behind. A takeover would lack the changes since then.
        runbook_url: docs/operate/runbooks.md#droverjournalbehind
        summary: The Drover journal is behind
      expr: min by (role) (drover_journal_lag_seconds) > 60
      for: 2m
      labels:
        severity: critical
    - alert: DroverStandbyNotReady
      annotations:
        description: Its bridge cannot use the journal's bucket or keys.
        runbook_url: docs/operate/runbooks.md#droverstandbynotready
        summary: The Drover standby could not take over
      expr: min(drover_journal_standby_problems) > 0
      for: 5m
      labels:
        severity: warning
    - alert: DroverApiThrottled
      annotations:
        description: It rejects {{ $value | humanize }} requests per second with HTTP
          429. They are retried later.
        runbook_url: docs/operate/runbooks.md#droverapithrottled
        summary: The API server is throttling the Drover {{ $labels.program }}
      expr: sum by (program) (rate(drover_api_requests_total{code="429"}[5m])) > 0.1
      for: 10m
      labels:
        severity: warning
    - alert: DroverApiFails
      annotations:
        description: '{{ $value | humanizePercentage }} of its requests get an error
          or no response.'
        runbook_url: docs/operate/runbooks.md#droverapifails
        summary: API server requests from the Drover {{ $labels.program }} are failing
      expr: |-
        sum by (program) (rate(drover_api_requests_total{code=~"5..|unreachable"}[5m]))
          / sum by (program) (rate(drover_api_requests_total[5m])) > 0.1
      for: 10m
      labels:
        severity: warning
    - alert: DroverCacheStale
      annotations:
        description: '{{ $labels.instance }} has received no event for {{ $value | humanizeDuration
          }}, although even an idle API server sends one per minute. Its cache may be
          stale.'
        runbook_url: docs/operate/runbooks.md#drovercachestale
        summary: A Drover bridge is receiving no watch events for {{ $labels.kind }}
      expr: time() - min by (kind, instance) (drover_bridge_cache_last_event_timestamp_seconds)
        > 600
      for: 5m
      labels:
        severity: warning
    - alert: DroverRetentionBehind
      annotations:
        description: Executions finish faster than they are deleted, or deletion is
          failing. They use memory in the bridge and the API server.
        runbook_url: docs/operate/runbooks.md#droverretentionbehind
        summary: Drover is falling behind on deleting finished executions
      expr: |-
        max(drover_bridge_retention_due) > 1000
          or time() - (max(drover_bridge_retention_last_pass_timestamp_seconds) > 0) > 7200
      for: 1h
      labels:
        severity: warning
    - alert: DroverMemoryNearLimit
      annotations:
        description: '{{ $labels.instance }} uses {{ $value | humanizePercentage }}
          of its limit. Above the limit it is OOM-killed and restarted, without data
          loss.'
        runbook_url: docs/operate/runbooks.md#drovermemorynearlimit
        summary: A Drover {{ $labels.program }} is close to its memory limit
      expr: process_resident_memory_bytes / on (job, instance) group_right () drover_memory_limit_bytes
        > 0.9
      for: 10m
      labels:
        severity: warning
    - alert: DroverPlanNotReady
      annotations:
        description: Readiness checks fail for {{ $value }} of the plans. The RecoveryReady
          condition of each plan has the cause.
        runbook_url: docs/operate/runbooks.md#droverplannotready
        summary: A plan would fail if it ran now
      expr: max(drover_bridge_plans_by_readiness{status="False"}) > 0
      for: 5m
      labels:
        severity: critical
    - alert: DroverReadinessUnknown
      annotations:
        description: Readiness checks have no recent result for {{ $value }} of the
          plans.
        runbook_url: docs/operate/runbooks.md#droverreadinessunknown
        summary: The readiness of a plan is unknown
      expr: sum(max by (reason) (drover_bridge_plans_by_readiness{reason=~"Stale|NotEvaluated"}))
        > 0
      for: 30m
      labels:
        severity: warning
    - alert: DroverApplicationNotReady
      annotations:
        description: This concerns {{ $value }} of the applications. The Ready condition
          of each has the cause and the fix.
        runbook_url: docs/operate/runbooks.md#droverapplicationnotready
        summary: 'An application is not ready for a failover: {{ $labels.reason }}'
      expr: max by (reason) (drover_bridge_applications_by_readiness{status="False"})
        > 0
      for: 10m
      labels:
        severity: critical
    - alert: DroverApplicationUnknown
      annotations:
        description: There is no recent survey, check or age of the data for {{ $value
          }} of the applications.
        runbook_url: docs/operate/runbooks.md#droverapplicationunknown
        summary: The readiness of an application is unknown
      expr: sum(max by (reason) (drover_bridge_applications_by_readiness{reason=~"Stale|NotEvaluated|RPOUnknown"}))
        > 0
      for: 30m
      labels:
        severity: warning
    - alert: DroverRecoveryNotInEffect
      annotations:
        description: The targets of {{ $value }} of the Executed plans differ from their
          run, or steps are still owed. The EffectsHold condition of each plan names
          them.
        runbook_url: docs/operate/runbooks.md#droverrecoverynotineffect
        summary: 'A recovery is not fully in effect: {{ $labels.reason }}'
      expr: max by (reason) (drover_bridge_plans_by_effects{status="False"}) > 0
      for: 5m
      labels:
        severity: warning
    - alert: DroverOldSiteNotStopped
      annotations:
        description: Both sites may take writes for {{ $value }} of the plans. The CaughtUp
          condition of each has the cause and the command.
        runbook_url: docs/operate/runbooks.md#droveroldsitenotstopped
        summary: 'A site has returned after a failover and is not stopped: {{ $labels.reason
          }}'
      expr: max by (reason) (drover_bridge_plans_by_catch_up{status="False"}) > 0
      for: 1m
      labels:
        severity: critical
    - alert: DroverRecoveryLate
      annotations:
        description: A run in mode {{ $labels.run_mode }} has used at least 80% of its
          RTO and has not recovered yet.
        runbook_url: docs/operate/runbooks.md#droverrecoverylate
        summary: 'A recovery is late: {{ $labels.state }}'
      expr: max by (run_mode, state) (drover_bridge_runs_by_rto{state=~"AtRisk|Missed",
        run_mode!="Drill"}) > 0
      for: 0m
      labels:
        severity: critical
    - alert: DroverObjectiveMissed
      annotations:
        description: A run in mode {{ $labels.run_mode }} missed an objective in the
          last hour. Its ObjectiveMet condition has the figures.
        runbook_url: docs/operate/runbooks.md#droverobjectivemissed
        summary: 'A run has missed a recovery objective: {{ $labels.result }}'
      expr: sum by (run_mode, result) (increase(drover_bridge_objectives_total{result=~"RTOMissed|RPOMissed"}[1h]))
        > 0
      for: 0m
      labels:
        severity: warning
  - name: drover-placement
    rules:
    - alert: DroverPlacementStuck
      annotations:
        description: The Stuck condition is True for {{ $value }} of the DRPlacementControls.
          It has the cause and the fix.
        runbook_url: docs/operate/runbooks.md#droverplacementstuck
        summary: 'A placement is stuck: {{ $labels.reason }}'
      expr: max by (reason) (drover_placement_stuck) > 0
      for: 1m
      labels:
        severity: critical
    - alert: DroverSourceStillPrimary
      annotations:
        description: '{{ $value }} of the applications run on incomplete data. The old
          primary has the only whole copy.'
        runbook_url: docs/operate/runbooks.md#droversourcestillprimary
        summary: A failover started from an incomplete copy, and its source is still
          primary
      expr: max(drover_placement_stuck{reason="SourceStillPrimary"}) > 0
      for: 1m
      labels:
        severity: critical
    - alert: DroverVolumeSyncLate
      annotations:
        description: The last sync is at least three intervals old. A failover would
          lose everything written since then.
        runbook_url: docs/operate/runbooks.md#drovervolumesynclate
        summary: The volumes of {{ $labels.obj_namespace }}/{{ $labels.obj_name }} are
          not syncing
      expr: |-
        (time() - max by (obj_namespace, obj_name, policyname) (ramen_last_sync_timestamp_seconds > 0))
          / on (policyname) group_left () max by (policyname) (ramen_policy_schedule_interval_seconds) >= 3
      for: 1m
      labels:
        severity: critical
    - alert: DroverWorkloadUnprotected
      annotations:
        description: The Protected condition of its DRPlacementControl is not True.
          It has the cause.
        runbook_url: docs/operate/runbooks.md#droverworkloadunprotected
        summary: Application {{ $labels.obj_namespace }}/{{ $labels.obj_name }} is not
          protected
      expr: max by (obj_namespace, obj_name) (ramen_workload_protection_status) == 0
      for: 10m
      labels:
        severity: critical
    - alert: DroverCleanupPending
      annotations:
        description: The move cannot finish until a user deletes the workload from the
          previous primary cluster.
        runbook_url: docs/operate/runbooks.md#drovercleanuppending
        summary: Application {{ $labels.obj_namespace }}/{{ $labels.obj_name }} needs
          a cleanup
      expr: max by (obj_namespace, obj_name) (ramen_progression_state) == 1
      for: 15m
      labels:
        severity: critical
    - alert: DroverInvalidCIDRs
      annotations:
        description: Its spec.cidrs is malformed or incomplete. The CIDRsValidated condition
          names the entries.
        runbook_url: docs/operate/runbooks.md#droverinvalidcidrs
        summary: DRCluster {{ $labels.obj_name }} cannot be fenced
      expr: max by (obj_name) (ramen_invalid_cidrs_detected) == 1
      for: 1m
      labels:
        severity: critical
