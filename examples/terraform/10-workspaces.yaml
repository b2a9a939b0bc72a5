# Two workspaces that use only the built-in provider, so they download nothing and change no real infrastructure.
apiVersion: iac.drover.dev/v1alpha1
kind: Workspace
metadata:
  name: network
  namespace: iac
spec:
  serviceAccountName: infra
  configuration:
    files:
      main.tf: |
        variable "site" {
          type    = string
          default = "north"
        }

        variable "subnets" {
          type = map(string)
          default = {
            "a b"    = "10.0.1.0/24"
            "edge/1" = "10.0.2.0/24"
            "x:y.z"  = "10.0.3.0/24"
          }
        }

        # Links that take a few seconds to create, so that you can watch an apply in progress.
        variable "links" {
          type    = number
          default = 0
        }

        variable "pause" {
          type    = number
          default = 10
        }

        resource "terraform_data" "network" {
          input            = var.site
          triggers_replace = [var.site]
        }

        resource "terraform_data" "subnet" {
          for_each = var.subnets
          input    = each.value
        }

        resource "terraform_data" "link" {
          for_each = toset([for n in range(var.links) : "link ${n}"])

          provisioner "local-exec" {
            command = "sleep ${var.pause}"
          }
        }

        output "network" {
          value = terraform_data.network.id
        }

        output "subnets" {
          value = { for name, subnet in terraform_data.subnet : name => subnet.output }
        }
  outputsSharing: specific
  outputsAllowed: [app]
  runTasks:
    - { name: few-destroyed, stages: [post_plan], enforcementLevel: mandatory }
  notifications:
    - { name: hook, events: [approval_required, task_completed, task_failed] }
  approval: { timeout: 24h }
---
apiVersion: iac.drover.dev/v1alpha1
kind: Workspace
metadata:
  name: app
  namespace: iac
spec:
  serviceAccountName: infra
  configuration:
    files:
      # Each remoteData entry is available here as a data source.
      main.tf: |
        variable "flag" {
          type        = string
          description = "A file whose content becomes an output."
          default     = "/nonexistent"
        }

        resource "terraform_data" "service" {
          for_each = data.terraform_remote_state.network.outputs.subnets
          input    = "${each.key} on ${each.value}"
        }

        output "network" {
          value = data.terraform_remote_state.network.outputs.network
        }

        output "flag" {
          value = fileexists(var.flag) ? file(var.flag) : "none"
        }
  remoteData:
    - { dataName: network, sourceWorkspace: network }
  autoApply: true
  # A plan that destroys more waits for a user.
  maxAutoDestroy: 5
