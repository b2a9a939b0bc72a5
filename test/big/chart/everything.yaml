---
# Source: drover/templates/network-policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: drover }
  policyTypes: [Ingress, Egress]
  ingress:
    # Probes come from the node, scrapes from wherever Prometheus is.
    - ports: [{ port: 8081 }]
  egress:
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: temporal
      ports: [{ port: 7233 }]
    - ports: [{ port: 4318 }]
    # The API server is rarely a pod.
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
---
# Source: drover/templates/network-policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-worker
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    # Beyond the cluster, but not where clouds hand out credentials.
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
    # Applications of the cluster.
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
# Jobs of any namespace, agents and people reach it, each with a token.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: bridge
    team: resilience
spec:
  minAvailable: 2
  # Pods that are not ready do not keep a node from being drained.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: bridge
---
# Source: drover/templates/server.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
    team: resilience
spec:
  maxUnavailable: 1
  # Pods that are not ready do not keep a node from being drained.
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: worker
    team: resilience
spec:
  maxUnavailable: 1
  # Pods that are not ready do not keep a node from being drained.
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: bridge
    team: resilience
  annotations:
    example.com/role: bridge
---
# Source: drover/templates/server.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: worker
    team: resilience
---
# Source: drover/templates/server.yaml
# Where the command line finds it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
    team: resilience
data:
  url: "https://drover.example.com"
---
# Source: drover/templates/generated/rbac-bridge.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-bridge
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # kinds of bridge, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows/status, drplans/status, drplanexecutions/status]
    verbs: [patch]
  # Labels on plans; labels, stamps and the finalizer on executions.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans, drplanexecutions]
    verbs: [patch]
  # Executions of nested plans, owned by the execution that they are part of.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create]
  # Removes ended executions where historyLimit or ttlSecondsAfterFinished asks for it.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [delete]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions/finalizers]
    verbs: [update]
  # What plans may do.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [get, list, watch]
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
  # The finalizer.
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns]
    verbs: [patch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/finalizers, terraformruns/finalizers]
    verbs: [update]
  # Runs that follow others, look for drift or reconcile; ended ones beyond historyLimit.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, delete]
  # end of kinds
  # Snapshots of what runs execute, in the plans' namespaces; those that no execution names are removed.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create]
  # Whether the controller that it takes over from still runs. Not needed with DROVER_PREVIOUS_CONTROLLER="".
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
  # Its uid tells this cluster from others.
  - apiGroups: ['']
    resources: [namespaces]
    resourceNames: [kube-system]
    verbs: [get]
---
# Source: drover/templates/generated/rbac-bridge.yaml
# Only for the codec endpoint (--codec-port): who asks, and may they decode?
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-codec
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# Only where profiles of the programs can be taken (DROVER_PROFILE_PORT, docs/operate/observability.md#profiles): lets bridge and
# worker ask the API server whose token a caller has sent, and whether he may.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-profiles
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# For whoever looks for what takes time or memory; bind it by a ClusterRoleBinding. A heap snapshot is left out on purpose:
# it holds all that the program has in memory, the keys of seals and Secrets of plans among them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-profiler
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  - nonResourceURLs: [/drover/profiles, /drover/profiles/cpu, /drover/profiles/heap]
    verbs: [get]

---
# Source: drover/templates/generated/rbac-users.yaml
# What people may do with plans. The first two add to the ClusterRoles view, edit and admin of Kubernetes, so that whoever
# has those in a namespace has these too. Verbs beside those of the API are explained in docs/plans/permissions.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-view
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  # kinds of view, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [get, list, watch]
  # Of use to those who view the whole cluster. Nobody but administrators may write them.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  # end of kinds
---
# Source: drover/templates/generated/rbac-users.yaml
# Everything but status, which is the bridge's alone. Those who have edit may impersonate the service accounts of their
# namespace already, so they may also use them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-edit
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
rules:
  # kinds of edit, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [execute, revert, cancel, approve, drill]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, apply, destroy, approve, override, cancel, interrupt, kill, lock, unlock, trigger]
  # States have secrets, as the Secrets of the namespace do.
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/state]
    verbs: [get, update]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # Pools of hosts that runs may be carried out on, by name; there are no objects of this kind.
  - apiGroups: [iac.drover.dev]
    resources: [agentpools]
    verbs: [use]
---
# Source: drover/templates/generated/rbac-users.yaml
# For the people on duty, by a RoleBinding in a namespace: they run plans and write none. They also need the verb "use" on
# the service accounts that the plans act as, by name: see plan-namespace.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-operator
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # kinds of operator, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [execute, revert, cancel, approve, drill]
  # patch: the annotations that cancel a run and answer an approval.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, apply, destroy, approve, override, cancel, interrupt, kill, lock, unlock, trigger]
  # patch: the annotations by which people ask for something at a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
---
# Source: drover/templates/generated/rbac-users.yaml
# For those who rehearse only: drills, and cleaning up after them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-driller
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # kinds of driller, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [drill, cancel]
  # patch: the annotations that cancel a run and answer an approval.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create, patch]
  # end of kinds
---
# Source: drover/templates/generated/rbac-users.yaml
# For those who only look ahead: plans of workspaces that others apply. They also need the verb "use" on the accounts.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-planner
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
  # patch: the annotations by which people ask for something at a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
---
# Source: drover/templates/generated/rbac-users.yaml
# For those who answer for what others apply: they approve, reject and override, and start nothing.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-approver
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
  # patch: the annotations that answer a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds

---
# Source: drover/templates/generated/rbac-worker.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # Its uid tells this cluster from others.
  - apiGroups: ['']
    resources: [namespaces]
    resourceNames: [kube-system]
    verbs: [get]
  # kinds of worker, by `npm run generate`
  # What plans may do: asked again before each action.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [list]
  # What a ping calls, and with which key.
  - apiGroups: [iac.drover.dev]
    resources: [runtasks]
    verbs: [get]
  # end of kinds
---
# Source: drover/templates/generated/rbac-worker.yaml
# How Clusternet's proxy is called, to see in member clusters what waitReady waits for. Leave these two out where
# Clusternet is not installed: see docs/plans/clusternet.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker-clusternet
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# Bound by RoleBindings only, so that it reaches the namespaces of plans and no others.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker-plans
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # Snapshots of what runs execute.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get]
  # The state of objects before an action changes them: what a revert restores.
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, create, patch]

---
# Source: drover/templates/generated/webhook-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-webhook
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    team: resilience
rules:
  # Its authorities, and with DROVER_WEBHOOK_REGISTER=true all of them.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations]
    resourceNames: [drover]
    verbs: [get, patch]
  # Whether a namespace is going away: then nothing in it is protected. And which have admission switched off: answers to
  # approvals do not count there.
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get, list, watch]
  # Who may execute, revert, cancel, approve and drill which plan, and use which account.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
# Source: drover/templates/server.yaml
# It asks who somebody is and what they may do, and nothing else.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-server
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# Source: drover/templates/generated/rbac-bridge.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-bridge
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
    team: resilience
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-server }
subjects:
  - { kind: ServiceAccount, name: drover-server, namespace: drover-system }
---
# Source: drover/templates/generated/rbac-bridge.yaml
# The keys by which bridge and worker vouch for what passes through Temporal: the first bridge makes them. And the words by
# which this installation claims its cluster id.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-bridge-seal
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    resourceNames: [drover-seal]
    verbs: [get]
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [create]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-claim]
    verbs: [get, update]
  # By which bridges know of each other.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, delete, list, patch]
---
# Source: drover/templates/generated/rbac-worker.yaml
# The keys by which the worker tells what bridge and worker vouch for from what was forged, and the words by which this
# installation claims its cluster id.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-seal
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    resourceNames: [drover-claim]
    verbs: [get]
---
# Source: drover/templates/generated/webhook-rbac.yaml
# What the bridge may do beyond deploy/rbac/bridge.yaml when it serves admission: keep its certificates and tell the API
# server about them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-webhook
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# It acts as these accounts and no others.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-impersonate
  namespace: shop
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-account-users
  namespace: shop
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# It acts as these accounts and no others.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-impersonate
  namespace: bank
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
    team: resilience
rules:
  - { apiGroups: [''], resources: [configmaps], resourceNames: [drover-server], verbs: [get] }
---
# Source: drover/templates/generated/rbac-bridge.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-bridge-seal
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# Source: drover/templates/generated/rbac-worker.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-seal
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# The worker reads the runs' snapshots here and keeps the state before actions.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-plans
  namespace: shop
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
  # Looks up, before a run starts, the values of parameters with valueFrom.
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# Source: drover/templates/plan-namespaces.yaml
# Who may run plans here, as these accounts.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-operators
  namespace: shop
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# The worker reads the runs' snapshots here and keeps the state before actions.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-plans
  namespace: bank
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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

---
# Source: drover/templates/server.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-server-address
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: drover
    app.kubernetes.io/component: server
    team: resilience
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: drover-server-address }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'system:authenticated' }
---
# Source: drover/templates/bridge.yaml
# How people's browsers reach the codec endpoint. Put TLS before it: an Ingress or a Gateway.
apiVersion: v1
kind: Service
metadata:
  name: drover-codec
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# Source: drover/templates/server.yaml
apiVersion: v1
kind: Service
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
        helm.sh/chart: drover-0.2.0
        app.kubernetes.io/name: drover
        app.kubernetes.io/instance: drover
        app.kubernetes.io/version: "0.2.0"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/part-of: drover
        app.kubernetes.io/component: bridge
        team: resilience
        tier: control
      annotations:
        example.com/log: json
    spec:
      serviceAccountName: drover-bridge
      terminationGracePeriodSeconds: 45
      imagePullSecrets:
        - name: registry
      priorityClassName: dr-critical
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # Reads what is mounted from Secrets.
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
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
            - name: TEMPORAL_API_KEY
              valueFrom: { secretKeyRef: { name: temporal-key, key: api-key } }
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
            - { name: DROVER_HEALTH_HOST, value: 0.0.0.0 }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_WEBHOOK_HOST, value: 0.0.0.0 }
            - { name: DROVER_WEBHOOK_PORT, value: '9443' }
            # The chart keeps the configurations, so that they go with it; the bridge fills authorities in.
            - { name: DROVER_WEBHOOK_REGISTER, value: 'false' }
            - { name: DROVER_WEBHOOK_CERT, value: /etc/drover/webhook/tls.crt }
            - { name: DROVER_WEBHOOK_KEY, value: /etc/drover/webhook/tls.key }
            - { name: DROVER_WEBHOOK_CA, value: /etc/drover/webhook/ca.crt }
            - { name: DROVER_CODEC_HOST, value: 0.0.0.0 }
            - { name: DROVER_CODEC_PORT, value: '8082' }
            - { name: DROVER_CODEC_ORIGINS, value: "https://temporal.example.com" }
            - { name: DROVER_AUTHORIZATION, value: "Warn" }
            - { name: DROVER_HISTORY_LIMIT, value: "10" }
            - { name: DROVER_PLAN_WAIT, value: "1m" }
            - { name: DROVER_PREVIOUS_CONTROLLER, value: "" }
            - { name: DROVER_START_WINDOW, value: "2000" }
          ports:
            - { name: health, containerPort: 8081 }
            - { name: webhook, containerPort: 9443 }
            - { name: codec, containerPort: 8082 }
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 10
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 5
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
            - mountPath: /etc/drover/server
              name: server
              readOnly: true
            - mountPath: /etc/drover/encryption
              name: encryption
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
        - name: webhook
          secret:
            defaultMode: 288
            secretName: drover-webhook-cert
---
# Source: drover/templates/server.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-server
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
        helm.sh/chart: drover-0.2.0
        app.kubernetes.io/name: drover
        app.kubernetes.io/instance: drover
        app.kubernetes.io/version: "0.2.0"
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/part-of: drover
        app.kubernetes.io/component: server
        team: resilience
    spec:
      serviceAccountName: drover-server
      terminationGracePeriodSeconds: 30
      imagePullSecrets:
        - name: registry
      priorityClassName: dr-critical
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # Reads what is mounted from Secrets.
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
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
            - { name: DROVER_HEALTH_HOST, value: 0.0.0.0 }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - name: DROVER_STORE_URL
              valueFrom: { secretKeyRef: { name: drover-server-store, key: url } }
            - { name: DROVER_STORE_KEYS, value: /etc/drover/keys }
            - { name: DROVER_HOST, value: 0.0.0.0 }
            - { name: DROVER_TLS_CERT, value: /etc/drover/tls/tls.crt }
            - { name: DROVER_TLS_KEY, value: /etc/drover/tls/tls.key }
            - { name: DROVER_BRIDGE_ACCOUNT, value: drover-system/drover-bridge }
            - { name: DROVER_WORKER_ACCOUNT, value: drover-system/drover-worker }
            - { name: DROVER_PUBLIC_URL, value: "https://tasks.example.com" }
            - { name: DROVER_PUBLIC_HOST, value: 0.0.0.0 }
            - { name: DROVER_PUBLIC_TLS_CERT, value: /etc/drover/tls/tls.crt }
            - { name: DROVER_PUBLIC_TLS_KEY, value: /etc/drover/tls/tls.key }
            - { name: DROVER_STORE_CONNECTIONS, value: "20" }
          ports:
            - { name: health, containerPort: 8081 }
            - { name: https, containerPort: 8444 }
            - { name: tasks, containerPort: 8445 }
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 10
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 5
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
        helm.sh/chart: drover-0.2.0
        app.kubernetes.io/name: drover
        app.kubernetes.io/instance: drover
        app.kubernetes.io/version: "0.2.0"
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
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # Reads what is mounted from Secrets.
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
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
            - name: TEMPORAL_API_KEY
              valueFrom: { secretKeyRef: { name: temporal-key, key: api-key } }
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
            - { name: DROVER_HEALTH_HOST, value: 0.0.0.0 }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_SHUTDOWN_GRACE_SECONDS, value: "120" }
            - { name: DROVER_TEMPORAL_UI, value: "temporal.example.com:443" }
            - { name: DROVER_EGRESS_ALLOW, value: "*.example.com,10.20.0.0/16" }
            - { name: DROVER_EGRESS_DENY, value: "db.example.com" }
            - { name: DROVER_EGRESS_NEVER, value: "drover-codec.drover-system:80,drover-webhook.drover-system:443,temporal.example.com:443" }
            - { name: DROVER_BUILD_ID, value: "0.2.0-blue" }
            - { name: DROVER_MAX_ACTIVITIES, value: "400" }
            - { name: DROVER_PIN_RUNS, value: "true" }
            - name: HTTP_AGENT
              value: drover
          ports:
            - { name: health, containerPort: 8081 }
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 10
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 5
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
# Source: drover/templates/generated/webhook-configurations.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: drover
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
        expression: 'request.operation != "UPDATE" || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requested-by"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requested-by"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/authorized-as" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/authorized-as"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/authorized-as" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/authorized-as"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/cancel-requested-by"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/cancel-requested-by"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/nested-in" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/nested-in"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/nested-in" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/nested-in"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/key" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/key"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/key" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/key"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/execution-uid" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/execution-uid"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/execution-uid" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/execution-uid"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/approvals" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/approvals"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/approvals" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/approvals"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/approve" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/approve"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/approve" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/approve"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/reject" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/reject"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/reject" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/reject"] : "")'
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
        expression: '((has(object.metadata.annotations) && "dr.bkbcs.tencent.com/cancel" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/cancel"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/cancel" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/cancel"] : "")) && !((has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requested-by"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requested-by"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/requester" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/requester"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/authorized-as" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/authorized-as"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/authorized-as" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/authorized-as"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-requested-by" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/cancel-requested-by"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/cancel-requested-by" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/cancel-requested-by"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/nested-in" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/nested-in"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/nested-in" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/nested-in"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/key" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/key"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/key" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/key"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/admission" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/admission"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/execution-uid" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/execution-uid"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/execution-uid" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/execution-uid"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/approvals" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/approvals"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/approvals" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/approvals"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/approve" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/approve"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/approve" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/approve"] : "") || (has(object.metadata.annotations) && "dr.bkbcs.tencent.com/reject" in object.metadata.annotations ? "=" + object.metadata.annotations["dr.bkbcs.tencent.com/reject"] : "") != (has(oldObject.metadata.annotations) && "dr.bkbcs.tencent.com/reject" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["dr.bkbcs.tencent.com/reject"] : ""))'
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
        expression: 'request.operation != "UPDATE" || (has(object.metadata.annotations) && "iac.drover.dev/requests" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/requests"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/requests" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/requests"] : "") || (has(object.metadata.annotations) && "iac.drover.dev/resolve" in object.metadata.annotations ? "=" + object.metadata.annotations["iac.drover.dev/resolve"] : "") != (has(oldObject.metadata.annotations) && "iac.drover.dev/resolve" in oldObject.metadata.annotations ? "=" + oldObject.metadata.annotations["iac.drover.dev/resolve"] : "")'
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    sideEffects: None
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
# An authority of its own, which outlives many certificates: all bridges are trusted while they take a new one over.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: drover-self-signed
  namespace: drover-system
  labels:
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
    helm.sh/chart: drover-0.2.0
    app.kubernetes.io/name: drover
    app.kubernetes.io/instance: drover
    app.kubernetes.io/version: "0.2.0"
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
        description: Nothing is started, cancelled or shown in status. Runs that go
          on are not disturbed.
        runbook_url: docs/operate/runbooks.md#drovernobridge
        summary: No bridge of Drover is ready
      expr: absent(drover_ready{program="bridge"} == 1)
      for: 2m
      labels:
        severity: critical
    - alert: DroverNoWorker
      annotations:
        description: All runs stand still, and go on where they were when a worker is
          back.
        runbook_url: docs/operate/runbooks.md#drovernoworker
        summary: No worker of Drover is ready
      expr: absent(drover_ready{program="worker"} == 1)
      for: 2m
      labels:
        severity: critical
    - alert: DroverNotReady
      annotations:
        description: '{{ $labels.instance }} runs and says on /readyz what it lacks.
          The others do its work.'
        runbook_url: docs/operate/runbooks.md#drovernotready
        summary: A {{ $labels.program }} of Drover is not ready
      expr: drover_ready == 0
      for: 10m
      labels:
        severity: warning
    - alert: DroverTemporalUnreachable
      annotations:
        description: Nothing starts, and cancels do not arrive. Runs go on once Temporal
          answers again.
        runbook_url: docs/operate/runbooks.md#drovertemporalunreachable
        summary: No bridge of Drover reaches Temporal
      expr: max(drover_bridge_temporal_reachable) == 0
      for: 2m
      labels:
        severity: critical
    - alert: DroverPollsFail
      annotations:
        description: '{{ $value | humanizePercentage }} of their polls of Temporal fail.'
        runbook_url: docs/operate/runbooks.md#droverpollsfail
        summary: Workers of Drover cannot fetch their tasks
      expr: |-
        sum(rate(temporal_long_request_failure_total[5m]))
          / sum(rate(temporal_long_request_total[5m])) > 0.5
      for: 10m
      labels:
        severity: warning
    - alert: DroverRunsWithoutWorker
      annotations:
        description: Workers may be ready and still be of another build than a pinned
          run, or in another Temporal namespace.
        runbook_url: docs/operate/runbooks.md#droverrunswithoutworker
        summary: No worker takes the tasks of {{ $value }} runs of Drover
      expr: max(drover_bridge_runs_stalled{reason="NoWorker"}) > 0
      for: 2m
      labels:
        severity: critical
    - alert: DroverRunsStalled
      annotations:
        description: They do not wait for a person. Condition Progressing of each says
          what is wrong.
        runbook_url: docs/operate/runbooks.md#droverrunsstalled
        summary: '{{ $value }} executions of Drover cannot go on: {{ $labels.reason
          }}'
      expr: |-
        max by (reason) (
          drover_bridge_runs_stalled{reason!~"NoWorker|WaitingForTurn|Starting|Settling|PlanNotObserved"}
        ) > 0
      for: 15m
      labels:
        severity: critical
    - alert: DroverWorkflowCodeFails
      annotations:
        description: '{{ $labels.failure_reason }}: the code does not fit runs that
          have begun, or has a fault. These runs stand still.'
        runbook_url: docs/operate/runbooks.md#droverworkflowcodefails
        summary: Code of {{ $labels.workflow_type }} fails in the workers of Drover
      expr: sum by (workflow_type, failure_reason) (increase(temporal_workflow_task_execution_failed_total[10m]))
        > 2
      for: 5m
      labels:
        severity: critical
    - alert: DroverStatusLate
      annotations:
        description: What is shown is true and old. Runs wait with their end until it
          is written.
        runbook_url: docs/operate/runbooks.md#droverstatuslate
        summary: Status shows what runs of Drover do with {{ $value | humanizeDuration
          }} delay
      expr: histogram_quantile(0.99, sum by (le) (rate(drover_bridge_mirror_lag_seconds_bucket[10m])))
        > 30
      for: 10m
      labels:
        severity: warning
    - alert: DroverStartsWait
      annotations:
        description: More is begun than workers take up. Each starts by itself, or ends
          with StartDeadlineExceeded.
        runbook_url: docs/operate/runbooks.md#droverstartswait
        summary: '{{ $value }} executions of Drover wait for their turn'
      expr: max(drover_bridge_starts_waiting) > 0
      for: 15m
      labels:
        severity: warning
    - alert: DroverQueueFull
      annotations:
        description: '{{ $value }} objects at least have waited for ten minutes to be
          looked at.'
        runbook_url: docs/operate/runbooks.md#droverqueuefull
        summary: A bridge of Drover does not keep up with {{ $labels.kind }}
      expr: max by (kind) (min_over_time(drover_bridge_queue_depth[10m])) > 100
      for: 5m
      labels:
        severity: warning
    - alert: DroverWorkersFull
      annotations:
        description: Actions of queue {{ $labels.task_queue }} wait until others have
          ended.
        runbook_url: docs/operate/runbooks.md#droverworkersfull
        summary: All slots of the workers of Drover are taken
      expr: sum by (task_queue) (temporal_worker_task_slots_available{worker_type="ActivityWorker"})
        == 0
      for: 10m
      labels:
        severity: warning
    - alert: DroverLockHeldLong
      annotations:
        description: '{{ $labels.instance }} is busy with one object for {{ $value |
          humanizeDuration }}, and what concerns it waits.'
        runbook_url: docs/operate/runbooks.md#droverlockheldlong
        summary: A bridge of Drover is stuck with an object
      expr: max by (instance) (drover_bridge_lock_longest_held_seconds) > 120
      for: 5m
      labels:
        severity: warning
    - alert: DroverPlanHeldByNobody
      annotations:
        description: No execution of these plans can start. The bridge usually frees
          them within seconds.
        runbook_url: docs/operate/runbooks.md#droverplanheldbynobody
        summary: '{{ $value }} plans are held by executions that are over'
      expr: max(drover_bridge_plans_held{by="nobody"}) > 0
      for: 15m
      labels:
        severity: critical
    - alert: DroverAdmissionFails
      annotations:
        description: The API server refuses what was asked, a new execution too.
        runbook_url: docs/operate/runbooks.md#droveradmissionfails
        summary: 'Admission of Drover gives no response: {{ $labels.reason }}'
      expr: sum by (reason) (rate(drover_bridge_admission_failures_total{reason!="invalid"}[5m]))
        > 0
      for: 5m
      labels:
        severity: critical
    - alert: DroverAdmissionSlow
      annotations:
        description: The API server gives up after five seconds, and refuses.
        runbook_url: docs/operate/runbooks.md#droveradmissionslow
        summary: Admission reviews of Drover take {{ $value | humanizeDuration }}
      expr: histogram_quantile(0.99, sum by (le) (rate(drover_bridge_admission_seconds_bucket[5m])))
        > 2
      for: 10m
      labels:
        severity: warning
    - alert: DroverCertificateExpires
      annotations:
        description: '{{ $labels.instance }} serves a certificate with {{ $value | humanizePercentage
          }} of its life left. When it is over, the API server refuses every change
          of plans and executions.'
        runbook_url: docs/operate/runbooks.md#drovercertificateexpires
        summary: The certificate of Drover's admission runs out and is not renewed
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
        description: '{{ $labels.instance }} cannot tell genuine tasks from forged ones,
          and does nothing.'
        runbook_url: docs/operate/runbooks.md#droversealkeysmissing
        summary: A {{ $labels.program }} of Drover has no keys of seals
      expr: min by (program, instance) (drover_seal_keys) == 0
      for: 2m
      labels:
        severity: critical
    - alert: DroverSealKeysUnread
      annotations:
        description: '{{ $labels.instance }} goes on with those of {{ $value | humanizeDuration
          }} ago; a new key will be unknown to it.'
        runbook_url: docs/operate/runbooks.md#droversealkeysunread
        summary: A {{ $labels.program }} of Drover cannot read the keys of seals again
      expr: time() - min by (program, instance) (drover_seal_last_read_timestamp_seconds)
        > 300
      for: 5m
      labels:
        severity: warning
    - alert: DroverApiThrottled
      annotations:
        description: It answers {{ $value | humanize }} requests a second with 429;
          they are made again later.
        runbook_url: docs/operate/runbooks.md#droverapithrottled
        summary: The API server slows the {{ $labels.program }} of Drover down
      expr: sum by (program) (rate(drover_api_requests_total{code="429"}[5m])) > 0.1
      for: 10m
      labels:
        severity: warning
    - alert: DroverApiFails
      annotations:
        description: '{{ $value | humanizePercentage }} of its requests get an error
          or no answer.'
        runbook_url: docs/operate/runbooks.md#droverapifails
        summary: The API server fails the {{ $labels.program }} of Drover
      expr: |-
        sum by (program) (rate(drover_api_requests_total{code=~"5..|unreachable"}[5m]))
          / sum by (program) (rate(drover_api_requests_total[5m])) > 0.1
      for: 10m
      labels:
        severity: warning
    - alert: DroverCacheStale
      annotations:
        description: '{{ $labels.instance }} has got no event for {{ $value | humanizeDuration
          }}, though a quiet API server sends one a minute. What it decides may be out
          of date.'
        runbook_url: docs/operate/runbooks.md#drovercachestale
        summary: A bridge of Drover hears nothing of {{ $labels.kind }}
      expr: time() - min by (kind, instance) (drover_bridge_cache_last_event_timestamp_seconds)
        > 600
      for: 5m
      labels:
        severity: warning
    - alert: DroverRetentionBehind
      annotations:
        description: More end than are removed, or removing fails. They take memory
          of the bridge and of the API server.
        runbook_url: docs/operate/runbooks.md#droverretentionbehind
        summary: Drover does not keep up with removing ended executions
      expr: |-
        max(drover_bridge_retention_due) > 1000
          or time() - (max(drover_bridge_retention_last_pass_timestamp_seconds) > 0) > 7200
      for: 1h
      labels:
        severity: warning
    - alert: DroverMemoryNearLimit
      annotations:
        description: '{{ $labels.instance }} uses {{ $value | humanizePercentage }}
          of its limit. It is killed beyond it and started again; nothing is lost.'
        runbook_url: docs/operate/runbooks.md#drovermemorynearlimit
        summary: A {{ $labels.program }} of Drover is about to run out of memory
      expr: process_resident_memory_bytes / on (job, instance) group_right () drover_memory_limit_bytes
        > 0.9
      for: 10m
      labels:
        severity: warning
