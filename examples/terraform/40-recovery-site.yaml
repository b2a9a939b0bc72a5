# A plan that builds a recovery site with Terraform and switches to it. A revert destroys what the plan has built.
apiVersion: iac.drover.dev/v1alpha1
kind: Workspace
metadata:
  name: recovery-site
  namespace: iac
spec:
  serviceAccountName: infra
  configuration:
    files:
      main.tf: |
        variable "site" {
          type = string
        }

        variable "replicas" {
          type    = number
          default = 2
        }

        resource "terraform_data" "database" {
          input = "db.${var.site}.example"
        }

        resource "terraform_data" "server" {
          count = var.replicas
          input = "server-${count.index}.${var.site}.example"
        }

        output "database" {
          value = terraform_data.database.output
        }

        output "servers" {
          value = length(terraform_data.server)
        }
  autoApply: true
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata:
  name: move-to-recovery-site
  namespace: iac
spec:
  parameters:
    - name: site
      default: south
  actions:
    - name: site
      type: Terraform
      terraform:
        workspaceRef:
          name: recovery-site
        variables:
          - key: site
            value: '{{ .params.site }}'
        undo: Destroy
    # Applications read the current database address from here. A revert restores the previous address.
    - name: switch
      type: KubernetesResource
      resource:
        operation: Apply
        manifest: |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: database
            namespace: iac
          data:
            address: '{{ .outputs.site.tf.database }}'
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata:
  name: move-to-recovery-site
  namespace: iac
spec:
  serviceAccountName: mover
  stages:
    - name: move
      workflows:
        - workflowRef:
            name: move-to-recovery-site
---
# The plan acts as its own ServiceAccount. The Terraform engine acts as the workspace's ServiceAccount.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mover
  namespace: iac
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: mover
  namespace: iac
rules:
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [get, create, patch, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: mover
  namespace: iac
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: mover
subjects:
  - kind: ServiceAccount
    name: mover
    namespace: iac
