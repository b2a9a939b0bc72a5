# Generated from the definitions of the operator. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obclusters.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBCluster
    listKind: OBClusterList
    plural: obclusters
    singular: obcluster
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: ClusterName
          jsonPath: .spec.clusterName
          type: string
          description: spec.clusterName
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow in progress.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: The current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Number of retries of the flow.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Why a flow is, or is not, in progress.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: An OceanBase cluster.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              type: object
              properties:
                clusterName:
                  description: The name of the cluster in the database; also the prefix of child object names.
                  type: string
                clusterId:
                  description: Numeric ID of the cluster.
                  default: 0
                  type: integer
                  format: int64
                  minimum: 0
                backupVolume:
                  description: Backup volume, mounted in each new server.
                  type: object
                  properties:
                    volume:
                      description: A Pod volume.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - volume
                serviceAccount:
                  description: The ServiceAccount of the Pods.
                  default: default
                  type: string
                observer:
                  description: Template for each server.
                  type: object
                  properties:
                    image:
                      description: The OceanBase container image.
                      type: string
                    resource:
                      description: Compute resources of the container.
                      type: object
                      properties:
                        cpu:
                          description: CPU.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                    storage:
                      description: The server's volumes.
                      type: object
                      properties:
                        dataStorage:
                          description: Volume for data.
                          type: object
                          properties:
                            storageClass:
                              description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                              type: string
                            size:
                              description: Size of the volume.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        redoLogStorage:
                          description: Volume for the redo log.
                          type: object
                          properties:
                            storageClass:
                              description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                              type: string
                            size:
                              description: Size of the volume.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        logStorage:
                          description: Volume for log files.
                          type: object
                          properties:
                            storageClass:
                              description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                              type: string
                            size:
                              description: Size of the volume.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                      required:
                        - dataStorage
                        - redoLogStorage
                        - logStorage
                    podFields:
                      description: Additional fields, labels and annotations for new Pods.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - image
                    - resource
                    - storage
                monitor:
                  description: A monitoring sidecar for each new server.
                  type: object
                  properties:
                    image:
                      description: The agent's container image.
                      type: string
                    resource:
                      description: Compute resources of the container.
                      type: object
                      properties:
                        cpu:
                          description: CPU.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                  required:
                    - image
                    - resource
                parameters:
                  description: Database parameters.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Name of the setting.
                        type: string
                      value:
                        description: Value of the setting.
                        type: string
                    required:
                      - name
                      - value
                topology:
                  description: The cluster's zones.
                  minItems: 1
                  type: array
                  items:
                    description: A zone.
                    type: object
                    properties:
                      zone:
                        description: The name of the zone.
                        type: string
                      nodeSelector:
                        description: Node selector, as in a Pod spec.
                        type: object
                        additionalProperties:
                          type: string
                      affinity:
                        description: Affinity, as in a Pod spec.
                        x-kubernetes-preserve-unknown-fields: true
                        type: object
                      tolerations:
                        description: Tolerations, as in a Pod spec.
                        type: array
                        items:
                          description: A toleration.
                          x-kubernetes-preserve-unknown-fields: true
                          type: object
                      k8sCluster:
                        description: Not supported.
                        type: string
                      replica:
                        description: Number of servers in the zone.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 200
                      observer:
                        description: Template for each server.
                        type: object
                        properties:
                          image:
                            description: The OceanBase container image.
                            type: string
                          resource:
                            description: Compute resources of the container.
                            type: object
                            properties:
                              cpu:
                                description: CPU.
                                x-kubernetes-preserve-unknown-fields: true
                              memory:
                                description: Memory.
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                              - memory
                          storage:
                            description: The server's volumes.
                            type: object
                            properties:
                              dataStorage:
                                description: Volume for data.
                                type: object
                                properties:
                                  storageClass:
                                    description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                                    type: string
                                  size:
                                    description: Size of the volume.
                                    x-kubernetes-preserve-unknown-fields: true
                                required:
                                  - size
                              redoLogStorage:
                                description: Volume for the redo log.
                                type: object
                                properties:
                                  storageClass:
                                    description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                                    type: string
                                  size:
                                    description: Size of the volume.
                                    x-kubernetes-preserve-unknown-fields: true
                                required:
                                  - size
                              logStorage:
                                description: Volume for log files.
                                type: object
                                properties:
                                  storageClass:
                                    description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                                    type: string
                                  size:
                                    description: Size of the volume.
                                    x-kubernetes-preserve-unknown-fields: true
                                required:
                                  - size
                            required:
                              - dataStorage
                              - redoLogStorage
                              - logStorage
                          podFields:
                            description: Additional fields, labels and annotations for new Pods.
                            x-kubernetes-preserve-unknown-fields: true
                            type: object
                        required:
                          - image
                          - resource
                          - storage
                      monitor:
                        description: A monitoring sidecar for each new server.
                        type: object
                        properties:
                          image:
                            description: The agent's container image.
                            type: string
                          resource:
                            description: Compute resources of the container.
                            type: object
                            properties:
                              cpu:
                                description: CPU.
                                x-kubernetes-preserve-unknown-fields: true
                              memory:
                                description: Memory.
                                x-kubernetes-preserve-unknown-fields: true
                            required:
                              - memory
                        required:
                          - image
                          - resource
                    required:
                      - zone
                      - replica
                userSecrets:
                  description: Names of Secrets with the key `password`, by user.
                  type: object
                  properties:
                    root:
                      description: Secret for root; you must create it.
                      type: string
                    proxyro:
                      description: Secret for proxyro; created if missing.
                      type: string
                    monitor:
                      description: Secret for monitor; created if missing.
                      type: string
                    operator:
                      description: Secret for operator; created if missing.
                      type: string
                  required:
                    - root
                scenario:
                  description: Accepted but ignored.
                  default: htap
                  type: string
              required:
                - clusterName
                - observer
                - topology
                - userSecrets
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: The object's current activity or state.
                  type: string
                operationContext:
                  description: The flow in progress. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: The flow's tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first task starts.
                      type: string
                    idx:
                      description: Number of tasks that have started.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow succeeds.
                      type: string
                    failureRule:
                      description: What happens after a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Number of retries in this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Number of retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Sequence number of this flow run within the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: The flow's plan, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Name of the item.
                            type: string
                          task:
                            description: The item's current task.
                            type: string
                          taskStatus:
                            description: Progress of the item.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task started.
                      type: string
                      format: date-time
                    taskStartTimes:
                      description: When each task up to the current one started. Empty for a task that ended between two status updates.
                      type: array
                      items:
                        type: string
                    deadline:
                      description: When the task fails if it has not finished. Absent while the deadline clock is stopped.
                      type: string
                      format: date-time
                    message:
                      description: What the task is waiting for, or the last error.
                      type: string
                    waits:
                      description: What the object waits for. Lists the first 20 waits.
                      maxItems: 20
                      type: array
                      items:
                        type: object
                        properties:
                          reason:
                            description: Stable CamelCase reason.
                            type: string
                          step:
                            description: The step that waits. Absent if the whole object does.
                            type: string
                          since:
                            description: When the wait began.
                            type: string
                          until:
                            description: When the wait ends by itself.
                            type: string
                          subjects:
                            description: Names of what is awaited, at most 20.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          requests:
                            description: The requests that end the wait.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          message:
                            description: The wait in words, which may change in any release.
                            type: string
                          cause:
                            description: Why it became necessary, in words.
                            type: string
                        required:
                          - reason
                observedGeneration:
                  description: The last generation that was fully reconciled.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Human-readable details.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                edits:
                  description: The record of the fields that no flow changes.
                  type: object
                  properties:
                    inEffect:
                      description: Digests of the values that the running object has, by path.
                      type: object
                      additionalProperties:
                        type: string
                    found:
                      description: Digests of the values that are older than this record, by path.
                      type: object
                      additionalProperties:
                        type: string
                    ignored:
                      description: The edits that have no effect, and what to do about them.
                      type: array
                      items:
                        type: string
                image:
                  description: The image that is running.
                  default: ""
                  type: string
                obzones:
                  description: The cluster's zones.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      zone:
                        description: Name of the OBZone.
                        type: string
                      status:
                        description: Status of the OBZone.
                        type: string
                    required:
                      - zone
                      - status
                parameters:
                  description: The parameters that have an OBParameter.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Name of the setting.
                        type: string
                      value:
                        description: Value of the setting.
                        type: string
                    required:
                      - name
                      - value
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obzones.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBZone
    listKind: OBZoneList
    plural: obzones
    singular: obzone
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: ClusterName
          jsonPath: .spec.clusterName
          type: string
          description: spec.clusterName
        - name: ZoneName
          jsonPath: .spec.topology.zone
          type: string
          description: spec.topology.zone
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow in progress.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: The current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Number of retries of the flow.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Why a flow is, or is not, in progress.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A zone of a cluster. Created by its OBCluster.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              type: object
              properties:
                clusterName:
                  description: The name of the cluster in the database; also the prefix of child object names.
                  type: string
                clusterId:
                  description: Numeric ID of the cluster.
                  default: 0
                  type: integer
                  format: int64
                  minimum: 0
                backupVolume:
                  description: Backup volume, mounted in each new server.
                  type: object
                  properties:
                    volume:
                      description: A Pod volume.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - volume
                serviceAccount:
                  description: The ServiceAccount of the Pods.
                  default: default
                  type: string
                topology:
                  description: A zone.
                  type: object
                  properties:
                    zone:
                      description: The name of the zone.
                      type: string
                    nodeSelector:
                      description: Node selector, as in a Pod spec.
                      type: object
                      additionalProperties:
                        type: string
                    affinity:
                      description: Affinity, as in a Pod spec.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                    tolerations:
                      description: Tolerations, as in a Pod spec.
                      type: array
                      items:
                        description: A toleration.
                        x-kubernetes-preserve-unknown-fields: true
                        type: object
                    k8sCluster:
                      description: Not supported.
                      type: string
                    replica:
                      description: Number of servers in the zone.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 200
                    observer:
                      description: Template for each server.
                      type: object
                      properties:
                        image:
                          description: The OceanBase container image.
                          type: string
                        resource:
                          description: Compute resources of the container.
                          type: object
                          properties:
                            cpu:
                              description: CPU.
                              x-kubernetes-preserve-unknown-fields: true
                            memory:
                              description: Memory.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - memory
                        storage:
                          description: The server's volumes.
                          type: object
                          properties:
                            dataStorage:
                              description: Volume for data.
                              type: object
                              properties:
                                storageClass:
                                  description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                                  type: string
                                size:
                                  description: Size of the volume.
                                  x-kubernetes-preserve-unknown-fields: true
                              required:
                                - size
                            redoLogStorage:
                              description: Volume for the redo log.
                              type: object
                              properties:
                                storageClass:
                                  description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                                  type: string
                                size:
                                  description: Size of the volume.
                                  x-kubernetes-preserve-unknown-fields: true
                              required:
                                - size
                            logStorage:
                              description: Volume for log files.
                              type: object
                              properties:
                                storageClass:
                                  description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                                  type: string
                                size:
                                  description: Size of the volume.
                                  x-kubernetes-preserve-unknown-fields: true
                              required:
                                - size
                          required:
                            - dataStorage
                            - redoLogStorage
                            - logStorage
                        podFields:
                          description: Additional fields, labels and annotations for new Pods.
                          x-kubernetes-preserve-unknown-fields: true
                          type: object
                      required:
                        - image
                        - resource
                        - storage
                    monitor:
                      description: A monitoring sidecar for each new server.
                      type: object
                      properties:
                        image:
                          description: The agent's container image.
                          type: string
                        resource:
                          description: Compute resources of the container.
                          type: object
                          properties:
                            cpu:
                              description: CPU.
                              x-kubernetes-preserve-unknown-fields: true
                            memory:
                              description: Memory.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - memory
                      required:
                        - image
                        - resource
                  required:
                    - zone
                    - replica
                observerTemplate:
                  description: Template for each server.
                  type: object
                  properties:
                    image:
                      description: The OceanBase container image.
                      type: string
                    resource:
                      description: Compute resources of the container.
                      type: object
                      properties:
                        cpu:
                          description: CPU.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                    storage:
                      description: The server's volumes.
                      type: object
                      properties:
                        dataStorage:
                          description: Volume for data.
                          type: object
                          properties:
                            storageClass:
                              description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                              type: string
                            size:
                              description: Size of the volume.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        redoLogStorage:
                          description: Volume for the redo log.
                          type: object
                          properties:
                            storageClass:
                              description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                              type: string
                            size:
                              description: Size of the volume.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        logStorage:
                          description: Volume for log files.
                          type: object
                          properties:
                            storageClass:
                              description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                              type: string
                            size:
                              description: Size of the volume.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                      required:
                        - dataStorage
                        - redoLogStorage
                        - logStorage
                    podFields:
                      description: Additional fields, labels and annotations for new Pods.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - image
                    - resource
                    - storage
                monitorTemplate:
                  description: A monitoring sidecar for each new server.
                  type: object
                  properties:
                    image:
                      description: The agent's container image.
                      type: string
                    resource:
                      description: Compute resources of the container.
                      type: object
                      properties:
                        cpu:
                          description: CPU.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                  required:
                    - image
                    - resource
              required:
                - clusterName
                - topology
                - observerTemplate
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: The object's current activity or state.
                  type: string
                operationContext:
                  description: The flow in progress. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: The flow's tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first task starts.
                      type: string
                    idx:
                      description: Number of tasks that have started.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow succeeds.
                      type: string
                    failureRule:
                      description: What happens after a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Number of retries in this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Number of retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Sequence number of this flow run within the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: The flow's plan, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Name of the item.
                            type: string
                          task:
                            description: The item's current task.
                            type: string
                          taskStatus:
                            description: Progress of the item.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task started.
                      type: string
                      format: date-time
                    taskStartTimes:
                      description: When each task up to the current one started. Empty for a task that ended between two status updates.
                      type: array
                      items:
                        type: string
                    deadline:
                      description: When the task fails if it has not finished. Absent while the deadline clock is stopped.
                      type: string
                      format: date-time
                    message:
                      description: What the task is waiting for, or the last error.
                      type: string
                    waits:
                      description: What the object waits for. Lists the first 20 waits.
                      maxItems: 20
                      type: array
                      items:
                        type: object
                        properties:
                          reason:
                            description: Stable CamelCase reason.
                            type: string
                          step:
                            description: The step that waits. Absent if the whole object does.
                            type: string
                          since:
                            description: When the wait began.
                            type: string
                          until:
                            description: When the wait ends by itself.
                            type: string
                          subjects:
                            description: Names of what is awaited, at most 20.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          requests:
                            description: The requests that end the wait.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          message:
                            description: The wait in words, which may change in any release.
                            type: string
                          cause:
                            description: Why it became necessary, in words.
                            type: string
                        required:
                          - reason
                observedGeneration:
                  description: The last generation that was fully reconciled.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Human-readable details.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                edits:
                  description: The record of the fields that no flow changes.
                  type: object
                  properties:
                    inEffect:
                      description: Digests of the values that the running object has, by path.
                      type: object
                      additionalProperties:
                        type: string
                    found:
                      description: Digests of the values that are older than this record, by path.
                      type: object
                      additionalProperties:
                        type: string
                    ignored:
                      description: The edits that have no effect, and what to do about them.
                      type: array
                      items:
                        type: string
                image:
                  description: The image that is running.
                  default: ""
                  type: string
                observers:
                  description: The zone's servers.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      server:
                        description: Address of the server.
                        type: string
                      status:
                        description: Status of the server.
                        type: string
                    required:
                      - server
                      - status
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: observers.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBServer
    listKind: OBServerList
    plural: observers
    singular: observer
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: PodIP
          jsonPath: .status.podIp
          type: string
          description: status.podIp
        - name: ZoneName
          jsonPath: .spec.zone
          type: string
          description: spec.zone
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow in progress.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: The current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Number of retries of the flow.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Why a flow is, or is not, in progress.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A server with its Pod and volumes. Created by its OBZone.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              type: object
              properties:
                clusterName:
                  description: The name of the cluster in the database; also the prefix of child object names.
                  type: string
                clusterId:
                  description: Numeric ID of the cluster.
                  default: 0
                  type: integer
                  format: int64
                  minimum: 0
                backupVolume:
                  description: Backup volume, mounted in each new server.
                  type: object
                  properties:
                    volume:
                      description: A Pod volume.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - volume
                serviceAccount:
                  description: The ServiceAccount of the Pods.
                  default: default
                  type: string
                zone:
                  description: The name of the zone.
                  type: string
                nodeSelector:
                  description: Node selector, as in a Pod spec.
                  type: object
                  additionalProperties:
                    type: string
                affinity:
                  description: Affinity, as in a Pod spec.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                tolerations:
                  description: Tolerations, as in a Pod spec.
                  type: array
                  items:
                    description: A toleration.
                    x-kubernetes-preserve-unknown-fields: true
                    type: object
                k8sCluster:
                  description: Not supported.
                  type: string
                observerTemplate:
                  description: Template for each server.
                  type: object
                  properties:
                    image:
                      description: The OceanBase container image.
                      type: string
                    resource:
                      description: Compute resources of the container.
                      type: object
                      properties:
                        cpu:
                          description: CPU.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                    storage:
                      description: The server's volumes.
                      type: object
                      properties:
                        dataStorage:
                          description: Volume for data.
                          type: object
                          properties:
                            storageClass:
                              description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                              type: string
                            size:
                              description: Size of the volume.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        redoLogStorage:
                          description: Volume for the redo log.
                          type: object
                          properties:
                            storageClass:
                              description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                              type: string
                            size:
                              description: Size of the volume.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                        logStorage:
                          description: Volume for log files.
                          type: object
                          properties:
                            storageClass:
                              description: Storage class. Changing it replaces the servers one at a time. An update that omits it keeps it, and `""` selects the default class.
                              type: string
                            size:
                              description: Size of the volume.
                              x-kubernetes-preserve-unknown-fields: true
                          required:
                            - size
                      required:
                        - dataStorage
                        - redoLogStorage
                        - logStorage
                    podFields:
                      description: Additional fields, labels and annotations for new Pods.
                      x-kubernetes-preserve-unknown-fields: true
                      type: object
                  required:
                    - image
                    - resource
                    - storage
                monitorTemplate:
                  description: A monitoring sidecar for each new server.
                  type: object
                  properties:
                    image:
                      description: The agent's container image.
                      type: string
                    resource:
                      description: Compute resources of the container.
                      type: object
                      properties:
                        cpu:
                          description: CPU.
                          x-kubernetes-preserve-unknown-fields: true
                        memory:
                          description: Memory.
                          x-kubernetes-preserve-unknown-fields: true
                      required:
                        - memory
                  required:
                    - image
                    - resource
              required:
                - clusterName
                - zone
                - observerTemplate
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: The object's current activity or state.
                  type: string
                operationContext:
                  description: The flow in progress. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: The flow's tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first task starts.
                      type: string
                    idx:
                      description: Number of tasks that have started.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow succeeds.
                      type: string
                    failureRule:
                      description: What happens after a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Number of retries in this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Number of retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Sequence number of this flow run within the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: The flow's plan, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Name of the item.
                            type: string
                          task:
                            description: The item's current task.
                            type: string
                          taskStatus:
                            description: Progress of the item.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task started.
                      type: string
                      format: date-time
                    taskStartTimes:
                      description: When each task up to the current one started. Empty for a task that ended between two status updates.
                      type: array
                      items:
                        type: string
                    deadline:
                      description: When the task fails if it has not finished. Absent while the deadline clock is stopped.
                      type: string
                      format: date-time
                    message:
                      description: What the task is waiting for, or the last error.
                      type: string
                    waits:
                      description: What the object waits for. Lists the first 20 waits.
                      maxItems: 20
                      type: array
                      items:
                        type: object
                        properties:
                          reason:
                            description: Stable CamelCase reason.
                            type: string
                          step:
                            description: The step that waits. Absent if the whole object does.
                            type: string
                          since:
                            description: When the wait began.
                            type: string
                          until:
                            description: When the wait ends by itself.
                            type: string
                          subjects:
                            description: Names of what is awaited, at most 20.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          requests:
                            description: The requests that end the wait.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          message:
                            description: The wait in words, which may change in any release.
                            type: string
                          cause:
                            description: Why it became necessary, in words.
                            type: string
                        required:
                          - reason
                observedGeneration:
                  description: The last generation that was fully reconciled.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Human-readable details.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                edits:
                  description: The record of the fields that no flow changes.
                  type: object
                  properties:
                    inEffect:
                      description: Digests of the values that the running object has, by path.
                      type: object
                      additionalProperties:
                        type: string
                    found:
                      description: Digests of the values that are older than this record, by path.
                      type: object
                      additionalProperties:
                        type: string
                    ignored:
                      description: The edits that have no effect, and what to do about them.
                      type: array
                      items:
                        type: string
                image:
                  description: The image that is running.
                  default: ""
                  type: string
                podPhase:
                  description: Phase of the server's Pod.
                  default: ""
                  type: string
                ready:
                  description: Whether the server's Pod is ready.
                  default: false
                  type: boolean
                podIp:
                  description: Last known IP address of the Pod.
                  default: ""
                  type: string
                serviceIp:
                  description: IP address of the server's Service, if it has one.
                  type: string
                cni:
                  description: The network plugin. With `calico` or `kube-ovn`, a new Pod can keep the IP.
                  type: string
                nodeIp:
                  description: IP address of the node.
                  default: ""
                  type: string
                nodeName:
                  description: Name of the node.
                  type: string
                obStatus:
                  description: Status of the server as reported by the database.
                  type: string
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obparameters.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBParameter
    listKind: OBParameterList
    plural: obparameters
    singular: obparameter
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: ClusterName
          jsonPath: .spec.clusterName
          type: string
          description: spec.clusterName
        - name: Key
          jsonPath: .spec.parameter.name
          type: string
          description: spec.parameter.name
        - name: WantedValue
          jsonPath: .spec.parameter.value
          type: string
          description: spec.parameter.value
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow in progress.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: The current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Number of retries of the flow.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Why a flow is, or is not, in progress.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A database parameter that is kept at a given value. Created by its OBCluster.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              type: object
              properties:
                clusterName:
                  description: The name of the cluster in the database; also the prefix of child object names.
                  type: string
                clusterId:
                  description: Numeric ID of the cluster.
                  default: 0
                  type: integer
                  format: int64
                  minimum: 0
                tenantName:
                  description: Not supported.
                  type: string
                tenantId:
                  description: Not supported.
                  type: integer
                  format: int64
                parameter:
                  description: The parameter and its desired value.
                  type: object
                  properties:
                    name:
                      description: Name of the setting.
                      type: string
                    value:
                      description: Value of the setting.
                      type: string
                  required:
                    - name
                    - value
              required:
                - clusterName
                - parameter
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: The object's current activity or state.
                  type: string
                operationContext:
                  description: The flow in progress. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: The flow's tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first task starts.
                      type: string
                    idx:
                      description: Number of tasks that have started.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow succeeds.
                      type: string
                    failureRule:
                      description: What happens after a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Number of retries in this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Number of retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Sequence number of this flow run within the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: The flow's plan, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Name of the item.
                            type: string
                          task:
                            description: The item's current task.
                            type: string
                          taskStatus:
                            description: Progress of the item.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task started.
                      type: string
                      format: date-time
                    taskStartTimes:
                      description: When each task up to the current one started. Empty for a task that ended between two status updates.
                      type: array
                      items:
                        type: string
                    deadline:
                      description: When the task fails if it has not finished. Absent while the deadline clock is stopped.
                      type: string
                      format: date-time
                    message:
                      description: What the task is waiting for, or the last error.
                      type: string
                    waits:
                      description: What the object waits for. Lists the first 20 waits.
                      maxItems: 20
                      type: array
                      items:
                        type: object
                        properties:
                          reason:
                            description: Stable CamelCase reason.
                            type: string
                          step:
                            description: The step that waits. Absent if the whole object does.
                            type: string
                          since:
                            description: When the wait began.
                            type: string
                          until:
                            description: When the wait ends by itself.
                            type: string
                          subjects:
                            description: Names of what is awaited, at most 20.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          requests:
                            description: The requests that end the wait.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          message:
                            description: The wait in words, which may change in any release.
                            type: string
                          cause:
                            description: Why it became necessary, in words.
                            type: string
                        required:
                          - reason
                observedGeneration:
                  description: The last generation that was fully reconciled.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Human-readable details.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                edits:
                  description: The record of the fields that no flow changes.
                  type: object
                  properties:
                    inEffect:
                      description: Digests of the values that the running object has, by path.
                      type: object
                      additionalProperties:
                        type: string
                    found:
                      description: Digests of the values that are older than this record, by path.
                      type: object
                      additionalProperties:
                        type: string
                    ignored:
                      description: The edits that have no effect, and what to do about them.
                      type: array
                      items:
                        type: string
                parameter:
                  description: The parameter's value on each server.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Name of the setting.
                        type: string
                      value:
                        description: Value of the setting.
                        type: string
                      zone:
                        description: The zone.
                        type: string
                      server:
                        description: The server.
                        type: string
                    required:
                      - name
                      - value
                      - zone
                      - server
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obtenants.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBTenant
    listKind: OBTenantList
    plural: obtenants
    singular: obtenant
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: tenantName
          jsonPath: .spec.tenantName
          type: string
          description: spec.tenantName
        - name: tenantRole
          jsonPath: .status.tenantRole
          type: string
          description: status.tenantRole
        - name: clusterName
          jsonPath: .spec.obcluster
          type: string
          description: spec.obcluster
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow in progress.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: The current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Number of retries of the flow.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Why a flow is, or is not, in progress.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: "A tenant of a cluster: a primary, or the standby of another tenant."
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              type: object
              properties:
                obcluster:
                  description: The OBCluster, in the same namespace.
                  type: string
                tenantName:
                  description: The tenant's name in the database.
                  pattern: ^[_a-zA-Z][_a-zA-Z0-9]{0,127}$
                  type: string
                unitNum:
                  description: Number of units in each zone.
                  type: integer
                  format: int64
                  minimum: 1
                forceDelete:
                  description: Drop the tenant without using the recycle bin.
                  default: false
                  type: boolean
                charset:
                  description: The tenant's character set, which cannot be changed.
                  default: utf8mb4
                  type: string
                collate:
                  description: The tenant's collation; applies only at creation.
                  type: string
                connectWhiteList:
                  description: Client addresses that are allowed to connect.
                  default: "%"
                  type: string
                pools:
                  description: The tenant's resource pools, by zone.
                  minItems: 1
                  type: array
                  items:
                    type: object
                    properties:
                      zone:
                        description: The zone.
                        type: string
                      priority:
                        description: Leaders are placed in the zones with the highest priority.
                        default: 1
                        type: integer
                        format: int64
                      type:
                        description: The replica in the zone.
                        type: object
                        properties:
                          name:
                            description: Full or Readonly.
                            type: string
                          replica:
                            description: Number of replicas.
                            type: integer
                            format: int64
                          isActive:
                            description: Whether the zone holds a replica.
                            type: boolean
                        required:
                          - name
                          - replica
                          - isActive
                      resource:
                        description: The size of a unit.
                        type: object
                        properties:
                          maxCPU:
                            description: Maximum CPU.
                            x-kubernetes-preserve-unknown-fields: true
                          memorySize:
                            description: Memory.
                            x-kubernetes-preserve-unknown-fields: true
                          minCPU:
                            description: "Minimum CPU. Default: the maximum."
                            x-kubernetes-preserve-unknown-fields: true
                          maxIops:
                            description: Maximum IOPS; at least 1024.
                            type: integer
                            format: int64
                          minIops:
                            description: Minimum IOPS; at least 1024.
                            type: integer
                            format: int64
                          iopsWeight:
                            description: Relative share of disk I/O.
                            type: integer
                            format: int64
                          logDiskSize:
                            description: Size of the log disk.
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                          - maxCPU
                          - memorySize
                    required:
                      - zone
                      - resource
                tenantRole:
                  description: PRIMARY or STANDBY; applies only at creation. The status shows the current role.
                  default: PRIMARY
                  type: string
                source:
                  description: Where a standby or a restored tenant gets its data. Only the replay can be changed later.
                  type: object
                  properties:
                    tenant:
                      description: The OBTenant of the primary.
                      type: string
                    restore:
                      description: The backups to restore from.
                      type: object
                      properties:
                        archiveSource:
                          description: The log archive.
                          type: object
                          properties:
                            type:
                              description: NFS, OSS, COS, S3 or S3_COMPATIBLE.
                              default: NFS
                              type: string
                            path:
                              description: For NFS, a directory in the cluster's `backupVolume`. Otherwise a URI such as `s3://bucket/directory?host=endpoint`.
                              type: string
                            ossAccessSecret:
                              description: Secret with the keys `accessId` and `accessKey`. S3 also needs `s3Region`, and COS needs `appId`.
                              type: string
                          required:
                            - path
                        bakDataSource:
                          description: The data backups.
                          type: object
                          properties:
                            type:
                              description: NFS, OSS, COS, S3 or S3_COMPATIBLE.
                              default: NFS
                              type: string
                            path:
                              description: For NFS, a directory in the cluster's `backupVolume`. Otherwise a URI such as `s3://bucket/directory?host=endpoint`.
                              type: string
                            ossAccessSecret:
                              description: Secret with the keys `accessId` and `accessKey`. S3 also needs `s3Region`, and COS needs `appId`.
                              type: string
                          required:
                            - path
                        bakEncryptionSecret:
                          description: Secret with the `password` of the backups. Separate several with commas.
                          type: string
                        sourceUri:
                          description: Both locations as `file://` URIs, separated by a comma. Deprecated.
                          type: string
                        until:
                          description: The point to restore to. Required, with exactly one of its fields.
                          type: object
                          properties:
                            timestamp:
                              description: A time such as `2026-03-01T08:30:00Z`. Without `Z` or an offset, it is in the database's time zone.
                              type: string
                            scn:
                              description: A system change number.
                              type: string
                            unlimited:
                              description: The end of the log.
                              type: boolean
                        description:
                          description: A note for the restore history of the database.
                          type: string
                        replayEnabled:
                          description: "Whether a standby continues to replay the log. Default: true if `until` is `unlimited`."
                          type: boolean
                        replayLogUntil:
                          description: "Where the replay stops. Default: it does not stop."
                          type: object
                          properties:
                            timestamp:
                              description: A time such as `2026-03-01T08:30:00Z`. Without `Z` or an offset, it is in the database's time zone.
                              type: string
                            scn:
                              description: A system change number.
                              type: string
                            unlimited:
                              description: The end of the log.
                              type: boolean
                        cancel:
                          description: Cancels a restore in progress, and drops what it has restored.
                          type: boolean
                credentials:
                  description: Names of Secrets with the key `password`.
                  type: object
                  properties:
                    root:
                      description: "Secret for root. Default for a new primary: the generated Secret `NAME-root`."
                      type: string
                    standbyRo:
                      description: "Secret for the user that standbys use to read the log. Default: generated for the first standby."
                      type: string
                scenario:
                  description: Accepted but ignored.
                  type: string
                parameters:
                  description: Not supported.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Name of the setting.
                        type: string
                      value:
                        description: Value of the setting.
                        type: string
                    required:
                      - name
                      - value
                variables:
                  description: Not supported.
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Name of the setting.
                        type: string
                      value:
                        description: Value of the setting.
                        type: string
                    required:
                      - name
                      - value
              required:
                - obcluster
                - tenantName
                - unitNum
                - pools
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: The object's current activity or state.
                  type: string
                operationContext:
                  description: The flow in progress. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: The flow's tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first task starts.
                      type: string
                    idx:
                      description: Number of tasks that have started.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow succeeds.
                      type: string
                    failureRule:
                      description: What happens after a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Number of retries in this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Number of retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Sequence number of this flow run within the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: The flow's plan, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Name of the item.
                            type: string
                          task:
                            description: The item's current task.
                            type: string
                          taskStatus:
                            description: Progress of the item.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task started.
                      type: string
                      format: date-time
                    taskStartTimes:
                      description: When each task up to the current one started. Empty for a task that ended between two status updates.
                      type: array
                      items:
                        type: string
                    deadline:
                      description: When the task fails if it has not finished. Absent while the deadline clock is stopped.
                      type: string
                      format: date-time
                    message:
                      description: What the task is waiting for, or the last error.
                      type: string
                    waits:
                      description: What the object waits for. Lists the first 20 waits.
                      maxItems: 20
                      type: array
                      items:
                        type: object
                        properties:
                          reason:
                            description: Stable CamelCase reason.
                            type: string
                          step:
                            description: The step that waits. Absent if the whole object does.
                            type: string
                          since:
                            description: When the wait began.
                            type: string
                          until:
                            description: When the wait ends by itself.
                            type: string
                          subjects:
                            description: Names of what is awaited, at most 20.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          requests:
                            description: The requests that end the wait.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          message:
                            description: The wait in words, which may change in any release.
                            type: string
                          cause:
                            description: Why it became necessary, in words.
                            type: string
                        required:
                          - reason
                observedGeneration:
                  description: The last generation that was fully reconciled.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Human-readable details.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                edits:
                  description: The record of the fields that no flow changes.
                  type: object
                  properties:
                    inEffect:
                      description: Digests of the values that the running object has, by path.
                      type: object
                      additionalProperties:
                        type: string
                    found:
                      description: Digests of the values that are older than this record, by path.
                      type: object
                      additionalProperties:
                        type: string
                    ignored:
                      description: The edits that have no effect, and what to do about them.
                      type: array
                      items:
                        type: string
                resourcePool:
                  description: The tenant's resource pools in the database.
                  default: []
                  type: array
                  items:
                    type: object
                    properties:
                      zoneList:
                        description: The zone.
                        type: string
                      unitNum:
                        description: Number of units.
                        type: integer
                        format: int64
                      unitConfig:
                        description: The size of a unit.
                        type: object
                        properties:
                          maxCPU:
                            description: Maximum CPU.
                            x-kubernetes-preserve-unknown-fields: true
                          memorySize:
                            description: Memory.
                            x-kubernetes-preserve-unknown-fields: true
                          minCPU:
                            description: "Minimum CPU. Default: the maximum."
                            x-kubernetes-preserve-unknown-fields: true
                          maxIops:
                            description: Maximum IOPS; at least 1024.
                            type: integer
                            format: int64
                          minIops:
                            description: Minimum IOPS; at least 1024.
                            type: integer
                            format: int64
                          iopsWeight:
                            description: Relative share of disk I/O.
                            type: integer
                            format: int64
                          logDiskSize:
                            description: Size of the log disk.
                            x-kubernetes-preserve-unknown-fields: true
                        required:
                          - maxCPU
                          - memorySize
                      type:
                        description: The replica in the zone.
                        type: object
                        properties:
                          name:
                            description: Full or Readonly.
                            type: string
                          replica:
                            description: Number of replicas.
                            type: integer
                            format: int64
                          isActive:
                            description: Whether the zone holds a replica.
                            type: boolean
                        required:
                          - name
                          - replica
                          - isActive
                      units:
                        description: Always empty.
                        type: array
                        items:
                          description: A unit.
                          x-kubernetes-preserve-unknown-fields: true
                          type: object
                    required:
                      - zoneList
                      - unitNum
                      - unitConfig
                      - type
                      - units
                tenantRecordInfo:
                  description: The tenant as reported by the database.
                  type: object
                  properties:
                    tenantID:
                      description: Numeric ID of the tenant.
                      type: integer
                      format: int64
                    primaryZone:
                      description: Zones that hold the tenant's leaders.
                      type: string
                    locality:
                      description: Placement of the tenant's replicas.
                      type: string
                    poolList:
                      description: The tenant's resource pools.
                      type: string
                    connectWhiteList:
                      description: Client addresses that are allowed to connect.
                      type: string
                    charset:
                      description: The tenant's character set.
                      type: string
                  required:
                    - tenantID
                    - primaryZone
                    - locality
                    - poolList
                tenantRole:
                  description: The tenant's current role in the database.
                  type: string
                roleChangedAt:
                  description: When the role last changed, as the database reports it.
                  type: string
                origin:
                  description: The uid of the first primary, which all copies of a tenant share.
                  type: string
                supersededBy:
                  description: The OBTenant that a failover has promoted, if it has left this one behind.
                  type: string
                fencedBy:
                  description: The OBTenant whose promotion makes this former primary read-only.
                  type: string
                credentials:
                  description: The Secrets whose passwords the database has accepted.
                  type: object
                  properties:
                    root:
                      description: "Secret for root. Default for a new primary: the generated Secret `NAME-root`."
                      type: string
                    standbyRo:
                      description: "Secret for the user that standbys use to read the log. Default: generated for the first standby."
                      type: string
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obtenantoperations.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBTenantOperation
    listKind: OBTenantOperationList
    plural: obtenantoperations
    singular: obtenantoperation
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: Type
          jsonPath: .spec.type
          type: string
          description: spec.type
        - name: PrimaryTenant
          jsonPath: .status.primaryTenant.spec.tenantName
          type: string
          description: status.primaryTenant.spec.tenantName
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow in progress.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: The current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Number of retries of the flow.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Why a flow is, or is not, in progress.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A one-time operation on tenants in the same namespace.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: the spec cannot be changed; create another object
              type: object
              properties:
                type:
                  description: SWITCHOVER, FAILOVER or CHANGE_PASSWORD.
                  type: string
                switchover:
                  description: For SWITCHOVER.
                  type: object
                  properties:
                    primaryTenant:
                      description: The OBTenant to demote.
                      type: string
                    standbyTenant:
                      description: The OBTenant to promote.
                      type: string
                  required:
                    - primaryTenant
                    - standbyTenant
                failover:
                  description: For FAILOVER.
                  type: object
                  properties:
                    standbyTenant:
                      description: The OBTenant to activate.
                      type: string
                  required:
                    - standbyTenant
                changePwd:
                  description: For CHANGE_PASSWORD.
                  type: object
                  properties:
                    tenant:
                      description: The OBTenant.
                      type: string
                    secretRef:
                      description: The Secret with the new password.
                      type: string
                  required:
                    - tenant
                    - secretRef
                force:
                  description: Fail over even if the primary is alive.
                  type: boolean
              required:
                - type
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: The object's current activity or state.
                  type: string
                operationContext:
                  description: The flow in progress. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: The flow's tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first task starts.
                      type: string
                    idx:
                      description: Number of tasks that have started.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow succeeds.
                      type: string
                    failureRule:
                      description: What happens after a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Number of retries in this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Number of retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Sequence number of this flow run within the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: The flow's plan, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Name of the item.
                            type: string
                          task:
                            description: The item's current task.
                            type: string
                          taskStatus:
                            description: Progress of the item.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task started.
                      type: string
                      format: date-time
                    taskStartTimes:
                      description: When each task up to the current one started. Empty for a task that ended between two status updates.
                      type: array
                      items:
                        type: string
                    deadline:
                      description: When the task fails if it has not finished. Absent while the deadline clock is stopped.
                      type: string
                      format: date-time
                    message:
                      description: What the task is waiting for, or the last error.
                      type: string
                    waits:
                      description: What the object waits for. Lists the first 20 waits.
                      maxItems: 20
                      type: array
                      items:
                        type: object
                        properties:
                          reason:
                            description: Stable CamelCase reason.
                            type: string
                          step:
                            description: The step that waits. Absent if the whole object does.
                            type: string
                          since:
                            description: When the wait began.
                            type: string
                          until:
                            description: When the wait ends by itself.
                            type: string
                          subjects:
                            description: Names of what is awaited, at most 20.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          requests:
                            description: The requests that end the wait.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          message:
                            description: The wait in words, which may change in any release.
                            type: string
                          cause:
                            description: Why it became necessary, in words.
                            type: string
                        required:
                          - reason
                observedGeneration:
                  description: The last generation that was fully reconciled.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Human-readable details.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                edits:
                  description: The record of the fields that no flow changes.
                  type: object
                  properties:
                    inEffect:
                      description: Digests of the values that the running object has, by path.
                      type: object
                      additionalProperties:
                        type: string
                    found:
                      description: Digests of the values that are older than this record, by path.
                      type: object
                      additionalProperties:
                        type: string
                    ignored:
                      description: The edits that have no effect, and what to do about them.
                      type: array
                      items:
                        type: string
                primaryTenant:
                  description: The first tenant, as it was at the start.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                secondaryTenant:
                  description: The standby of a switchover, as it was at the start.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                logEndsAt:
                  description: "For FAILOVER: the time up to which the standby had the log. Later writes are lost."
                  type: string
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obtenantbackuppolicies.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBTenantBackupPolicy
    listKind: OBTenantBackupPolicyList
    plural: obtenantbackuppolicies
    singular: obtenantbackuppolicy
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: Ready
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          type: string
          description: status.conditions[?(@.type=="Ready")].status
        - name: TenantName
          jsonPath: .status.tenantName
          type: string
          description: status.tenantName
        - name: NextFull
          jsonPath: .status.nextFull
          type: string
          description: status.nextFull
        - name: NextIncremental
          jsonPath: .status.nextIncremental
          type: string
          description: status.nextIncremental
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow in progress.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: The current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Number of retries of the flow.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Why a flow is, or is not, in progress.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: Archives a tenant's log, and backs up its data on a schedule.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              type: object
              properties:
                obClusterName:
                  description: The OBCluster, in the same namespace.
                  type: string
                tenantCRName:
                  description: The OBTenant, in the same namespace.
                  type: string
                tenantName:
                  description: The tenant's name in the database, if there is no OBTenant.
                  type: string
                tenantSecret:
                  description: Secret with the `password` of the tenant's root user.
                  type: string
                jobKeepWindow:
                  description: "How long finished OBTenantBackups are kept, such as `7d`. Default: indefinitely."
                  type: string
                suspend:
                  description: Suspends archiving, backups and cleanup.
                  type: boolean
                logArchive:
                  description: Log archiving.
                  type: object
                  properties:
                    destination:
                      description: Where the log is archived.
                      type: object
                      properties:
                        type:
                          description: NFS, OSS, COS, S3 or S3_COMPATIBLE.
                          default: NFS
                          type: string
                        path:
                          description: For NFS, a directory in the cluster's `backupVolume`. Otherwise a URI such as `s3://bucket/directory?host=endpoint`.
                          type: string
                        ossAccessSecret:
                          description: Secret with the keys `accessId` and `accessKey`. S3 also needs `s3Region`, and COS needs `appId`.
                          type: string
                      required:
                        - path
                    switchPieceInterval:
                      description: The span of one archive piece, from `1d` to `7d`.
                      default: 1d
                      type: string
                    binding:
                      description: Optional, or Mandatory to block writes when archiving falls behind.
                      default: Optional
                      type: string
                    destDisabled:
                      description: Not supported; use `suspend`.
                      type: boolean
                    concurrency:
                      description: Number of archive threads; 0 is automatic.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 100
                  required:
                    - destination
                dataBackup:
                  description: Data backups.
                  type: object
                  properties:
                    destination:
                      description: Where the data is backed up.
                      type: object
                      properties:
                        type:
                          description: NFS, OSS, COS, S3 or S3_COMPATIBLE.
                          default: NFS
                          type: string
                        path:
                          description: For NFS, a directory in the cluster's `backupVolume`. Otherwise a URI such as `s3://bucket/directory?host=endpoint`.
                          type: string
                        ossAccessSecret:
                          description: Secret with the keys `accessId` and `accessKey`. S3 also needs `s3Region`, and COS needs `appId`.
                          type: string
                      required:
                        - path
                    fullCrontab:
                      description: Cron schedule of full backups, in UTC. The first starts at once.
                      type: string
                    incrementalCrontab:
                      description: Cron schedule of incremental backups, in UTC.
                      type: string
                    encryptionSecret:
                      description: Secret with the `password` that a restore must give.
                      type: string
                  required:
                    - destination
                dataClean:
                  description: Retention. Without it, all backups are kept.
                  type: object
                  properties:
                    name:
                      description: Accepted but ignored; OceanBase allows only `default`.
                      type: string
                    recoveryWindow:
                      description: How far back a restore must stay possible, such as `7d`.
                      type: string
                    disabled:
                      description: "`true` keeps all backups."
                      type: string
              required:
                - obClusterName
                - logArchive
                - dataBackup
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: The object's current activity or state.
                  type: string
                operationContext:
                  description: The flow in progress. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: The flow's tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first task starts.
                      type: string
                    idx:
                      description: Number of tasks that have started.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow succeeds.
                      type: string
                    failureRule:
                      description: What happens after a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Number of retries in this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Number of retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Sequence number of this flow run within the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: The flow's plan, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Name of the item.
                            type: string
                          task:
                            description: The item's current task.
                            type: string
                          taskStatus:
                            description: Progress of the item.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task started.
                      type: string
                      format: date-time
                    taskStartTimes:
                      description: When each task up to the current one started. Empty for a task that ended between two status updates.
                      type: array
                      items:
                        type: string
                    deadline:
                      description: When the task fails if it has not finished. Absent while the deadline clock is stopped.
                      type: string
                      format: date-time
                    message:
                      description: What the task is waiting for, or the last error.
                      type: string
                    waits:
                      description: What the object waits for. Lists the first 20 waits.
                      maxItems: 20
                      type: array
                      items:
                        type: object
                        properties:
                          reason:
                            description: Stable CamelCase reason.
                            type: string
                          step:
                            description: The step that waits. Absent if the whole object does.
                            type: string
                          since:
                            description: When the wait began.
                            type: string
                          until:
                            description: When the wait ends by itself.
                            type: string
                          subjects:
                            description: Names of what is awaited, at most 20.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          requests:
                            description: The requests that end the wait.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          message:
                            description: The wait in words, which may change in any release.
                            type: string
                          cause:
                            description: Why it became necessary, in words.
                            type: string
                        required:
                          - reason
                observedGeneration:
                  description: The last generation that was fully reconciled.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Human-readable details.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                edits:
                  description: The record of the fields that no flow changes.
                  type: object
                  properties:
                    inEffect:
                      description: Digests of the values that the running object has, by path.
                      type: object
                      additionalProperties:
                        type: string
                    found:
                      description: Digests of the values that are older than this record, by path.
                      type: object
                      additionalProperties:
                        type: string
                    ignored:
                      description: The edits that have no effect, and what to do about them.
                      type: array
                      items:
                        type: string
                tenantName:
                  description: The tenant's name in the database.
                  type: string
                nextFull:
                  description: When the next full backup is due.
                  type: string
                nextIncremental:
                  description: When the next incremental backup is due.
                  type: string
                latestFullBackupJob:
                  description: The latest full backup that ended, with the columns of `DBA_OB_BACKUP_JOB_HISTORY`.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                latestIncrementalJob:
                  description: The latest incremental backup that ended, with the columns of `DBA_OB_BACKUP_JOB_HISTORY`.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                latestArchiveLogJob:
                  description: The state of archiving, with the columns of `DBA_OB_ARCHIVELOG`.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                latestBackupCleanJob:
                  description: The latest cleanup, with the columns of `DBA_OB_BACKUP_DELETE_JOBS`.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obtenantbackups.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBTenantBackup
    listKind: OBTenantBackupList
    plural: obtenantbackups
    singular: obtenantbackup
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: Type
          jsonPath: .spec.type
          type: string
          description: spec.type
        - name: TenantName
          jsonPath: .spec.tenantName
          type: string
          description: spec.tenantName
        - name: StartedAt
          jsonPath: .status.startedAt
          type: string
          description: status.startedAt
        - name: EndedAt
          jsonPath: .status.endedAt
          type: string
          description: status.endedAt
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow in progress.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: The current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Number of retries of the flow.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Why a flow is, or is not, in progress.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: One backup of a tenant that has an OBTenantBackupPolicy. Created by the policy or by a user.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              type: object
              properties:
                type:
                  description: FULL and INC start a backup. ARCHIVE and CLEAN only report archiving and cleanup.
                  enum:
                    - FULL
                    - INC
                    - ARCHIVE
                    - CLEAN
                  type: string
                obClusterName:
                  description: The OBCluster, in the same namespace.
                  type: string
                tenantName:
                  description: The tenant's name in the database.
                  pattern: ^[_a-zA-Z][_a-zA-Z0-9]{0,127}$
                  type: string
                tenantSecret:
                  description: Secret with the `password` of the tenant's root user.
                  type: string
                path:
                  description: If set, it must be the URI of the policy's destination.
                  type: string
                encryptionSecret:
                  description: Secret with the `password` that a restore must give.
                  type: string
              required:
                - type
                - obClusterName
                - tenantName
                - tenantSecret
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: The object's current activity or state.
                  type: string
                operationContext:
                  description: The flow in progress. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: The flow's tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first task starts.
                      type: string
                    idx:
                      description: Number of tasks that have started.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow succeeds.
                      type: string
                    failureRule:
                      description: What happens after a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Number of retries in this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Number of retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Sequence number of this flow run within the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: The flow's plan, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Name of the item.
                            type: string
                          task:
                            description: The item's current task.
                            type: string
                          taskStatus:
                            description: Progress of the item.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task started.
                      type: string
                      format: date-time
                    taskStartTimes:
                      description: When each task up to the current one started. Empty for a task that ended between two status updates.
                      type: array
                      items:
                        type: string
                    deadline:
                      description: When the task fails if it has not finished. Absent while the deadline clock is stopped.
                      type: string
                      format: date-time
                    message:
                      description: What the task is waiting for, or the last error.
                      type: string
                    waits:
                      description: What the object waits for. Lists the first 20 waits.
                      maxItems: 20
                      type: array
                      items:
                        type: object
                        properties:
                          reason:
                            description: Stable CamelCase reason.
                            type: string
                          step:
                            description: The step that waits. Absent if the whole object does.
                            type: string
                          since:
                            description: When the wait began.
                            type: string
                          until:
                            description: When the wait ends by itself.
                            type: string
                          subjects:
                            description: Names of what is awaited, at most 20.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          requests:
                            description: The requests that end the wait.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          message:
                            description: The wait in words, which may change in any release.
                            type: string
                          cause:
                            description: Why it became necessary, in words.
                            type: string
                        required:
                          - reason
                observedGeneration:
                  description: The last generation that was fully reconciled.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Human-readable details.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                edits:
                  description: The record of the fields that no flow changes.
                  type: object
                  properties:
                    inEffect:
                      description: Digests of the values that the running object has, by path.
                      type: object
                      additionalProperties:
                        type: string
                    found:
                      description: Digests of the values that are older than this record, by path.
                      type: object
                      additionalProperties:
                        type: string
                    ignored:
                      description: The edits that have no effect, and what to do about them.
                      type: array
                      items:
                        type: string
                startedAt:
                  description: When the job started.
                  type: string
                endedAt:
                  description: When the job ended. For ARCHIVE, the end of the archived log.
                  type: string
                backupJob:
                  description: The backup, with the columns of `DBA_OB_BACKUP_JOBS`.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                archiveLogJob:
                  description: The state of archiving, with the columns of `DBA_OB_ARCHIVELOG`.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
                dataCleanJob:
                  description: The latest cleanup, with the columns of `DBA_OB_BACKUP_DELETE_JOBS`.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obtenantrestores.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: flows
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBTenantRestore
    listKind: OBTenantRestoreList
    plural: obtenantrestores
    singular: obtenantrestore
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: TargetTenant
          jsonPath: .spec.targetTenant
          type: string
          description: spec.targetTenant
        - name: TargetCluster
          jsonPath: .spec.targetCluster
          type: string
          description: spec.targetCluster
        - name: RestoreRole
          jsonPath: .spec.restoreRole
          type: string
          description: spec.restoreRole
        - name: StatusInDB
          jsonPath: .status.restoreProgress.status
          type: string
          description: status.restoreProgress.status
        - name: Flow
          type: string
          jsonPath: .status.operationContext.name
          description: The flow in progress.
        - name: Task
          type: string
          jsonPath: .status.operationContext.task
          description: The current task.
        - name: Retries
          type: integer
          jsonPath: .status.operationContext.failureRule.retryCount
          description: Number of retries of the flow.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Why a flow is, or is not, in progress.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: Restores a tenant into existing resource pools. Created by an OBTenant that has `source.restore`.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              type: object
              properties:
                targetCluster:
                  description: The OBCluster, in the same namespace.
                  type: string
                targetTenant:
                  description: The tenant's name in the database.
                  pattern: ^[_a-zA-Z][_a-zA-Z0-9]{0,127}$
                  type: string
                restoreRole:
                  description: PRIMARY or STANDBY.
                  type: string
                restoreOption:
                  description: The options of `ALTER SYSTEM RESTORE`, such as `pool_list=pool1`.
                  type: string
                primaryTenant:
                  description: "The OBTenant whose log a standby replays. Default: the archive."
                  type: string
                source:
                  description: The backups to restore from.
                  type: object
                  properties:
                    archiveSource:
                      description: The log archive.
                      type: object
                      properties:
                        type:
                          description: NFS, OSS, COS, S3 or S3_COMPATIBLE.
                          default: NFS
                          type: string
                        path:
                          description: For NFS, a directory in the cluster's `backupVolume`. Otherwise a URI such as `s3://bucket/directory?host=endpoint`.
                          type: string
                        ossAccessSecret:
                          description: Secret with the keys `accessId` and `accessKey`. S3 also needs `s3Region`, and COS needs `appId`.
                          type: string
                      required:
                        - path
                    bakDataSource:
                      description: The data backups.
                      type: object
                      properties:
                        type:
                          description: NFS, OSS, COS, S3 or S3_COMPATIBLE.
                          default: NFS
                          type: string
                        path:
                          description: For NFS, a directory in the cluster's `backupVolume`. Otherwise a URI such as `s3://bucket/directory?host=endpoint`.
                          type: string
                        ossAccessSecret:
                          description: Secret with the keys `accessId` and `accessKey`. S3 also needs `s3Region`, and COS needs `appId`.
                          type: string
                      required:
                        - path
                    bakEncryptionSecret:
                      description: Secret with the `password` of the backups. Separate several with commas.
                      type: string
                    sourceUri:
                      description: Both locations as `file://` URIs, separated by a comma. Deprecated.
                      type: string
                    until:
                      description: The point to restore to. Required, with exactly one of its fields.
                      type: object
                      properties:
                        timestamp:
                          description: A time such as `2026-03-01T08:30:00Z`. Without `Z` or an offset, it is in the database's time zone.
                          type: string
                        scn:
                          description: A system change number.
                          type: string
                        unlimited:
                          description: The end of the log.
                          type: boolean
                    description:
                      description: A note for the restore history of the database.
                      type: string
                    replayEnabled:
                      description: "Whether a standby continues to replay the log. Default: true if `until` is `unlimited`."
                      type: boolean
                    replayLogUntil:
                      description: "Where the replay stops. Default: it does not stop."
                      type: object
                      properties:
                        timestamp:
                          description: A time such as `2026-03-01T08:30:00Z`. Without `Z` or an offset, it is in the database's time zone.
                          type: string
                        scn:
                          description: A system change number.
                          type: string
                        unlimited:
                          description: The end of the log.
                          type: boolean
                    cancel:
                      description: Cancels a restore in progress, and drops what it has restored.
                      type: boolean
              required:
                - targetCluster
                - targetTenant
                - restoreRole
                - restoreOption
                - source
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: The object's current activity or state.
                  type: string
                operationContext:
                  description: The flow in progress. Absent when there is none.
                  type: object
                  properties:
                    name:
                      description: Name of the flow.
                      type: string
                    tasks:
                      description: The flow's tasks, in order.
                      type: array
                      items:
                        type: string
                    task:
                      description: The current task; empty before the first task starts.
                      type: string
                    idx:
                      description: Number of tasks that have started.
                      type: integer
                      format: int64
                    taskStatus:
                      description: pending, running, successful or failed.
                      type: string
                    taskId:
                      description: Changes with each series of attempts.
                      type: string
                    targetStatus:
                      description: The status after the flow succeeds.
                      type: string
                    failureRule:
                      description: What happens after a failure.
                      type: object
                      properties:
                        failureStrategy:
                          description: '"retry over", "retry from current" or "Pause".'
                          type: string
                        failureStatus:
                          description: The status after a failure.
                          type: string
                        retryCount:
                          description: Number of retries in this run of the flow.
                          type: integer
                          format: int64
                        maxRetry:
                          description: Number of retries after which the flow is archived.
                          type: integer
                          format: int64
                    flowRun:
                      description: Sequence number of this flow run within the workflow.
                      type: integer
                      format: int64
                    plan:
                      description: The flow's plan, as JSON of at most 4 KiB.
                      type: string
                    items:
                      description: The items of a fan-out.
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            description: Name of the item.
                            type: string
                          task:
                            description: The item's current task.
                            type: string
                          taskStatus:
                            description: Progress of the item.
                            type: string
                        required:
                          - name
                          - task
                          - taskStatus
                    since:
                      description: When the task started.
                      type: string
                      format: date-time
                    taskStartTimes:
                      description: When each task up to the current one started. Empty for a task that ended between two status updates.
                      type: array
                      items:
                        type: string
                    deadline:
                      description: When the task fails if it has not finished. Absent while the deadline clock is stopped.
                      type: string
                      format: date-time
                    message:
                      description: What the task is waiting for, or the last error.
                      type: string
                    waits:
                      description: What the object waits for. Lists the first 20 waits.
                      maxItems: 20
                      type: array
                      items:
                        type: object
                        properties:
                          reason:
                            description: Stable CamelCase reason.
                            type: string
                          step:
                            description: The step that waits. Absent if the whole object does.
                            type: string
                          since:
                            description: When the wait began.
                            type: string
                          until:
                            description: When the wait ends by itself.
                            type: string
                          subjects:
                            description: Names of what is awaited, at most 20.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          requests:
                            description: The requests that end the wait.
                            maxItems: 20
                            type: array
                            items:
                              type: string
                          message:
                            description: The wait in words, which may change in any release.
                            type: string
                          cause:
                            description: Why it became necessary, in words.
                            type: string
                        required:
                          - reason
                observedGeneration:
                  description: The last generation that was fully reconciled.
                  type: integer
                  format: int64
                conditions:
                  description: Conditions of the object.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  type: array
                  items:
                    description: A condition, as in the Kubernetes API conventions.
                    type: object
                    properties:
                      type:
                        description: Type of the condition in CamelCase.
                        type: string
                      status:
                        description: True, False or Unknown.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition is based on.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Stable CamelCase reason.
                        type: string
                      message:
                        description: Human-readable details.
                        maxLength: 32768
                        type: string
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                edits:
                  description: The record of the fields that no flow changes.
                  type: object
                  properties:
                    inEffect:
                      description: Digests of the values that the running object has, by path.
                      type: object
                      additionalProperties:
                        type: string
                    found:
                      description: Digests of the values that are older than this record, by path.
                      type: object
                      additionalProperties:
                        type: string
                    ignored:
                      description: The edits that have no effect, and what to do about them.
                      type: array
                      items:
                        type: string
                restoreProgress:
                  description: The job, with the columns of `CDB_OB_RESTORE_HISTORY`.
                  x-kubernetes-preserve-unknown-fields: true
                  type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: obresourcerescues.oceanbase.oceanbase.com
  labels:
    drover.dev/task-flow: rescue
spec:
  group: oceanbase.oceanbase.com
  scope: Namespaced
  names:
    kind: OBResourceRescue
    listKind: OBResourceRescueList
    plural: obresourcerescues
    singular: obresourcerescue
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.status
          description: The object's current activity or state.
        - name: Type
          type: string
          jsonPath: .spec.type
          description: The requested action.
        - name: Target
          type: string
          jsonPath: .spec.targetResName
          description: The target object.
        - name: Message
          type: string
          jsonPath: .status.message
          description: Why the rescue was rejected.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A one-time request to intervene in the flow of another object.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: API version of the object.
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              description: The desired state.
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: the spec cannot be changed; create another object
              type: object
              properties:
                type:
                  description: "The action to perform: retry, skip, reset, cancel, delete, ignore-deletion."
                  maxLength: 253
                  type: string
                targetKind:
                  description: Kind of the target object.
                  maxLength: 253
                  type: string
                targetResName:
                  description: Name of the target object, in the same namespace as the rescue.
                  maxLength: 253
                  type: string
                targetStatus:
                  description: "For reset: the status to move to."
                  maxLength: 253
                  type: string
                targetGV:
                  description: Group and version of the target; must be the operator's.
                  maxLength: 253
                  type: string
                namespace:
                  description: Namespace of the target; must be the namespace of the rescue.
                  maxLength: 253
                  type: string
              required:
                - type
                - targetKind
                - targetResName
            status:
              description: The observed state.
              type: object
              properties:
                status:
                  description: Successful or Failed. Both are final.
                  type: string
                message:
                  description: Why the rescue was rejected, or what remains to be done.
                  type: string
